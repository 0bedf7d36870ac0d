/** The view and the query in the URL's fragment, as in `#/keys?prefix=a`. */
export function currentRoute() {
  const [, path, query] = /^#?\/?([^?]*)\??(.*)$/s.exec(location.hash) ?? [];
  return { path, params: new URLSearchParams(query) };
}

/**
 * Encodes a query, omitting values that are null, undefined or false. Spaces become `%20`, because the API reads a
 * plus sign literally. A byte array is sent as it is, even if it is not UTF-8.
 * @param {Record<string, string | number | boolean | Uint8Array | null | undefined>} [params]
 */
export function queryOf(params = {}) {
  const pairs = Object.entries(params).filter(([, value]) => value != null && value !== false);
  const query = pairs.map(([name, value]) => (value instanceof Uint8Array
    ? `${name}=${[...value].map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join('')}`
    : new URLSearchParams({ [name]: String(value) })));
  return pairs.length > 0 ? `?${query.join('&').replaceAll('+', '%20')}` : '';
}

/**
 * The link to a view.
 * @param {string} path
 * @param {Parameters<typeof queryOf>[0]} [params]
 */
export function hrefOf(path, params) {
  return `#/${path}${queryOf(params)}`;
}
