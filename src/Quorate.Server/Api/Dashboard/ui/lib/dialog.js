import { button, errorNotice } from './components.js';
import { h } from './dom.js';

let dialogCount = 0;

/**
 * @typedef {object} DialogOptions
 * @property {string} title
 * @property {import('./dom.js').Child} content
 * @property {string} [confirm] The label of the submit button. Without one, the dialog can only be closed.
 * @property {boolean} [danger] Whether the action destroys something.
 * @property {boolean} [wide]
 * @property {() => unknown} [onConfirm] The dialog stays open if it returns false, or if it throws, in which case the
 *   dialog shows the error.
 */

/**
 * Opens a modal dialog.
 * @param {DialogOptions} options
 * @returns {Promise<boolean>} Whether it was confirmed, once it has closed.
 */
export function openDialog({ title, content, confirm, danger, wide, onConfirm }) {
  const titleId = `dialog-${++dialogCount}`;
  const problem = h('div', { role: 'alert' });
  const submit = button(confirm ?? '', { kind: danger ? 'danger' : 'primary', type: 'submit' });
  const cancel = button(confirm ? 'Cancel' : 'Close', { onclick: () => dialog.close() });
  const dialog = h('dialog', { class: wide ? 'dialog dialog-wide' : 'dialog', 'aria-labelledby': titleId },
    h('form', { onsubmit },
      h('h2', { id: titleId }, title),
      h('div', { class: 'dialog-body stack' }, content, problem),
      h('div', { class: 'dialog-actions' }, cancel, confirm && submit)));

  // A disabled button would lose the focus, so it is only marked.
  /** @param {Event} event */
  async function onsubmit(event) {
    event.preventDefault();
    if (submit.hasAttribute('aria-busy')) return;
    submit.setAttribute('aria-busy', 'true');
    problem.replaceChildren();
    try {
      if (await onConfirm?.() !== false) dialog.close('confirmed');
    } catch (error) {
      problem.replaceChildren(errorNotice(error));
      problem.scrollIntoView({ block: 'nearest' });
    } finally {
      submit.removeAttribute('aria-busy');
    }
  }

  document.body.append(dialog);
  dialog.showModal();
  if (!dialog.querySelector('input:not([type=checkbox]), textarea, select')) cancel.focus();
  return new Promise((resolve) => dialog.addEventListener('close', () => {
    dialog.remove();
    resolve(dialog.returnValue === 'confirmed');
  }));
}

export function closeDialogs() {
  document.querySelectorAll('dialog').forEach((dialog) => dialog.close());
}
