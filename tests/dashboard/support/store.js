// Reads and writes the store behind the page's back. Keys and values are strings or buffers.
import { until } from './cluster.js';

const base64 = (bytes) => Buffer.from(bytes).toString('base64');

export function storeOf(cluster, user = 'root') {
  const http = (method, path, body) => cluster.http(method, path, body, undefined, user);
  const call = (path, body) => http('POST', `/v3/${path}`, body);
  const store = {
    /** Returns the revision. */
    put: async (key, value = '', lease = undefined) =>
      Number((await call('kv/put', { key: base64(key), value: base64(value), lease })).header.revision),
    putAll: (pairs) => http('POST', '/key', pairs),
    remove: (key) => call('kv/deleterange', { key: base64(key) }),
    removeAll: async (prefix) => (await http('DELETE', `/range?prefix=${encodeURIComponent(prefix)}`)).revision,
    setPolicy: (policy) => http('POST', '/policies', policy),
    compact: (revision) => call('kv/compaction', { revision }),

    /** Null if the key does not exist. */
    async get(key) {
      const [found] = (await call('kv/range', { key: base64(key) })).kvs ?? [];
      return found ? { bytes: Buffer.from(found.value ?? '', 'base64'), lease: found.lease } : null;
    },
    text: async (key) => (await store.get(key))?.bytes.toString() ?? null,

    /** Returns the id in decimal, as the gateway writes it. */
    grant: async (seconds = 3600) => (await call('lease/grant', { TTL: seconds })).ID,

    /** Joins the queue of a lock or an election as etcd's clients do, without waiting for its turn. */
    enqueue: (name, lease, value = '') => store.put(`${name}/${hexOf(lease)}`, value, lease),
    lock: (name, lease) => call('lock/lock', { name: base64(name), lease }),
    campaign: (name, lease, value) => call('election/campaign', { name: base64(name), lease, value: base64(value) }),

    async clear() {
      await until('the feature level of policies', () => store.setPolicy({ user: 'probe', maxLeases: 1 }));
      for (const { ID } of (await call('lease/leases', {})).leases ?? []) await call('lease/revoke', { ID });
      const { prefixes, users } = await http('GET', '/policies');
      for (const one of prefixes) await http('DELETE', `/policies?prefix=${encodeURIComponent(one.prefix)}`);
      for (const one of users) await http('DELETE', `/policies?user=${encodeURIComponent(one.user)}`);
      await http('DELETE', '/range?all=true');

      // A compaction keeps the deletes of its own revision, so this key stays in the history.
      await store.put('cleared');
      await store.compact(await store.removeAll('cleared'));
    },
  };
  return store;
}

export const hexOf = (lease) => BigInt(lease).toString(16);
