// Shows a value as text, JSON or hex, and the difference between two values.
import { button, segmented } from '../../../lib/components.js';
import { h, patch } from '../../../lib/dom.js';
import { formatBytes, plural } from '../../../lib/format.js';
import { hexDump, isText, toArray } from './bytes.js';
import { diffLines } from './diff.js';
import { formatJson, isJson } from './json.js';
import { bytesText, download } from './parts.js';
import { masked } from './secrets.js';
import { exactText } from './value-review.js';

/** @typedef {'Text' | 'JSON' | 'Hex'} Format */

const shownBytes = 16 << 10;
const shownBytesMax = 1 << 20;
const diffBytesMax = 4 << 20;
const diffLinesMax = 500;
const lineBytesMax = 2000;

/** @param {string} bytes @returns {Format} */
export const formatOf = (bytes) => (isJson(bytes) ? 'JSON' : isText(bytes) ? 'Text' : 'Hex');

/**
 * Null if the line endings are mixed.
 * @param {string} bytes
 */
export const lineEndingOf = (bytes) =>
  (!bytes.includes('\r') ? '\n' : /\r(?!\n)|(?<!\r)\n/.test(bytes) ? null : '\r\n');

/** @param {string} key */
export function createViewer(key) {
  const element = h('div', { class: 'viewer' });
  let [value, fileName, limit] = ['', '', shownBytes];

  /** @type {Format | null} The user's choice. */
  let chosen = null;

  function render() {
    const detected = formatOf(value);
    const format = chosen === null || (chosen === 'JSON' && detected !== 'JSON') ? detected : chosen;
    const source = format === 'JSON' ? formatJson(value).join('') : value;
    const [start, ending] = [source.slice(0, limit), detected === 'Hex' ? '\n' : lineEndingOf(value)];

    /** @type {Format[]} */
    const formats = detected === 'JSON' ? ['Text', 'JSON', 'Hex'] : ['Text', 'Hex'];
    const onSelect = (/** @type {Format} */ choice) => {
      chosen = choice;
      render();
    };
    const showMore = () => {
      limit *= 8;
      render();
    };
    patch(element,
      h('div', { class: 'toolbar' },
        segmented('Format', formats, format, onSelect),
        h('span', { class: 'hint' }, ending === null ? 'Mixed line endings' : ending === '\r\n' && 'CRLF line endings'),
        button('Download', { small: true, kind: 'ghost', onclick: () => download(fileName, [toArray(value)]) })),
      masked('viewer', key, [value], () => h('pre',
        { class: `code code-${format.toLowerCase()}`, tabindex: 0, role: 'group', 'aria-label': 'Value' },
        value === '' ? h('span', { class: 'muted' }, 'The value is empty.')
          : format === 'Hex' ? hexDump(start, innerWidth > 720 ? 16 : 8).join('\n')
            : format === 'JSON' ? highlight(start) : bytesText(start, `\t\n${ending ?? ''}`))),
      source.length > limit && h('p', { class: 'row hint' }, `Showing the first ${formatBytes(limit)}.`,
        limit < shownBytesMax && button('Show more', { small: true, onclick: showMore })));
  }

  return {
    element,

    /** @param {string} bytes @param {string} name For a download. */
    show(bytes, name) {
      if (bytes === value && name === fileName) return;
      [value, fileName] = [bytes, name];
      render();
    },
  };
}

/** @param {string} json */
const highlight = (json) => json.split(/("[^"\\]*(?:\\.[^"\\]*)*":?|[\w.+-]+)/).map((part, at) => (at % 2 === 0
  ? bytesText(part, '\n')
  : h('span', { class: `json-${part.endsWith('":') ? 'name' : part[0] === '"' ? 'string' : 'literal'}` },
    bytesText(part))));

/**
 * Two values as lines that differ if the values do: formatted JSON, text or hex.
 * @param {string[]} values
 */
function linesOf(values) {
  const split = (/** @type {string} */ text) => (text === '' ? [] : text.split('\n'));
  if (values.every((value) => value === '' || isJson(value))) {
    const formatted = values.map((value) => formatJson(value).join(''));
    if (formatted[0] !== formatted[1]) return formatted.map(split);
  }

  if (!values.every(isText)) return values.map((value) => hexDump(value));

  // A carriage return is shown only if it may be what has changed.
  const isCrlf = values.every((value) => !/\r(?!\n)|(?<!\r)\n/.test(value));
  return values.map((value) => split(isCrlf ? value.replaceAll('\r\n', '\n') : value)
    .flatMap((line) => line.match(new RegExp(`[^]{1,${lineBytesMax}}[\\x80-\\xbf]*`, 'g')) ?? ['']));
}

/**
 * The difference between two values of a key, masked if they look secret.
 * @param {string} key
 * @param {string} before
 * @param {string} after
 */
export const diffView = (key, before, after) => masked('diff', key, [before, after], () => difference(before, after));

/** @param {string} before @param {string} after */
function difference(before, after) {
  const note = (/** @type {string} */ text) => h('p', { class: 'muted' }, text);
  if (before === after) return note(before === '' ? 'The value is empty.' : 'The values are identical.');
  if (before.length + after.length > diffBytesMax) return note('The values differ, but are too large to compare.');
  const [old, changed] = linesOf([before, after]);
  const lines = diffLines(old, changed);
  const tags = /** @type {const} */ ({ same: 'div', skipped: 'div', removed: 'del', added: 'ins' });
  const isOneLine = old.length <= 1 && changed.length <= 1;

  /** @param {import('./diff.js').DiffLine} line */
  const content = ({ kind, text }) => (kind === 'same' || kind === 'skipped' ? bytesText(text, '\t')
    : text === '' ? h('span', { class: 'escape', title: 'Line break' }, '↵') : exactText(text, isOneLine));
  return h('div', { class: 'code diff', tabindex: 0, role: 'group', 'aria-label': 'Difference' },
    lines.slice(0, diffLinesMax).map((line) => h(tags[line.kind], { class: line.kind }, content(line))),
    lines.length > diffLinesMax && h('div', { class: 'skipped' }, plural(lines.length - diffLinesMax, 'more line')));
}
