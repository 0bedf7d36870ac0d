// The history routes of the HTTP API.
import { formatDateTime } from '../../../lib/format.js';
import { readPath } from '../keys/store.js';

/** @typedef {{prefix?: string, author?: string, since?: string, until?: string}} Filter */
/** @typedef {{value?: string, size: number, version?: number, modRevision?: number, lease: string | null}} State */

/**
 * @typedef {object} KeyDiff
 * @property {string} key
 * @property {State | null} before Null if the key did not exist or, in a change, if that version was compacted.
 * @property {State | null} after
 * @property {boolean} [valuesOmitted]
 */

/** @typedef {KeyDiff & import('../keys/store.js').Stamp & {revision: number, omitted: number}} Change */

/**
 * @typedef {import('../keys/store.js').Reading
 *   & {changes: Change[], oldestRevision: number, oldestTime?: string | null, cursor: string | null}}
 *   ChangePage
 */

/** @typedef {{prefix?: string, revision?: number, to?: number}} Target A revision to undo, or one to return to. */

export const keysPerPage = 10;
const revisionsPerPage = 25;
const requestsPerPage = 10;

/**
 * Reads one change of each revision, with the number of its other changes.
 * @param {Filter} filter
 * @param {string | undefined} cursor
 * @param {AbortSignal} signal
 */
export const readRevisions = (filter, cursor, signal) => readChanges({
  ...filter,
  since: pointOf(filter.since, 0),
  until: pointOf(filter.until, 999),
  keys_only: true,
  limit: revisionsPerPage,
  limit_per_revision: 1,
  cursor,
}, signal);

/**
 * Reads the changes of one revision, with their values.
 * @param {number} revision
 * @param {string | undefined} prefix
 * @param {string | undefined} cursor
 * @param {AbortSignal} signal
 */
export const readRevision = (revision, prefix, cursor, signal) =>
  readChanges({ prefix, since: revision, until: revision, limit: keysPerPage, cursor }, signal);

/**
 * The server examines a bounded part of the history per request, so this skips a few empty pages.
 * @param {import('../../../lib/api.js').RequestOptions['query']} query
 * @param {AbortSignal} signal
 * @returns {Promise<ChangePage>}
 */
async function readChanges(query, signal, requests = requestsPerPage) {
  const page = await readPath('history', { ...query, readable: true, encoding: 'base64' }, signal);
  return page.more && page.changes.length === 0 && requests > 1
    ? readChanges({ ...query, cursor: page.cursor }, signal, requests - 1)
    : { ...page, cursor: page.more ? page.cursor : null };
}

/**
 * Converts a revision or a time, as the page shows them, for the API. Other text is left to the server.
 * @param {string | undefined} text
 * @param {number} ms The millisecond to use within a time's second.
 */
export function pointOf(text, ms) {
  const point = text?.trim() ?? '';
  const [, date, clock, fraction, zone = ''] =
    /^(\d{4}-\d\d-\d\d)?[ T]?(\d\d:\d\d(?::\d\d)?)?(\.\d+)? ?(Z|[+-]\d\d:\d\d)?$/.exec(point) ?? [];
  if (!date && !clock) return point.replace(/^rev(ision)? /i, '').replace(/,(?=\d{3})/g, '') || null;

  // Charts show only the time of day. Date.parse would read February 30 as a day in March.
  const day = date ?? formatDateTime(Date.now()).slice(0, 10);
  const time = Date.parse(`${day}T${clock ?? '00:00'}${fraction ?? ''}${zone}`);
  const isValid = !Number.isNaN(time) && new Date(day).toISOString().startsWith(day);
  return isValid ? new Date(time + (fraction ? 0 : ms)).toISOString() : point;
}
