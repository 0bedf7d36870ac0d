// Edits that are not in the store yet. They outlive a view and an expired session, and are kept only in memory because
// they may contain secrets.

/**
 * @typedef {object} Work
 * @property {() => boolean} isDirty
 * @property {() => void} discard
 * @property {() => void} [resume] Called when its user has signed in again.
 */

/** @type {Set<Work>} */
export const unsaved = new Set();

/** @type {string | null} */
let owner = null;

export const hasUnsaved = () => [...unsaved].some((work) => work.isDirty());

export const discardUnsaved = () => unsaved.forEach((work) => work.discard());

/**
 * Returns the edits to their user at the start of a session. Another user must not see them.
 * @param {string | null} user
 */
export function resumeUnsaved(user) {
  if (owner === null || owner === user) unsaved.forEach((work) => work.resume?.());
  else discardUnsaved();
  owner = user;
}

addEventListener('beforeunload', (event) => hasUnsaved() && event.preventDefault());
