// Points out what is easy to miss in a diff. The command line's ValueReview has the same rules.
import { h } from '../../../lib/dom.js';
import { fromText, isText, segments, toText } from './bytes.js';
import { isJson } from './json.js';

// Emoji and some scripts need joiners and variation selectors, so these count only after ASCII.
const INVISIBLE = /(?! |(?<=\P{ASCII})(?:\u200c|\u200d|\ufe0f))(?:[\p{Cf}\p{Z}\u3164]|\u034f|\ufe0f)/u;
const MARKED = new RegExp(`(${INVISIBLE.source})`, 'u');

/** @type {{lost?: keyof Traits, gained?: keyof Traits, warning: string}[]} */
const rules = [
  { lost: 'boolean', warning: 'is no longer true or false' },
  { lost: 'number', warning: 'is no longer a number' },
  { lost: 'json', warning: 'is no longer valid JSON' },
  { gained: 'leadingSpace', warning: 'starts with whitespace' },
  { gained: 'trailingSpace', warning: 'ends with whitespace' },
  { gained: 'finalLineBreak', warning: 'ends with a line break' },
  { gained: 'invisible', warning: 'has an invisible character' },
  { lost: 'lfLines', gained: 'crlfLines', warning: 'changes its line endings to CRLF' },
  { lost: 'crlfLines', gained: 'lfLines', warning: 'changes its line endings to LF' },
];

/** @typedef {ReturnType<typeof traitsOf>} Traits */

/**
 * Returns a warning about a new value, or null if there is nothing to point out.
 * @param {string} before
 * @param {string} after
 */
export function reviewValue(before, after) {
  const [old, now] = [traitsOf(before), traitsOf(after)];
  const found = rules.filter(({ lost, gained }) =>
    (!lost || (old[lost] && !now[lost])) && (!gained || (now[gained] && !old[gained])));
  return found.length === 0 ? null : `value ${found.map(({ warning }) => warning).join(', and ')}`;
}

/**
 * One line of bytes, with marks for trailing whitespace and invisible characters.
 * @param {string} bytes
 * @param {boolean} marksStart Whether leading whitespace is marked too, because it cannot be indentation.
 */
export function exactText(bytes, marksStart) {
  const end = lengthWithout(bytes, ' \t');
  const start = marksStart ? Math.max(0, bytes.slice(0, end).search(/[^ \t]/)) : 0;
  const mark = (/** @type {string} */ text) => text !== '' && h('span', { class: 'escape' }, text);
  const spaces = (/** @type {string} */ text) => mark(text.replaceAll(' ', '·').replaceAll('\t', '→'));
  return [
    spaces(bytes.slice(0, start)),
    segments(bytes.slice(start, end), '\t').map(({ text, escaped }) => (escaped ? mark(text)
      : text.split(MARKED).map((part, at) => (at % 2 === 0 ? part
        : mark(fromText(part).replace(/[^]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16)}`)))))),
    spaces(bytes.slice(end))];
}

/** @param {string} bytes */
function traitsOf(bytes) {
  const text = (isText(bytes) && toText(bytes)) || '';
  const line = text.slice(0, lengthWithout(text, '\r\n'));
  const hasLines = line.includes('\n');
  return {
    boolean: /^(true|false)$/i.test(text),
    number: /^[-+]?(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?$/i.test(text),
    json: isJson(bytes, Infinity),
    leadingSpace: !hasLines && /^[ \t]/.test(line),
    trailingSpace: /[ \t]$/.test(line),
    finalLineBreak: !hasLines && line.length < text.length,
    invisible: INVISIBLE.test(text),
    lfLines: text.includes('\n') && !text.includes('\r\n'),
    crlfLines: text.includes('\r\n'),
  };
}

/** @param {string} text @param {string} trailing The characters to leave out at its end. */
function lengthWithout(text, trailing) {
  let { length } = text;
  while (length > 0 && trailing.includes(text[length - 1])) length--;
  return length;
}
