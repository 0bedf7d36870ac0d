// The Changes view: a timeline of revisions, each with its time, author, diff and Undo.
import { currentCluster, onCluster } from '../../../lib/cluster.js';
import { badge, button, card, emptyState, field, pageHeader } from '../../../lib/components.js';
import { closeDialogs } from '../../../lib/dialog.js';
import { h, loadStyles, patch } from '../../../lib/dom.js';
import { formatDateTime, formatNumber, plural } from '../../../lib/format.js';
import { icon } from '../../../lib/icons.js';
import { hrefOf } from '../../../lib/route.js';
import { toast } from '../../../lib/toast.js';
import { fromText, toBase64Url } from '../keys/bytes.js';
import { changeBadge } from '../keys/feed.js';
import { Resource, throttled } from '../keys/live.js';
import { authorText, keyLink, nameText, pager, placeholder, staleNotice, timeText } from '../keys/parts.js';
import { read } from '../keys/store.js';
import { diffList, nameOf } from './diffs.js';
import { readRevision, readRevisions } from './requests.js';
import { confirmRevert } from './undo.js';

await loadStyles(import.meta.resolve('./changes.css'));

/** @typedef {import('./requests.js').Change} Change */
/** @typedef {import('./requests.js').ChangePage} ChangePage */

const filters = [
  { name: 'prefix', label: 'Prefix', example: 'All keys' },
  { name: 'author', label: 'Author', example: 'User or address' },
  { name: 'since', label: 'Since', example: '2h, time or rev' },
  { name: 'until', label: 'Until', example: 'Now' },
];

/** @param {import('../../views.js').ViewContext} context */
export function mount({ root, params, signal, onParams }) {
  const inputs = filters.map(({ name, example }) => h('input', {
    name, placeholder: example, spellcheck: 'false', autocapitalize: 'none', autocomplete: 'off',
  }));
  const typed = () => Object.fromEntries(inputs.filter(({ value }) => value).map(({ name, value }) => [name, value]));
  const slot = h('div');
  let shown = new AbortController();

  /** @param {Event} event */
  function onsubmit(event) {
    event.preventDefault();
    const href = hrefOf('changes', typed());
    if (location.hash === href) select(new URLSearchParams(typed()));
    else location.hash = href;
  }

  /** @param {URLSearchParams} query */
  function select(query) {
    inputs.forEach((input) => (input.value = query.get(input.name) ?? ''));
    shown.abort();
    shown = new AbortController();
    closeDialogs();
    slot.replaceChildren(createTimeline(typed(), AbortSignal.any([signal, shown.signal])));
  }

  root.append(pageHeader('Changes', 'See who changed which keys, and undo a change.'),
    card({}, h('form', { class: 'change-filters', role: 'search', 'aria-label': 'Filters', onsubmit },
      inputs.map((input, at) => field(filters[at].label, input)),
      h('div', { class: 'row' }, button('Filter', { kind: 'primary', type: 'submit' }),
        button('Clear', { type: 'submit', onclick: () => inputs.forEach((input) => (input.value = '')) })))),
    slot);
  onParams(select);
  select(params);
}

/** @param {import('./requests.js').KeyDiff} change */
const badgeOf = ({ after }) => changeBadge({ deleted: !after, version: after?.version ?? 0 });

/**
 * @param {import('./requests.js').Filter} filter
 * @param {AbortSignal} signal
 */
