import { ApiError } from './api.js';
import { h } from './dom.js';
import { messageOf } from './format.js';
import { icon } from './icons.js';
import { toast } from './toast.js';

/** @typedef {import('./dom.js').Child} Child */
/** @typedef {import('./icons.js').IconName} IconName */
/** @typedef {'neutral' | 'info' | 'ok' | 'warn' | 'danger'} Tone */

/** @type {Record<Tone, IconName>} */
export const toneIcons = { neutral: 'info', info: 'info', ok: 'checkCircle', warn: 'alert', danger: 'error' };

/**
 * @param {string} title
 * @param {Child} description
 * @param {...Child} actions
 */
export function pageHeader(title, description, ...actions) {
  return h('div', { class: 'page-header' },
    h('div', {}, h('h1', {}, title), description && h('p', { class: 'muted' }, description)),
    h('div', { class: 'row' }, actions));
}

/**
 * @param {{title?: Child, actions?: Child, flush?: boolean, class?: string}} options `flush` removes the padding,
 *   for a table.
 * @param {...Child} content
 */
export function card({ title, actions, flush, class: extra = '' }, ...content) {
  return h('section', { class: `card ${extra}` },
    title && h('div', { class: 'card-header' }, h('h2', {}, title), actions && h('div', { class: 'row' }, actions)),
    h('div', { class: flush ? 'card-flush' : 'card-body' }, content));
}

/**
 * @template T
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: T) => Child} cell
 * @property {'number' | 'actions'} [kind] Both are aligned to the right, and actions have no visible title.
 */

/**
 * A table. At phone width, each row becomes a block of labeled values.
 * @template T
 * @param {string} label Names it for screen readers.
 * @param {Column<T>[]} columns
 * @param {T[]} rows
 * @param {(row: T) => string} [keyOf] Identifies a row for `patch`.
 */
export function table(label, columns, rows, keyOf) {
  return h('div', { class: 'table-scroll', role: 'group', 'aria-label': label, tabindex: 0 },
    h('table', { class: 'table', 'aria-label': label },
      h('thead', {}, h('tr', {}, columns.map(({ title, kind }) => h('th', { scope: 'col', class: kind },
        kind === 'actions' ? h('span', { class: 'visually-hidden' }, title) : title)))),
      h('tbody', {}, rows.map((row) => h('tr', { 'data-key': keyOf?.(row) },
        columns.map(({ title, kind, cell }) => h('td', { class: kind, 'data-label': title }, cell(row))))))));
}

/**
 * @param {Child} text
 * @param {Tone} [tone]
 * @param {{dot?: boolean, icon?: IconName, title?: string | null}} [options]
 */
export function badge(text, tone = 'neutral', options = {}) {
  return h('span', { class: `badge tone-${tone}`, title: options.title },
    options.dot && h('span', { class: 'dot' }), options.icon && icon(options.icon), text);
}

/**
 * @param {string} label
 * @param {{kind?: 'primary' | 'danger' | 'ghost', icon?: IconName, iconOnly?: boolean, small?: boolean}
 *   & import('./dom.js').Attributes} [options] Other options become attributes.
 */
export function button(label, { kind, icon: name, iconOnly, small, ...attributes } = {}) {
  const classes = ['button', kind && `button-${kind}`, small && 'button-small', iconOnly && 'button-icon'];
  const names = iconOnly ? { 'aria-label': label, title: label } : {};
  return h('button', { type: 'button', class: classes.filter(Boolean).join(' '), ...names, ...attributes },
    name && icon(name), !iconOnly && label);
}

/**
 * A button that keeps the focus while it is unavailable, as these often are for a moment.
 * @param {string} label
 * @param {(() => unknown) | false | undefined} action
 * @param {Parameters<typeof button>[1]} options
 */
export function actionButton(label, action, options) {
  return button(label, { ...options, 'aria-disabled': !action, onclick: action });
}

/** @param {import('./dom.js').Attributes} [attributes] Those of an input for text that is not prose. */
export const textInput = (attributes) =>
  h('input', { class: 'mono', spellcheck: 'false', autocapitalize: 'none', autocomplete: 'off', ...attributes });

let fieldCount = 0;

/**
 * Labels an input. A checkbox comes before its label.
 * @param {string} label
 * @param {HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement} input
 * @param {Child} [hint]
 */
export function field(label, input, hint) {
  input.id ||= `field-${++fieldCount}`;
  if (hint) input.setAttribute('aria-describedby', `${input.id}-hint`);
  return h('div', { class: input.type === 'checkbox' ? 'field field-check' : 'field' },
    h('label', { for: input.id }, label), input, hint && h('p', { id: `${input.id}-hint`, class: 'hint' }, hint));
}

/**
 * Buttons of which one is pressed, such as tabs or formats.
 * @template {string} T
 * @param {string} label
 * @param {readonly T[]} choices
 * @param {T} selected
 * @param {(choice: T) => void} onSelect
 */
export function segmented(label, choices, selected, onSelect) {
  return h('div', { class: 'segmented', role: 'group', 'aria-label': label }, choices.map((choice) =>
    h('button', { type: 'button', 'aria-pressed': String(choice === selected), onclick: () => onSelect(choice) },
      choice)));
}

/**
 * @param {Tone} tone
 * @param {Child} title
 * @param {...Child} content
 */
export function notice(tone, title, ...content) {
  return h('div', { class: `notice tone-${tone}` }, icon(toneIcons[tone]),
    h('div', { class: 'notice-body' }, h('p', { class: 'notice-title' }, title), content));
}

/** @param {unknown} message An error or a message of the node, which puts commands between backticks. */
export function sentence(message) {
  return messageOf(message).split(/`([^`]+)`/).map((part, at) => (at % 2 === 1 ? h('code', {}, part) : part));
}

/**
 * @param {unknown} error
 * @param {string} [title]
 */
export function errorNotice(error, title) {
  const isUnknown = error instanceof ApiError && error.outcome === 'unknown';
  return notice('danger', title ?? sentence(error), title && h('p', {}, sentence(error)),
    isUnknown && h('p', {}, 'The change may have been applied. Check before you repeat it.'));
}

/**
 * @param {IconName} name
 * @param {string} title
 * @param {Child} text
 * @param {...Child} actions
 */
export function emptyState(name, title, text, ...actions) {
  return h('div', { class: 'empty' }, h('div', { class: 'empty-icon' }, icon(name)),
    h('p', { class: 'empty-title' }, title), h('p', { class: 'muted' }, text), actions);
}

/**
 * One figure, for an element with the class `stats`.
 * @param {string} label
 * @param {Child} value
 * @param {Child} [detail]
 */
export function stat(label, value, detail) {
  return h('div', { class: 'card stat' }, h('div', { class: 'stat-label' }, label),
    h('div', { class: 'stat-value truncate' }, value), detail && h('div', { class: 'hint truncate' }, detail));
}

/** @param {string} text A shell command. Quote names in it with `shellQuote`. */
export function command(text) {
  return h('div', { class: 'command' }, h('code', {}, text), copyButton(text, 'Copy the command'));
}

/**
 * A button that copies text. Browsers have no clipboard API on plain HTTP, except on loopback, so there it is omitted.
 * @param {string} text
 * @param {string} label
 */
export function copyButton(text, label) {
  const onclick = () => navigator.clipboard.writeText(text)
    .then(() => toast('Copied to the clipboard.'), (error) => toast(messageOf(error), 'danger'));
  return isSecureContext && button(label, { icon: 'copy', iconOnly: true, kind: 'ghost', small: true, onclick });
}
