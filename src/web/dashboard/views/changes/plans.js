// Plans: what a change of many keys would write, and a way to write exactly that in one revision.
import { ApiError, api } from '../../../lib/api.js';
import { decode } from '../keys/store.js';

/**
 * @typedef {import('./requests.js').KeyDiff & {caution?: import('../../../lib/dom.js').Child}} Step One with a
 *   caution is written only if the user selects it.
 */

/**
 * @typedef {object} Plan
 * @property {Step[]} diffs
 * @property {{key: string, message: string}[]} [skipped]
 * @property {{message: string}[]} [warnings]
 * @property {{skipped: number, resolvedRevision: number, resolvedTime: string | null}} [summary]
 * @property {(chosen: Step[]) => Promise<Write>} prepare
 */

/** @typedef {() => Promise<{revision: number}>} Write It writes at most once, however often it is called. */

/** @param {unknown} error */
export const isConflict = (error) =>
  error instanceof ApiError && ['keys_changed', 'conflict', 'base_compacted'].includes(error.refusal ?? '');

/**
 * Has the server plan a revert, copy, move or delete.
 * @param {string} path
 * @param {NonNullable<import('../../../lib/api.js').RequestOptions['query']>} target
 * @param {AbortSignal} signal
 * @returns {Promise<Plan>}
 */
export async function planEdit(path, target, signal) {
  /** @param {typeof target} query @param {object} [json] */
  async function dryRun(query, json) {
    const found = decode(
      await api(path, { method: 'POST', query: { ...query, encoding: 'base64', dry_run: true }, json, signal }));
    return { ...found, write: idempotent(path, { ...query, preview: found.preview }, json) };
  }

  /** @param {Step[]} steps */
  const identify = (steps) =>
    steps.map(({ key, before, after }) => `${btoa(key)} ${before?.modRevision} ${after?.modRevision}`).sort().join();
  const plan = await dryRun(target);
  return {
    ...plan,
    async prepare(chosen) {
      if (chosen.length === plan.diffs.length) return plan.write;

      // A selection needs its own preview token, whose plan must be the part that the user saw.
      const part = await dryRun({ ...target, to: target.to && plan.summary.resolvedRevision },
        { only: chosen.map(({ key }) => btoa(key)), encoding: 'base64' });
      if (identify(part.diffs) !== identify(chosen)) throw new ApiError(409, { refusal: 'keys_changed' });
      return part.write;
    },
  };
}

/**
 * Plans a transaction that writes values from this page.
 * @param {Step[]} diffs
 * @param {number} base The revision since which the chosen keys must not have changed.
 * @returns {Plan}
 */
export const planWrites = (diffs, base) => ({
  diffs,
  prepare: async (chosen) => idempotent('txn', { encoding: 'base64' }, {
    base,
    label: 'dashboard',
    reads: chosen.map(({ key }) => ({ key: btoa(key) })),
    writes: chosen.map(({ key, after }) => (after
      ? { op: 'put', key: btoa(key), value: btoa(after.value ?? ''), lease: after.lease ?? undefined }
      : { op: 'remove', key: btoa(key) })),
  }),
});

/**
 * The step that gives a key a value and keeps its lease. Null stands for a missing key.
 * @param {string} key
 * @param {string | null} before
 * @param {string | null} after
 * @param {string | null} [lease]
 * @returns {Step}
 */
export function stepOf(key, before, after, lease = null) {
  const state = (/** @type {string | null} */ value) => (value === null ? null : { value, size: value.length, lease });
  return { key, before: state(before), after: state(after) };
}

/**
 * @param {string} path
 * @param {import('../../../lib/api.js').RequestOptions['query']} query
 * @param {object} [json]
 * @returns {Write}
 */
function idempotent(path, query, json) {
  // Browsers have no randomUUID on plain HTTP.
  const headers = { 'Idempotency-Key': crypto.getRandomValues(new Uint32Array(4)).join('-') };
  return () => api(path, { method: 'POST', query, json, headers });
}
