// The two JSON formats that `quorate export` and `quorate import` also use: an array of records, and nested settings.
import { formatNumber } from '../../../lib/format.js';
import { describe, fromText, isText, toText } from '../keys/bytes.js';
import { TOKEN } from '../keys/json.js';

/** @typedef {{key: string, value: string, lease?: string}} Pair The lease is in hex. */

const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/.source;
const COMMENT = new RegExp(`(${STRING})|//.*|/\\*[^]*?\\*/`, 'g');
const TRAILING_COMMA = new RegExp(`(${STRING})|,(?=\\s*[}\\]])`, 'g');
const LEASE = new RegExp(`("lease"\\s*:\\s*)(-?\\d+)(?=\\s*[,}])|${STRING}`, 'g');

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
 * @returns {{values: Map<string, string>, leases: Map<string, string>, lists: Set<string>, warnings: string[]}}
 *   `lists` has the keys under which the file has an array.
 */
export function readJson(text, prefix, stripped) {
  const json = toStrictJson(text);
  const parsed = JSON.parse(json);
  if (!(parsed instanceof Object)) throw new Error('Expected a JSON object of settings, or an array of records.');
  const { pairs, lists, warnings } = Array.isArray(parsed) ? readRecords(json) : flatten(json);
  if (pairs.length === 0) throw new Error('The file has no keys.');

  // Records have whole keys, so those that come from this folder already have its prefix.
  const from = stripped || (Array.isArray(parsed) && pairs.some(({ key }) => key.startsWith(prefix)) ? prefix : '');
  const [values, leases] = [new Map(), new Map()];
  for (const { key, value, lease } of pairs) {
    if (!key.startsWith(from)) throw new Error(`The key "${describe(key)}" does not start with "${describe(from)}".`);
    const name = prefix + key.slice(from.length);
    if ((values.get(name) ?? value) !== value) throw new Error(`The key "${describe(key)}" has two different values.`);
    values.set(name, value);
    if (lease) leases.set(name, lease);
  }

  if (/[a-z\d\x80-\xff]$/i.test(from) && pairs.some(({ key }) => /[/:]/.test(key.slice(from.length)))) {
    const [{ key }] = pairs;
    warnings.push(`The prefix to remove does not end with a slash, so "${describe(key)}" becomes `
      + `"${describe(prefix + key.slice(from.length))}".`);
  }

  return { values, leases, lists: new Set(lists.map((key) => prefix + key.slice(from.length))), warnings };
}

/** @param {string} json A valid array. */
function readRecords(json) {
  // A lease id does not fit into a JavaScript number.
  const exact = json.replace(LEASE, (found, name, id) => (name ? `${name}"${id}"` : found));
  const pairs = /** @type {unknown[]} */ (JSON.parse(exact)).map(readRecord);
  return { pairs, lists: [], warnings: /** @type {string[]} */ ([]) };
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
    const id = BigInt.asUintN(64, BigInt(lease ?? 0));
    return { key: decode(key), value: decode(value), lease: id ? id.toString(16) : undefined };
  } catch {
    throw new Error(`Record ${at + 1} is not valid ${encoding}, or its lease is not a number.`);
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

  /** @type {string[]} */
  const lists = [];
  let [ignored, slashed] = [0, ''];
  for (const [token] of json.matchAll(TOKEN)) {
    const last = path.at(-1);
    const text = token[0] === '"' ? bytesOf(JSON.parse(token)) : token;
    if (token[0] === '[') lists.push(path.join('/'));
    if (last === null && text.includes('/')) slashed ||= text;
    if (token === '{' || token === '[') path.push(token === '[' ? 0 : null);
    else if (token === '}' || token === ']') path.pop();
    else if (token === ',') path[path.length - 1] = typeof last === 'number' ? last + 1 : null;
    else if (last === null) path[path.length - 1] = text;
    else if (/^(null|[{[])/.test(token)) ignored++;
    else if (token !== ':') pairs.push({ key: path.join('/'), value: text });
  }

  const warnings = [
    ignored > 0 && `Nulls, empty objects and empty arrays are not stored. The file has ${formatNumber(ignored)}.`,
    slashed && `A name with a slash, such as "${describe(slashed)}", is exported as nested names.`];
  return { pairs, lists, warnings: warnings.flatMap((warning) => warning || []) };
}
