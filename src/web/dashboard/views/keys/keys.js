// The Keys view: the tree or the search results, and beside them the selected key or folder.
import { onCluster } from '../../../lib/cluster.js';
import { button, pageHeader } from '../../../lib/components.js';
import { h, loadStyles, patch } from '../../../lib/dom.js';
import { createDraftBar } from '../folder/draft-bar.js';
import { createFolder } from '../folder/folder.js';
import { createDetail } from './detail.js';
import { createKey } from './dialogs.js';
import { createFeed } from './feed.js';
import { throttled } from './live.js';
import { bytesOfLink, linkTo, staleNotice } from './parts.js';
import { createSearch } from './search.js';
import { createTree, foldersOf } from './tree.js';

await loadStyles(import.meta.resolve('./keys.css'));

/** @param {import('../../views.js').ViewContext} context */
export function mount({ root, params, signal, onParams }) {
  /** @type {import('./tree.js').Selection} While a key is selected, the prefix is that of the last selected folder. */
  let selection = { key: null, prefix: '' };

  /** @type {ReturnType<typeof createDetail | typeof createFolder> | null} */
  let detail = null;
  let shown = new AbortController();

  const reload = () => Promise.all([tree.reload(), detail?.reload()]);
  const requestReload = throttled(reload, signal);
  const requestPoll = throttled(async () => detail?.reload(), signal);
  const tree = createTree(render, signal);
  const search = createSearch((isActive) => (tree.element.hidden = isActive), signal);
  const feed = createFeed(requestReload, signal);
  const create = button('New key', { kind: 'primary', icon: 'plus', onclick: onCreate });
  const [warning, slot] = [h('div'), h('div', { class: 'key-selection', tabindex: -1 })];
  const bar = createDraftBar(onWritten, signal);
  const panes = h('div', { class: 'key-panes' },
    h('div', { class: 'card key-browser' }, search.form, tree.element, search.results),
    h('div', { class: 'stack' }, slot, bar.element, feed.element));

  function onWritten() {
    reload();
    search.refresh();
  }

  async function onCreate() {
    const key = await createKey(selection.key === null ? selection.prefix : foldersOf(selection.key).at(-1) ?? '');
    if (key === null) return;
    location.hash = linkTo('key', key);
    onWritten();
  }

  function render() {
    const all = tree.pageOf('')?.data;
    create.disabled = all?.stale === true || all?.writeAccess === 'none';
    warning.hidden = !all?.stale;
    patch(warning, staleNotice(all));
  }

  /** @param {URLSearchParams} query */
  function select(query) {
    const key = bytesOfLink('key', query);
    selection = { key, prefix: key === null ? bytesOfLink('prefix', query) ?? '' : selection.prefix };
    shown.abort();
    shown = new AbortController();
    const own = AbortSignal.any([signal, shown.signal]);
    detail = key === null ? createFolder(selection.prefix, bar, own) : createDetail(key, onWritten, own);
    slot.replaceChildren(detail.element);
    panes.classList.toggle('has-key', key !== null);
    feed.show(key === null ? selection.prefix : null);
    search.select(selection);
    tree.select(selection);
    render();
  }

  root.append(pageHeader('Keys', 'Browse, edit and watch the store.', create), warning, panes);
  onParams((query) => {
    select(query);

    // Otherwise every row of the tree would be a tab stop before the table.
    if (selection.key === null) slot.focus({ preventScroll: true });
  });
  select(params);
  onCluster(({ leader }) => {
    const page = tree.pageOf('');
    if (page?.error || page?.data?.stale === (leader !== null)) requestReload();
    else if (detail?.needsPolling()) requestPoll();
  }, signal);
}
