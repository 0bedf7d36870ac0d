// Formats JSON without turning it into objects, which would round large numbers and drop duplicate names.
import { toText } from './bytes.js';

export const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{[][ \t\r\n]*[}\]]|[{}[\],:]|[^ \t\r\n{}[\],:"]+/g;
const BYTES_MAX = 1 << 19;
const DEPTH_MAX = 32;

/**
 * Returns why a text is not JSON, or null if it is.
 * @param {string} text
 */
export function jsonError(text) {
  try {
    JSON.parse(text.replace(/^\ufeff/, ''));
    return null;
  } catch (error) {
    return /** @type {Error} */ (error).message;
  }
}

/**
 * Whether the bytes are a JSON object or array that is small enough to format.
 * @param {string} bytes
 */
export const isJson = (bytes, bytesMax = BYTES_MAX) =>
  bytes.length <= bytesMax && /^(\xef\xbb\xbf)?\s*[{[]/.test(bytes) && jsonError(toText(bytes) ?? '') === null;

/** @param {string} text It may be incomplete. */
export const startsLikeJson = (text) => /^\s*(\{\s*"|\[\s*["{])/.test(text);

/**
 * The tokens of valid JSON, with line breaks and indentation between them. Only whitespace changes.
 * @param {string} source Text or bytes.
 */
export function formatJson(source) {
  /** @type {string[]} */
  const tokens = [];
  let depth = 0;
  const newline = () => `\n${'  '.repeat(Math.min(depth, DEPTH_MAX))}`;
  for (const [token] of source.matchAll(TOKEN)) {
    if (token === '{' || token === '[') {
      depth++;
      tokens.push(token + newline());
    } else if (token === '}' || token === ']') {
      depth--;
      tokens.push(newline() + token);
    } else if (token === ',' || token === ':') {
      tokens.push(token + (token === ',' ? newline() : ' '));
    } else {
      tokens.push(/^[{[]/.test(token) ? token[0] + token.at(-1) : token);
    }
  }
  return tokens;
}
