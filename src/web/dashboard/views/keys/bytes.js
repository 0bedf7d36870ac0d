// Keys and values are bytes. The page holds them as binary strings, with one character from 0 to 255 for each byte, so
// that they compare, sort and slice as they do in the store.

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

// One well-formed UTF-8 sequence of several bytes.
const MULTIBYTE = [
  '[\\xc2-\\xdf][\\x80-\\xbf]',
  '(?:\\xe0[\\xa0-\\xbf]|[\\xe1-\\xec\\xee\\xef][\\x80-\\xbf]|\\xed[\\x80-\\x9f])[\\x80-\\xbf]',
  '(?:\\xf0[\\x90-\\xbf]|[\\xf1-\\xf3][\\x80-\\xbf]|\\xf4[\\x80-\\x8f])[\\x80-\\xbf]{2}',
].join('|');
const SEQUENCE = new RegExp(`([ -~]+)|(${MULTIBYTE})|[^]`, 'g');

// Characters that are invisible or reorder the text around them. Emoji and some scripts need the two joiners.
const HIDDEN = /^(?!\u200c|\u200d)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u;

/** @param {string} bytes */
export function toArray(bytes) {
  const array = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; at++) array[at] = bytes.charCodeAt(at);
  return array;
}

/** @param {Uint8Array} array */
export function fromArray(array) {
  let bytes = '';
  for (let at = 0; at < array.length; at += 8192) bytes += String.fromCharCode(...array.subarray(at, at + 8192));
  return bytes;
}

/** @param {string} text */
export const fromText = (text) => fromArray(new TextEncoder().encode(text));

/**
 * Returns null if the bytes are not UTF-8. A byte order mark is kept.
 * @param {string} bytes
 */
export function toText(bytes) {
  try {
    return decoder.decode(toArray(bytes));
  } catch {
    return null;
  }
}

/** @param {string} bytes */
export const toBase64Url = (bytes) => btoa(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');

/** @param {string} text */
export const fromBase64Url = (text) => atob(text.replaceAll('-', '+').replaceAll('_', '/'));

/** @param {string} byte */
const hexOf = (byte) => byte.charCodeAt(0).toString(16).padStart(2, '0');

/**
 * Splits bytes into readable text and \xNN escapes for the rest.
 * @param {string} bytes
 * @param {string} [kept] Control characters that stay as they are.
 */
export function segments(bytes, kept = '') {
  /** @type {{ text: string, escaped: boolean }[]} */
  const parts = [];
  for (const [raw, ascii, multibyte] of bytes.matchAll(SEQUENCE)) {
    const decoded = multibyte ? decoder.decode(toArray(raw)) : raw;
    const escaped = multibyte ? HIDDEN.test(decoded) : !ascii && !kept.includes(raw);
    const text = escaped ? [...raw].map((byte) => `\\x${hexOf(byte)}`).join('') : decoded;
    const last = parts.at(-1);
    if (last?.escaped === escaped) last.text += text;
    else parts.push({ text, escaped });
  }
  return parts;
}

/**
 * Bytes for a label or a message.
 * @param {string} bytes
 */
export const describe = (bytes) => segments(bytes).map((part) => part.text).join('');

/**
 * Text from which {@link fromEscaped} returns the same bytes.
 * @param {string} bytes
 */
export const toEscaped = (bytes) =>
  segments(bytes).map(({ text, escaped }) => (escaped ? text : text.replaceAll('\\', '\\\\'))).join('');

/** @param {string} text */
export const fromEscaped = (text) => fromText(text).replace(/\\(?:x([0-9a-f]{2})|(\\))?/gi, (_, hex, backslash) => {
  if (!hex && !backslash) throw new SyntaxError('Write a byte as \\x and two hex digits, and a backslash as \\\\.');
  return backslash ?? String.fromCharCode(parseInt(hex, 16));
});

/**
 * Whether the bytes are UTF-8 without control characters other than tabs and line endings.
 * @param {string} bytes
 */
export const isText = (bytes) => !/[^\t\n\r -~\x80-\xff]/.test(bytes) && toText(bytes) !== null;

/**
 * Lines of 16 bytes in hex.
 * @param {string} bytes
 */
export const toHex = (bytes) => rows(bytes, 16).map((row) => [...row].map(hexOf).join(' ')).join('\n');

/** @param {string} text */
export function fromHex(text) {
  const words = text.split(/\s+/);
  const wrong = words.find((word) => word.length % 2 === 1 || /[^0-9a-f]/i.test(word));
  if (wrong) throw new SyntaxError(`"${wrong.slice(0, 20)}" is not hex. Write each byte as two hex digits.`);
  return words.join('').replace(/../g, (pair) => String.fromCharCode(parseInt(pair, 16)));
}

/**
 * Lines with an offset, the bytes in hex, and those that are printable ASCII.
 * @param {string} bytes
 */
export const hexDump = (bytes, width = 16) => rows(bytes, width).map((row, at) => [
  (at * width).toString(16).padStart(6, '0'),
  [...row].map(hexOf).join(' ').padEnd(3 * width - 1),
  row.replace(/[^ -~]/g, '.'),
].join('  '));

/** @param {string} bytes @param {number} width */
const rows = (bytes, width) =>
  Array.from({ length: Math.ceil(bytes.length / width) }, (_, at) => bytes.slice(at * width, (at + 1) * width));
