/** The view and the query in the URL's fragment, as in `#/keys?prefix=a`. */
export function currentRoute() {
  const [, path, query] = /^#?\/?([^?]*)\??(.*)$/s.exec(location.hash) ?? [];
  return { path, params: new URLSearchParams(query) };
}

/**
 * Encodes a query, omitting values that are null, undefined or false. Spaces become `%20`, because the API reads a
 * plus sign literally.
 * @param {Record<string, string | number | boolean | null | undefined>} [params]
 */
export function queryOf(params = {}) {
  const pairs = Object.entries(params).filter(([, value]) => value != null && value !== false);
  const query = new URLSearchParams(pairs.map(([name, value]) => [name, String(value)]));
  return pairs.length > 0 ? `?${query.toString().replaceAll('+', '%20')}` : '';
}

/**
 * The link to a view.
 * @param {string} path
 * @param {Parameters<typeof queryOf>[0]} [params]
 */
export function hrefOf(path, params) {
  return `#/${path}${queryOf(params)}`;
}
