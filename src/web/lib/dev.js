/**
 * Where the Raft view is served, and whether that is this page's server. Under `quorate dev`, the server replaces this
 * file (DevScript.cs). Everywhere else there is no Raft view.
 * @type {{ url: string, isSupervisor: boolean } | null}
 */
export const dev = null;
