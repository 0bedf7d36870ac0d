import { button, errorNotice } from './components.js';
import { h } from './dom.js';
import { unsaved } from './unsaved.js';

let dialogCount = 0;

/** @type {WeakMap<Element, () => boolean>} */
const dirtyChecks = new WeakMap();

/**
 * @typedef {object} DialogOptions
 * @property {string} title
 * @property {import('./dom.js').Child} content
 * @property {string | Node} [confirm] The label of the submit button. Without one, the dialog can only be closed.
 * @property {string} [dismiss] The label of the button that closes it.
 * @property {() => boolean} [isDirty] Whether closing it would lose an edit, in which case it asks first.
 * @property {boolean} [danger] Whether the action destroys something.
 * @property {boolean} [wide]
 * @property {(closed: AbortSignal) => unknown} [onConfirm] The dialog stays open if it returns false, or if it throws,
 *   in which case the dialog shows the error.
 */

/**
 * Opens a modal dialog.
 * @param {DialogOptions} options
 * @returns {Promise<boolean>} Whether it was confirmed, once it has closed and `onConfirm` has finished.
 */
export function openDialog({ title, content, confirm, dismiss, danger, wide, isDirty = () => false, onConfirm }) {
  const titleId = `dialog-${++dialogCount}`;
  const problem = h('div', { role: 'alert' });
  const submit = button('', { kind: danger ? 'danger' : 'primary', type: 'submit' });
  submit.append(confirm ?? '');
  const cancel = button(dismiss ?? (confirm ? 'Cancel' : 'Close'), { onclick: requestClose });
  const dialog = h('dialog', { class: wide ? 'dialog dialog-wide' : 'dialog', 'aria-labelledby': titleId },
    h('form', { onsubmit },
      h('h2', { id: titleId }, title),
      h('div', { class: 'dialog-body stack' }, content, problem),
      h('div', { class: 'dialog-actions' }, cancel, confirm && submit)));
  const closed = new AbortController();
  let confirming = Promise.resolve(false);

  // A disabled button would lose the focus, so it is only marked.
  /** @param {Event} event */
  async function onsubmit(event) {
    event.preventDefault();
    if (submit.hasAttribute('aria-busy')) return;
    submit.setAttribute('aria-busy', 'true');
    problem.replaceChildren();
    try {
      confirming = Promise.resolve(onConfirm?.(closed.signal)).then((result) => result !== false);
      if (await confirming) dialog.close();
    } catch (error) {
      problem.replaceChildren(errorNotice(error));
      problem.scrollIntoView({ block: 'nearest' });
    } finally {
      submit.removeAttribute('aria-busy');
    }
  }

  /** @param {Event} event */
  async function requestClose(event) {
    event.preventDefault();
    if (!isDirty() || await confirmDiscard()) dialog.close();
  }

  function show() {
    dialog.open = false;
    document.body.append(dialog);
    dialog.showModal();
  }

  // Browsers do not let a page prevent a repeated cancel event, so the key is handled too.
  dialog.addEventListener('keydown', (event) => event.key === 'Escape' && !event.isComposing && requestClose(event));
  dialog.addEventListener('cancel', (event) => event.target === dialog && requestClose(event));

  const work = { isDirty, discard: () => dialog.close(), resume: () => dialog.open && show() };
  unsaved.add(work);
  dirtyChecks.set(dialog, isDirty);
  show();
  if (!dialog.querySelector('input:not([type=checkbox]), textarea, select, [autofocus]')) {
    cancel.focus({ preventScroll: true });
  }

  return new Promise((resolve) => dialog.addEventListener('close', () => {
    unsaved.delete(work);
    dialog.remove();
    closed.abort();
    resolve(confirming.catch(() => false));
  }));
}

export const confirmDiscard = () => openDialog({
  title: 'Discard unsaved changes?',
  content: h('p', {}, 'Your changes have not been written to the store.'),
  confirm: 'Discard',
  dismiss: 'Keep editing',
  danger: true,
});

/** Closes the dialogs that have no unsaved edits. */
export function closeDialogs() {
  document.querySelectorAll('dialog').forEach((dialog) => dirtyChecks.get(dialog)?.() || dialog.close());
}
