// The edits in folder tables that have not been committed. One draft spans all folders.
import { unsaved } from '../../../lib/unsaved.js';

/**
 * @typedef {object} Edit
 * @property {number} base The key's revision when the user began to edit it; 0 for a new key.
 * @property {string | null} original Its value then; null if it was new or was not read.
 * @property {string | null} value Null deletes the key.
 */

/** @type {Map<string, Edit>} */
const edits = new Map();
const changes = new EventTarget();

/** @type {ReadonlyMap<string, Edit>} */
export const draft = edits;

unsaved.add({ isDirty: () => edits.size > 0, discard: () => unstage([...edits.keys()]) });

/**
 * Adds an edit. A key keeps the base of its first edit, so that a concurrent change is noticed.
 * @param {string} key
 * @param {Edit} edit
 */
export function stage(key, edit) {
  const { base, original } = edits.get(key) ?? edit;
  if (edit.value !== null && edit.value === original && edit.base === base) edits.delete(key);
  else edits.set(key, { base, original, value: edit.value });
  changes.dispatchEvent(new Event('change'));
}

/** @param {string[]} keys */
export function unstage(keys) {
  keys.forEach((key) => edits.delete(key));
  changes.dispatchEvent(new Event('change'));
}

/** @param {() => void} handler @param {AbortSignal} signal */
export const onDraft = (handler, signal) => changes.addEventListener('change', handler, { signal });
