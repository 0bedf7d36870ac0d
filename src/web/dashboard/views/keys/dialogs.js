// The dialogs that change a key. Each write is a compare-and-set against the version that the user was looking at.
import { button, field, notice, textInput } from '../../../lib/components.js';
import { openDialog } from '../../../lib/dialog.js';
import { h, patch } from '../../../lib/dom.js';
import { formatNumber } from '../../../lib/format.js';
import { toast } from '../../../lib/toast.js';
import { describe, fromEscaped, fromText, segments, toEscaped } from './bytes.js';
import { createEditor } from './editor.js';
import { nameText } from './parts.js';
import { compareAndSet, currentOf, readHistory, readValue } from './store.js';
import { diffView } from './viewer.js';

/** @typedef {import('./store.js').Version} Version */

/** @param {Version | null} base */
const leaseHint = (base) => base?.lease && ' It keeps its lease.';

/**
 * Asks for a new key.
 * @param {string} prefix
 * @returns {Promise<string | null>} The key, if it was created.
 */
export async function createKey(prefix) {
  const hasEscapes = segments(prefix).some((part) => part.escaped);
  const name = textInput({ required: true, value: hasEscapes ? toEscaped(prefix) : describe(prefix) });
  const escapes = h('input', { type: 'checkbox', checked: hasEscapes });
  const ttl = h('input', { type: 'number', min: 1, max: 9_000_000_000, step: 1, placeholder: 'Never expires' });
  const editor = createEditor('');
  const key = () => (escapes.checked ? fromEscaped(name.value) : fromText(name.value));
  const done = change({
    title: 'New key',
    confirm: 'Create',
    content: [
      h('div', { class: 'new-key' },
        field('Key', name), field('TTL in seconds', ttl), field('Read \\xNN in the key as a byte', escapes)),
      editor.element],
    base: null,
    isDirty: () => editor.isDirty() || name.value !== name.defaultValue,
    write: () => ({ key: key(), value: editor.value(), ttl: Number(ttl.value) }),
  });
  name.setSelectionRange(name.value.length, name.value.length);
  return await done ? key() : null;
}

/** @param {string} key @param {Version} base @param {string} value */
export function editKey(key, base, value) {
  const editor = createEditor(value, key);
  return change({
    title: 'Edit key',
    confirm: 'Save',
    content: [
      h('p', {}, nameText(key), h('span', { class: 'muted' },
        ` is saved only if it is still at revision ${formatNumber(base.modRevision)}.`, leaseHint(base))),
      editor.element],
    base,
    isDirty: editor.isDirty,
    write: () => ({ key, value: editor.value() }),
  });
}

/** @param {string} key @param {Version} base */
export const deleteKey = (key, base) => change({
  title: 'Delete key',
  confirm: 'Delete',
  danger: true,
  content: [h('p', {}, nameText(key)),
    h('p', { class: 'muted' }, 'You can restore it from its history until that is compacted.')],
  base,
  write: () => ({ key, value: null }),
});

/**
 * @param {string} key
 * @param {{version: Version | null, value: string}} current
 * @param {{version: Version, value: string}} old
 */
export const restoreKey = (key, current, old) => change({
  title: `Restore revision ${formatNumber(old.version.modRevision)}`,
  confirm: 'Restore',
  content: [
    h('p', {}, nameText(key), h('span', { class: 'muted' }, ' gets this value as a new version.',
      leaseHint(current.version) || (old.version.lease && ' It will have no lease, so it will not expire.'))),
    diffView(key, current.value, old.value)],
  base: current.version,
  write: () => ({ key, value: old.value }),
});

/**
 * Opens a dialog that writes a key. After a conflict it stays open, shows the other version, and offers to replace it.
 * @param {Omit<import('../../../lib/dialog.js').DialogOptions, 'onConfirm'>
 *   & {base: Version | null, write: () => {key: string, value: string | null, ttl?: number}}} options
 */
function change({ base, write, content, ...options }) {
  const conflict = h('div', { role: 'alert' });

  /** @type {{key: string, version: Version | null} | null} What the user has chosen to replace, for one attempt. */
  let accepted = null;

  async function onConfirm() {
    const [{ key, value, ttl }, chosen] = [write(), accepted];
    accepted = null;
    if (await compareAndSet(key, value, chosen?.key === key ? chosen.version : base, ttl)) {
      toast(value === null ? 'The key was deleted.' : 'The key was saved.');
      return true;
    }

    const version = currentOf(await readHistory(key, { limit: 1 }));
    const theirs = await readValue(key, version);
    const revision = formatNumber(version?.modRevision ?? 0);

    /** @param {MouseEvent} event */
    const replace = ({ currentTarget }) => {
      accepted = { key, version };
      /** @type {HTMLButtonElement} */ (currentTarget).form?.requestSubmit();
    };
    const cause = !version ? 'was deleted' : base ? 'has changed' : 'already exists';
    const action = value === null ? 'Delete it anyway' : version ? `Overwrite revision ${revision}` : 'Create it again';
    patch(conflict, notice('warn', `Conflict: this key ${cause}`,
      h('p', {}, 'Nothing was written.',
        version && ` The key is now at revision ${revision}. Your change would make this difference:`),
      version && diffView(key, theirs, value ?? ''),
      (version || value !== null) && h('div', {}, button(action, { small: true, onclick: replace }))));
    conflict.scrollIntoView();
    return false;
  }

  return openDialog({ ...options, wide: !options.danger, content: [content, conflict], onConfirm });
}