function createTimeline(filter, signal) {
  const element = h('div', { class: 'stack' });
  const { prefix } = filter;

  /** @type {string[]} */
  const cursors = [];
  const revisions = new Resource((own) => readRevisions(filter, cursors.at(-1), own), render, signal);

  /** @type {ChangePage | null} What is shown. It stands still while a revision is open. */
  let page = null;

  /** @type {{revision: number, cursors: string[], changes: Resource<ChangePage>} | null} */
  let opened = null;
  let [isReverting, hasLeader, mayWrite] = [false, currentCluster()?.leader !== null, true];

  /** @param {number} revision */
  function toggle(revision) {
    /** @type {string[]} */
    const pages = [];
    const changes = new Resource((own) => readRevision(revision, prefix, pages.at(-1), own), render, signal);
    opened = opened?.revision === revision ? null : { revision, cursors: pages, changes };
    opened?.changes.load();
    render();
  }

  function turnPage() {
    opened = null;
    return revisions.load();
  }

  /** @param {string} label @param {import('./requests.js').Target} target */
  const revertButton = (label, target) => button(label, {
    icon: target.revision ? 'undo' : 'history',
    small: true,
    disabled: !hasLeader || !mayWrite,
    async onclick({ currentTarget }) {
      if (isReverting) return;
      isReverting = true;
      currentTarget.setAttribute('aria-busy', 'true');
      const written = await confirmRevert(target, signal);
      currentTarget.removeAttribute('aria-busy');
      isReverting = false;
      if (!written) return;
      toast(`Reverted ${plural(written.keys.length, 'key')} in revision ${formatNumber(written.revision)}.`);
      cursors.length = 0;
      await turnPage();
      element.querySelector('ol')?.querySelector('button')?.focus();
    },
  });

  /** @param {NonNullable<typeof opened>} open */
  function details({ revision, cursors: pages, changes }) {
    const { data, error } = changes;
    if (!data) return placeholder(error);
    return h('div', { class: 'stack history-details' },
      h('div', { class: 'toolbar' },
        revertButton('Undo', { prefix, revision }),
        prefix && revertButton('Revert prefix to before this', { prefix, to: revision - 1 }),
        h('div', {}, pager('the changed keys', pages, data.cursor, () => changes.load()))),
      data.changes.length === 0 && pages.length === 0 && h('p', { class: 'muted' }, 'This revision was compacted.'),
      diffList(data.changes,
        (change) => h('div', { class: 'change-summary' }, badgeOf(change), keyLink(nameOf(change.key))),
        ({ before, after }) => !before && after?.version !== 1));
  }

  /** @param {Change} change */
  function row(change) {
    const { revision, key, omitted } = change;
    const open = opened?.revision === revision && opened;
    return h('li', { 'data-key': revision },
      h('button', { class: 'history-row', 'aria-expanded': String(Boolean(open)), onclick: () => toggle(revision) },
        icon('chevronRight'), timeText(change), authorText(change),
        h('span', { class: 'change-summary' }, badgeOf(change), nameText(nameOf(key).key, 'truncate'),
          omitted > 0 && h('strong', {}, `+${formatNumber(omitted)} more`)),
        h('span', { class: 'hint change-revision' }, `rev ${formatNumber(revision)}`)),
      open && details(open));
  }

  /** @param {ChangePage} empty */
  function nothing({ cursor }) {
    if (cursor !== null) return emptyState('search', 'No matches so far', 'Choose Next to search older changes.');
    if (cursors.length > 0) return emptyState('history', 'No older changes', 'Choose Previous to go back.');
    return Object.keys(filter).length > 0
      ? emptyState('search', 'No matching changes', 'No change to a key that you may read matches these filters.')
      : emptyState('history', 'No changes', 'Changes to the keys that you may read appear here.');
  }

  function render() {
    if (!opened) page = revisions.data;
    patch(element, h('div', {}, staleNotice(page && { ...page, stale: opened ? !hasLeader : page.stale })), card({
      title: ['Timeline ', opened && badge('Paused', 'warn', { title: 'Close the revision to see new changes.' })],
      actions: pager('the timeline', cursors, page?.cursor ?? null, turnPage),
      flush: true,
    }, !page ? placeholder(revisions.error) : [
      page.oldestTime && h('p', { class: 'history-reach hint' },
        `These keys can be restored back to ${formatDateTime(Date.parse(page.oldestTime))} `,
        `(revision ${formatNumber(page.oldestRevision)}). A retention policy keeps later changes for longer.`),
      page.changes.length === 0
        ? nothing(page)
        : h('ol', { class: 'history changes', 'aria-label': 'Timeline' }, page.changes.map(row)),
      page.cursor === null && page.oldestRevision > 1 && h('p', { class: 'history-end hint' },
        `History before revision ${formatNumber(page.oldestRevision)} has been compacted or purged `,
        'for some or all of these keys.')]));
  }

  const requestLoad = throttled(() => revisions.load(), signal);
  render();
  requestLoad();
  read('keys', { prefix: toBase64Url(fromText(prefix ?? '')), flat: true, limit: 1 }, signal).then((keys) => {
    mayWrite = ['some', 'all'].includes(keys.writeAccess);
    if (!mayWrite) render();
  }, () => {});
  onCluster(({ self, leader }) => {
    if (hasLeader !== (leader !== null)) {
      hasLeader = !hasLeader;
      render();
    }

    const { data, error } = revisions;
    const isOutdated = data && (data.stale === hasLeader || (cursors.length === 0 && data.revision < self.revision));
    if (!opened && (error || isOutdated)) requestLoad();
  }, signal);
  return element;
}
