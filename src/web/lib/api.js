import { queryOf } from './route.js';

/** The root of the API. It is relative to this file, so that the dashboard works under a path prefix. */
const root = new URL('../../', import.meta.url);
const tokenKey = `quorate.token:${root.pathname}`;

let token = withStorage((storage) => storage.getItem(tokenKey)) ?? null;
let isSignedOut = false;

/** @type {(reason: string | null) => void} */
let signedOut = () => {};

/** An error response of the HTTP API or the JSON gateway. Its status is 0 if there was no response. */
export class ApiError extends Error {
  /**
   * @param {number} status
   * @param {{message?: string, code?: string | number, refusal?: string, outcome?: string | null}} body
   */
  constructor(status, body) {
    super(body.message || `The node returned HTTP status ${status}.`);
    this.status = status;
    this.code = body.code;
    this.refusal = body.refusal;
    this.outcome = body.outcome;
    /** @type {any} */
    this.body = body;
  }
}

/**
 * @typedef {object} RequestOptions
 * @property {string} [method] The default is GET, or POST if there is a body.
 * @property {Parameters<typeof queryOf>[0]} [query]
 * @property {unknown} [json]
 * @property {BodyInit} [body]
 * @property {Record<string, string>} [headers]
 * @property {AbortSignal} [signal]
 */

/**
 * Sends a request with the user's token. An authentication error also leads to the login form.
 * @param {string} path Relative to the root of the API, as in `members` or `v3/kv/txn`.
 * @param {RequestOptions} [options]
 * @throws {ApiError} Unless the status is 2xx.
 */
export async function request(path, { method, query, json, body, headers, signal } = {}) {
  const sentToken = token;
  const content = json === undefined ? body : JSON.stringify(json);
  method ??= content === undefined ? 'GET' : 'POST';
  const response = await fetch(new URL(path + queryOf(query), root), {
    method,
    body: content,
    signal,
    cache: 'no-store',
    headers: {
      'Quorate-Dashboard': '1',
      ...(json !== undefined && { 'Content-Type': 'application/json' }),
      // A proxy may need Authorization for its own login.
      ...(sentToken !== null && { 'Quorate-Token': sentToken }),
      ...headers,
    },
  }).catch((error) => {
    if (signal?.aborted) throw error;
    throw new ApiError(0, { message: 'The node did not respond.', outcome: method === 'GET' ? null : 'unknown' });
  });
  if (response.ok) return response;

  const error = new ApiError(response.status, parseError(await response.text().catch(() => '')));
  if ((response.status === 401 || error.code === 'unauthenticated') && sentToken === token) requireLogin();
  throw error;
}

/**
 * Like `request`, but returns the JSON of the response, or null if it is empty.
 * @param {string} path
 * @param {RequestOptions} [options]
 * @returns {Promise<any>}
 */
export async function api(path, options) {
  return JSON.parse(await (await request(path, options)).text() || 'null');
}

/**
 * Gets a token, which is kept for this tab only. The password is not kept.
 * @param {string} name
 * @param {string} password
 */
export async function signIn(name, password) {
  /** @type {{token: string} | null} */
  const issued = await api('ui/api/login', { json: { name, password } }).catch((error) => {
    // Authentication has been disabled meanwhile, so no token is needed.
    if (error.status === 412) return null;
    throw error;
  });
  [token, isSignedOut] = [issued?.token ?? null, false];
  if (issued) withStorage((storage) => storage.setItem(tokenKey, issued.token));
}

/** @param {string | null} [reason] */
export function signOut(reason = null) {
  token = null;
  withStorage((storage) => storage.removeItem(tokenKey));
  if (!isSignedOut) {
    isSignedOut = true;
    signedOut(reason);
  }
}

/** Shows the login form because the node has rejected the credentials. */
export function requireLogin() {
  signOut(token === null ? null : 'Your session has expired. Sign in again.');
}

/** @param {typeof signedOut} handler */
export function onSignedOut(handler) {
  signedOut = handler;
}

/** @param {string} text */
function parseError(text) {
  try {
    return { ...JSON.parse(text) };
  } catch {
    // The checks for origins and hosts respond in plain text, and a proxy in HTML.
    return { message: text.startsWith('<') ? '' : text.trim() };
  }
}

/**
 * @template T
 * @param {(storage: Storage) => T} use
 */
function withStorage(use) {
  try {
    return use(sessionStorage);
  } catch {
    return undefined;
  }
}
