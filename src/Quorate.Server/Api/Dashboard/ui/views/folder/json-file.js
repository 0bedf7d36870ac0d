// The two JSON formats that `quorate export` and `quorate import` also use: an array of records, and nested settings.
import { describe, fromText, isText, toText } from '../keys/bytes.js';
import { TOKEN } from '../keys/json.js';

/** @typedef {{key: string, value: string, hadLease?: boolean}} Pair */

const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/.source;
const COMMENT = new RegExp(`(${STRING})|//.*|/\\*[^]*?\\*/`, 'g');
const TRAILING_COMMA = new RegExp(`(${STRING})|,(?=\\s*[}\\]])`, 'g');

/** @param {Pair[]} pairs */
export const writeRecords = (pairs) => `[\n${pairs.map(({ key, value }) => JSON.stringify(isText(key) && isText(value)
  ? { key: toText(key), value: toText(value), encoding: 'text' }
  : { key: btoa(key), value: btoa(value), encoding: 'base64' })).join(',\n')}\n]\n`;

/** @param {Pair[]} pairs In key order. @param {string} prefix */
export function writeSettings(pairs, prefix) {
  const root = Object.create(null);
  for (const { key, value } of pairs) {
    const [names, text] = [toText(key.slice(prefix.length))?.split('/'), toText(value)];
    if (!names || text === null) throw new Error(`"${describe(key)}" is binary. Export records instead.`);
    let parent = root;
    for (const name of names.slice(0, -1)) {
      parent = parent[name] ??= Object.create(null);
      if (typeof parent === 'string') {
        throw new Error(`A folder of "${describe(key)}" is also a key. Export records instead.`);
      }
    }

    parent[names[names.length - 1]] = text;
  }

  const isList = (/** @type {unknown} */ node) =>
    node !== root && typeof node === 'object' && Object.keys(node ?? {}).every((name, at) => name === String(at));
  return `${JSON.stringify(root, (_, node) => (isList(node) ? Object.values(node) : node), 2)}\n`;
}

/** @param {Uint8Array} bytes UTF-8, or UTF-16 with a byte order mark. */
export function decodeFile(bytes) {
  const encoding = bytes[0] === 0xff ? 'utf-16le' : bytes[0] === 0xfe ? 'utf-16be' : 'utf-8';
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new Error('The file is not UTF-8 or UTF-16 text.');
  }
}

/**
 * Replaces comments and trailing commas with spaces, so that errors keep their positions.
 * @param {string} text
 */
const toStrictJson = (text) => [COMMENT, TRAILING_COMMA].reduce(
  (result, pattern) => result.replace(pattern, (found, string) => string ?? found.replace(/./g, ' ')), text);

/**
 * Reads a file into the keys of a folder.
 * @param {string} text
 * @param {string} prefix
 * @param {string} stripped A prefix to remove from the keys in the file.
 * @returns {{values: Map<string, string>, leased: Set<string>, ignored: number}} `ignored` counts nulls and empty
 *   collections.
 */
export function readJson(text, prefix, stripped) {
  const json = toStrictJson(text);
  const parsed = JSON.parse(json);
  if (!(parsed instanceof Object)) throw new Error('Expected a JSON object of settings, or an array of records.');
  const { pairs, ignored } = Array.isArray(parsed) ? { pairs: parsed.map(readRecord), ignored: 0 } : flatten(json);
  if (pairs.length === 0) throw new Error('The file has no keys.');

  // Records have whole keys, so those that come from this folder already have its prefix.
  const from = stripped || (Array.isArray(parsed) && pairs.some(({ key }) => key.startsWith(prefix)) ? prefix : '');
  const [values, leased] = [new Map(), new Set()];
  for (const { key, value, hadLease } of pairs) {
    if (!key.startsWith(from)) throw new Error(`The key "${describe(key)}" does not start with "${describe(from)}".`);
    const name = prefix + key.slice(from.length);
    if ((values.get(name) ?? value) !== value) throw new Error(`The key "${describe(key)}" has two different values.`);
    values.set(name, value);
    if (hadLease) leased.add(name);
  }

  return { values, leased, ignored };
}

/** @param {string} text */
function bytesOf(text) {
  if (/\p{Surrogate}/u.test(text)) throw new Error('A string has an unpaired surrogate, which UTF-8 cannot encode.');
  return fromText(text);
}

/** @param {any} record @param {number} at @returns {Pair} */
function readRecord(record, at) {
  const { key, value, encoding, lease } = record ?? {};
  if (typeof key !== 'string' || typeof value !== 'string' || !['text', 'base64'].includes(encoding)) {
    throw new Error(`Record ${at + 1} needs the strings "key" and "value", and an "encoding" of "text" or "base64". `
      + 'Use `quorate import` for other formats.');
  }

  const decode = encoding === 'text' ? bytesOf : atob;
  try {
    return { key: decode(key), value: decode(value), hadLease: Number(lease ?? 0) !== 0 };
  } catch {
    throw new Error(`Record ${at + 1} is not valid ${encoding}.`);
  }
}

/**
 * Works on tokens, because parsing would round large numbers and hide duplicate names.
 * @param {string} json A valid object.
 */
function flatten(json) {
  /** @type {Pair[]} */
  const pairs = [];

  /** @type {(string | number | null)[]} The current name or index at each level; null before a name. */
  const path = [];
  let ignored = 0;
  for (const [token] of json.matchAll(TOKEN)) {
    const last = path.at(-1);
    const text = token[0] === '"' ? bytesOf(JSON.parse(token)) : token;
    if (token === '{' || token === '[') path.push(token === '[' ? 0 : null);
    else if (token === '}' || token === ']') path.pop();
    else if (token === ',') path[path.length - 1] = typeof last === 'number' ? last + 1 : null;
    else if (last === null) path[path.length - 1] = text;
    else if (/^(null|[{[])/.test(token)) ignored++;
    else if (token !== ':') pairs.push({ key: path.join('/'), value: text });
  }

  return { pairs, ignored };
}
