// The table of a folder's keys. Short text is edited in place, and other values in a dialog. Both go to the draft.
import { badge, button, field, table, textInput } from '../../../lib/components.js';
import { openDialog } from '../../../lib/dialog.js';
import { h } from '../../../lib/dom.js';
import { messageOf } from '../../../lib/format.js';
import { toast } from '../../../lib/toast.js';
import { describe, fromText, segments, toText } from '../keys/bytes.js';
import { createEditor, jsonStatus } from '../keys/editor.js';
import { isJson, jsonError, startsLikeJson } from '../keys/json.js';
import { authorText, linkAttributes, nameText, timeText, unmaskedPreview } from '../keys/parts.js';
import { masked, reveal } from '../keys/secrets.js';
import { readValue } from '../keys/store.js';
import { draft, stage, unstage } from './draft.js';

/** @typedef {import('../keys/store.js').Version & import('../keys/store.js').Stamp & {writable: boolean}} Listed */
/** @typedef {{key: string, version?: Listed, edit?: import('./draft.js').Edit, isWritable: boolean}} Row */

const inlineBytesMax = 1024;

/**
 * @param {string} prefix
 * @param {Pick<Row, 'key' | 'version'>[]} keys
 * @param {boolean} isStale
 */
export function keyTable(prefix, keys, isStale) {
  /** @type {Row[]} */
  const rows = keys.map(({ key, version }) => ({
    key, version, edit: draft.get(key),
    isWritable: !isStale && (!version || (version.writable && version.keySize === key.length)),
  }));
  return table('Keys in this folder', [
    { title: 'Key', cell: (row) => nameCell(row, prefix) },
    { title: 'Value', cell: valueCell },
    {
      title: 'Last change',
      cell: ({ version }) => version && h('div', { class: 'hint' }, authorText(version), timeText(version)),
    },
    { title: 'Actions', kind: 'actions', cell: actionCell },
  ], rows, (row) => row.key);
}

/**
 * Asks for a key to add to the draft.
 * @param {string} prefix
 */
export function addKey(prefix) {
  const [name, editor] = [textInput({ required: true }), createEditor('')];
  return openDialog({
    title: 'Add a key',
    confirm: 'Add to changes',
    wide: true,
    content: [field('Name', name, prefix && ['In the folder ', nameText(prefix)]), editor.element],
    isDirty: () => name.value !== '' || editor.isDirty(),
    onConfirm() {
      const key = prefix + fromText(name.value);
      if (draft.has(key)) throw new Error('This key already has an unsaved change.');
      stage(key, { base: 0, original: null, value: editor.value() });
    },
  });
}

/** @param {Row} row @param {string} prefix */
const nameCell = ({ key, version, edit }, prefix) => h('div', { class: edit ? 'row is-staged' : 'row' },
  h('a', { class: 'key-link', ...version && linkAttributes('key', version) }, nameText(key.slice(prefix.length))),
  version?.lease && badge('Leased', 'neutral', { icon: 'clock' }),
  edit && (edit.base !== (version?.modRevision ?? 0) ? badge('Conflict', 'warn')
    : edit.value === null ? badge('Delete', 'danger') : version ? badge('Edited', 'info') : badge('New', 'ok')));

/** @param {Row} row */
function valueCell(row) {
  const { key, version, edit, isWritable } = row;
  const value = edit?.value ?? version?.value ?? '';
  const valueSize = edit?.value?.length ?? version?.valueSize ?? 0;
  const isInline = isWritable && edit?.value !== null && value.length === valueSize && valueSize <= inlineBytesMax
    && !segments(value).some((part) => part.escaped);
  return masked('table', key, [value], () => (isInline
    ? inlineEditor(row, value)
    : unmaskedPreview({ value: value.slice(0, inlineBytesMax), valueSize })));
}

/** @param {Row} row @param {string} value */
function inlineEditor({ key, version, edit }, value) {
  const text = toText(value) ?? '';
  const error = edit && (isJson(edit.original ?? '') || startsLikeJson(text)) ? jsonError(text) : null;

  /** @param {string} typed */
  function set(typed) {
    reveal('table', key);
    stage(key, { base: version?.modRevision ?? 0, original: value, value: fromText(typed) });
  }

  /** @param {ClipboardEvent & {currentTarget: HTMLInputElement}} event */
  function onpaste(event) {
    // An input would turn the line breaks into spaces.
    const [pasted, input] = [event.clipboardData?.getData('text') ?? '', event.currentTarget];
    if (!/[\r\n]./.test(pasted)) return;
    event.preventDefault();
    set(text.slice(0, input.selectionStart ?? 0) + pasted + text.slice(input.selectionEnd ?? 0));
  }

  return h('div', {}, textInput({
    value: text, placeholder: 'empty', 'aria-label': describe(key), 'aria-invalid': error !== null,
    oninput: ({ currentTarget }) => set(currentTarget.value), onkeydown: moveFocus, onpaste,
  }), h('div', { 'aria-live': 'polite' }, error && jsonStatus(error)));
}

/** @param {KeyboardEvent & {currentTarget: HTMLInputElement}} event */
function moveFocus(event) {
  const step = { ArrowUp: -1, ArrowDown: 1, Enter: 1 }[event.key];
  if (!step || event.isComposing || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  const inputs = [...event.currentTarget.closest('table')?.querySelectorAll('input') ?? []];
  const next = inputs[inputs.indexOf(event.currentTarget) + step];
  next?.focus();
  next?.select();
}

/** @param {Row} row */
function actionCell(row) {
  const { key, version, edit, isWritable } = row;

  /** @param {string} verb @param {import('../../../lib/icons.js').IconName} icon @param {() => unknown} onclick */
  const action = (verb, icon, onclick) =>
    button(`${verb} ${describe(key)}`, { icon, iconOnly: true, kind: 'ghost', small: true, onclick });
  return isWritable && h('div', { class: 'row' },
    action('Edit', 'edit', () => editInDialog(row).catch((error) => toast(messageOf(error), 'danger'))),
    edit ? action('Discard the change to', 'undo', () => unstage([key]))
      : action('Delete', 'trash', () => stage(key, { base: version?.modRevision ?? 0, original: null, value: null })));
}

/** @param {Row} row */
async function editInDialog({ key, version, edit }) {
  const original = edit?.value ?? await readValue(key, version);
  if (document.querySelector('dialog[open]')) return;
  const editor = createEditor(original, key);
  await openDialog({
    title: `Edit ${describe(key)}`,
    confirm: 'Add to changes',
    wide: true,
    content: editor.element,
    isDirty: editor.isDirty,
    onConfirm: () => stage(key, { base: version?.modRevision ?? 0, original, value: editor.value() }),
  });
}
