// Edits a value. It never changes bytes that the user has not touched: a value that a text area would alter can only
// be edited as hex.
import { button, errorNotice, notice, segmented } from '../../lib/components.js';
import { h, patch } from '../../lib/dom.js';
import { formatBytes } from '../../lib/format.js';
import { fromArray, fromHex, fromText, isText, toHex, toText } from './bytes.js';
import { formatJson, jsonError } from './json.js';
import { formatOf, lineEndingOf } from './viewer.js';

/** @typedef {import('./viewer.js').Format} Format */

// A text area becomes unusable beyond this.
const editedCharsMax = 1 << 19;

// The largest request that a node can be configured to accept.
const fileBytesMax = 64 << 20;

/** @param {string} bytes */
const survivesTextArea = (bytes) => isText(bytes) && lineEndingOf(bytes) !== null;

/** @param {string} initial */
export function createEditor(initial, autofocus = false) {
  const area = h('textarea', {
    id: 'key-value', class: 'mono', rows: 12, spellcheck: 'false', autocapitalize: 'none', autocomplete: 'off',
    autofocus, oninput: () => (isEdited = true),
  });
  const file = h('input', { type: 'file', hidden: true, onchange: () => attempt(loadFile) });
  const [toolbar, note, problem] = [h('div', { class: 'toolbar' }), h('div'), h('div', { role: 'alert' })];
  let [loaded, isEdited, ending] = [initial, false, '\n'];

  /** @type {Format} */
  let format = 'Text';

  function bytes() {
    if (!isEdited) return loaded;
    return format === 'Hex' ? fromHex(area.value) : fromText(area.value.replaceAll('\n', ending));
  }

  function requireJson() {
    const error = jsonError(area.value);
    if (error) throw new Error(`The value is not valid JSON: ${error}. Choose Text to save it as it is.`);
  }

  /** @param {string} value @param {Format} [wanted] */
  function load(value, wanted = survivesTextArea(value) ? formatOf(value) : 'Hex') {
    if (wanted !== 'Hex' && !survivesTextArea(value)) {
      throw new Error('Editing this value as text would change other bytes, because it is binary or has mixed line '
        + 'endings.');
    }

    [loaded, isEdited, format, ending] = [value, false, wanted, lineEndingOf(value) ?? '\n'];
    area.hidden = value.length * (format === 'Hex' ? 3 : 1) > editedCharsMax;
    area.value = area.hidden ? '' : format === 'Hex' ? toHex(value) : toText(value) ?? '';
    patch(toolbar,
      segmented('Edit as', /** @type {Format[]} */ (['Text', 'JSON', 'Hex']), format,
        (choice) => attempt(() => load(bytes(), choice))),
      format === 'JSON' && !area.hidden && button('Indent', { small: true, onclick: () => attempt(indent) }),
      button('Load a file', { small: true, kind: 'ghost', 'data-key': 'file', onclick: () => file.click() }));
    patch(note, area.hidden
      ? notice('info', `This value has ${formatBytes(value.length)}, which is too large to edit here`,
        h('p', {}, 'You can save it as it is, or load another from a file.'))
      : h('p', { class: 'hint' }, format === 'Hex' ? 'Two hex digits for each byte. Whitespace is ignored.'
        : `Saved exactly as written, as UTF-8 with ${ending === '\n' ? 'LF' : 'CRLF'} line endings.`));
  }

  function indent() {
    requireJson();
    [area.value, isEdited] = [formatJson(area.value).join(''), true];
  }

  async function loadFile() {
    const [chosen] = file.files ?? [];
    file.value = '';
    if (chosen?.size > fileBytesMax) throw new Error(`A value can have at most ${formatBytes(fileBytesMax)}.`);
    if (chosen) load(fromArray(new Uint8Array(await chosen.arrayBuffer())));
  }

  /** @param {() => unknown} action */
  async function attempt(action) {
    patch(problem);
    try {
      await action();
    } catch (error) {
      patch(problem, errorNotice(error));
    }
  }

  load(initial);
  return {
    element: h('div', { class: 'field editor' }, h('label', { for: area.id }, 'Value'), toolbar, area, note, problem,
      file),

    /** The bytes to save. It throws if the input is invalid. */
    value() {
      if (format === 'JSON' && !area.hidden) requireJson();
      return bytes();
    },
  };
}
