// Keeps the run of this tab across a reload.

/**
 * @typedef {object} Session
 * @property {string} id The entry of the catalog.
 * @property {string} source Its scenario. The progress is valid only for the same one.
 * @property {import('./server.js').CatalogEntry} [file] The file that the reader has opened, which the server lacks.
 * @property {import('./run.js').Progress} progress
 */

const key = 'quorate.learn';

/** @returns {Session | null} */
export function readSession() {
  try {
    return JSON.parse(sessionStorage.getItem(key) ?? 'null');
  } catch {
    return null;
  }
}

/** @param {Session} session */
export function writeSession(session) {
  try {
    sessionStorage.setItem(key, JSON.stringify(session));
  } catch {
    // Storage is disabled or full, so the run lasts only until a reload.
  }
}
