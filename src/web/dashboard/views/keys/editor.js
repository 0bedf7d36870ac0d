// Edits a value. It never changes bytes that the user has not touched: a value that a text area would alter can only
// be edited as hex.
import { button, errorNotice, notice, segmented } from '../../../lib/components.js';
import { h, patch } from '../../../lib/dom.js';
import { formatBytes } from '../../../lib/format.js';
import { fromArray, fromHex, fromText, isText, toHex, toText } from './bytes.js';
import { formatJson, jsonError, startsLikeJson } from './json.js';
import { masked } from './secrets.js';
import { formatOf, lineEndingOf } from './viewer.js';

/** @typedef {import('./viewer.js').Format} Format */

// A text area becomes unusable beyond this.
const editedCharsMax = 1 << 19;

// The largest request that a node can be configured to accept.
const fileBytesMax = 64 << 20;

/** @param {string} bytes */
const survivesTextArea = (bytes) => isText(bytes) && lineEndingOf(bytes) !== null;

/** @param {string | null} error */
export const jsonStatus = (error) =>
  h('p', { class: `json-status tone-${error ? 'danger' : 'ok'}` }, error ? `Invalid JSON: ${error}` : 'Valid JSON');

/**
 * @param {string} initial
 * @param {string} [key] Omitted for a new key.
 */
export function createEditor(initial, key) {
  const area = h('textarea', {
    id: 'key-value', class: 'mono', rows: 12, spellcheck: 'false', autocapitalize: 'none', autocomplete: 'off',
    autofocus: key !== undefined, 'aria-describedby': 'key-value-check', oninput,
  });
  const check = h('div', { id: 'key-value-check', 'aria-live': 'polite' });
  const file = h('input', { type: 'file', hidden: true, onchange: () => attempt(loadFile) });
  const [toolbar, note, problem] = [h('div', { class: 'toolbar' }), h('div'), h('div', { role: 'alert' })];
  let [loaded, shown, isEdited, ending] = [initial, '', false, '\n'];

  /** @type {Format} */
  let format = 'Text';

  function bytes() {
    if (!isEdited) return loaded;
    return format === 'Hex' ? fromHex(area.value) : fromText(area.value.replaceAll('\n', ending));
  }

  function oninput() {
    isEdited = true;
    checkJson();
  }

  // Text that starts like JSON is checked too, but can be saved anyway.
  function checkJson() {
    const isChecked = !area.hidden && (format === 'JSON' || (format === 'Text' && startsLikeJson(area.value)));
    const error = isChecked ? jsonError(area.value) : null;
    area.setAttribute('aria-invalid', String(error !== null));
    patch(check, isChecked && jsonStatus(error));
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
    shown = area.value;
    checkJson();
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

  const element = h('div', { class: 'field editor' },
    h('label', { for: area.id }, 'Value'), toolbar, area, check, note, problem, file);
  load(initial);
  return {
    element: masked('editor', key ?? '', [initial], () => element),
    isDirty: () => loaded !== initial || area.value !== shown,

    /** The bytes to save. It throws if the input is invalid. */
    value() {
      if (format === 'JSON' && !area.hidden) requireJson();
      return bytes();
    },
  };
}
