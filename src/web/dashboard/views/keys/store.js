// Reads and writes of the store. Keys and values are binary strings; see bytes.js.
import { ApiError, api, request } from '../../../lib/api.js';
import { currentCluster } from '../../../lib/cluster.js';
import { fromArray, toArray, toBase64Url } from './bytes.js';

/**
 * @typedef {object} Reading What every response has.
 * @property {number} revision
 * @property {boolean} stale Whether it is this member's own state, because there was no leader to confirm it.
 * @property {number} receivedAt
 */

/** @typedef {{key: string, keySize: number}} Name A key, which is cut if it is shorter than its size. */
/** @typedef {{ttl?: number, remaining?: number}} LeaseTime In seconds. */
/** @typedef {{count: number, exact: boolean}} Count */

/**
 * @typedef {Name & {value: string, valueSize: number, createRevision: number, modRevision: number, version: number,
 *   lease: string | null, deleted: boolean}} Version A version of a key, with the start of its value.
 */

/**
 * @typedef {Reading & Count & {folders: (Name & Count)[], keys: Version[], cursor: string | null,
 *   writeAccess?: 'none' | 'elsewhere' | 'some' | 'all'}} KeyPage A listing says which of its keys the user may write.
 */

/**
 * @typedef {object} Stamp When and by whom a revision was written.
 * @property {string | null} time
 * @property {string | null} author
 * @property {'user' | 'address' | 'lease' | 'system' | 'unknown'} authorKind
 */

/**
 * @typedef {Reading & LeaseTime
 *   & {versions: (Version & Stamp)[], more: boolean, oldestRevision: number, writable: boolean}} History
 */

/**
 * Replaces the base64 fields of a response with their bytes.
 * @param {any} json
 */
export function decode(json) {
  for (const [name, value] of Object.entries(json)) {
    if (['key', 'value', 'name'].includes(name)) json[name] = atob(value);
    else if (value instanceof Object) decode(value);
  }
  return json;
}

/**
 * Reads a page. The read is linearizable, or local if the cluster has no leader.
 * @param {string} path
 * @param {import('../../../lib/api.js').RequestOptions['query']} query
 * @param {AbortSignal} [signal]
 * @returns {Promise<any>}
 */
export async function readPath(path, query, signal, stale = currentCluster()?.leader === null) {
  try {
    const page = await api(path, { query: { ...query, level: stale && 'stale' }, signal });
    return { ...decode(page), stale, receivedAt: performance.now() };
  } catch (error) {
    if (stale || !(error instanceof ApiError) || ![503, 504].includes(error.status)) throw error;
    return readPath(path, query, signal, true);
  }
}

/** @type {typeof readPath} Reads a page from one of the dashboard's own routes. */
export const read = (route, query, signal) => readPath(`ui/api/${route}`, query, signal);

/**
 * @param {string} key
 * @param {{before?: number, limit?: number}} [page]
 * @param {AbortSignal} [signal]
 * @returns {Promise<History>}
 */
export const readHistory = (key, page, signal) => read('keys/history', { key: toBase64Url(key), ...page }, signal);

/**
 * The current version, or null if the key does not exist.
 * @param {History} history
 */
export const currentOf = ({ versions: [newest] }) => (newest && !newest.deleted ? newest : null);

/**
 * The whole value of a version; empty if there is no version.
 * @param {string} key
 * @param {Version | null | undefined} version
 * @param {AbortSignal} [signal]
 */
export async function readValue(key, version, signal) {
  if (!version || version.value.length === version.valueSize) return version?.value ?? '';

  // A version never changes, so any member that has listed it has the right bytes.
  const query = { key: toBase64Url(key), revision: version.modRevision, level: 'stale' };
  return fromArray(new Uint8Array(await (await request('ui/api/keys/value', { query, signal })).arrayBuffer()));
}

/**
 * Writes a key, or deletes it if the value is null, provided that `base` is still its current version. A key keeps its
 * lease.
 * @param {string} key
 * @param {string | null} value
 * @param {Version | null} base Null if the key must not exist.
 * @param {number} [ttl] Attaches the key to a new lease with this many seconds.
 * @returns {Promise<boolean>} False if the key has changed.
 */
export async function compareAndSet(key, value, base, ttl) {
  if (value !== null && (ttl || base?.lease)) return putWithLease(key, value, base, ttl);
  try {
    await request('key', {
      method: value === null ? 'DELETE' : 'PUT',
      query: { key: toBase64Url(key) },
      body: value === null ? undefined : toArray(value),
      headers: base ? { 'If-Match': `"${base.modRevision}"` } : { 'If-None-Match': '*' },
    });
    return true;
  } catch (error) {
    if (error instanceof ApiError && error.status === 412) return false;
    throw error;
  }
}

/** @param {string} id In hex. */
export const revokeLease = (id) => gateway('lease/revoke', { ID: String(BigInt.asIntN(64, BigInt(`0x${id}`))) });

/**
 * @param {string} key
 * @param {string} value
 * @param {Version | null} base
 * @param {number} [ttl]
 */
async function putWithLease(key, value, base, ttl) {
  const lease = ttl ? (await gateway('lease/grant', { TTL: ttl })).ID : undefined;
  const { succeeded } = await gateway('kv/txn', {
    compare: [{ key: btoa(key), target: 'MOD', result: 'EQUAL', mod_revision: base?.modRevision ?? 0 }],
    success: [{ request_put: { key: btoa(key), value: btoa(value), lease, ignore_lease: !lease } }],
  });
  if (!succeeded && lease) await gateway('lease/revoke', { ID: lease });
  return succeeded === true;
}

/**
 * Only etcd's API has leases.
 * @param {string} call
 * @param {object} json
 */
async function gateway(call, json) {
  try {
    return await api(`v3/${call}`, { json });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (error.status === 404 && typeof error.code !== 'number') {
      throw new Error('Leases need the JSON gateway, which is off on this node (--enable-grpc-gateway=false).');
    }

    if (error.status >= 500) error.outcome = 'unknown';
    throw error;
  }
}
