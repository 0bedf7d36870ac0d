// The Keys view: the tree or the search results, and beside them the selected key or the changes under a folder.
import { onCluster } from '../../lib/cluster.js';
import { button, pageHeader } from '../../lib/components.js';
import { h, loadStyles, patch } from '../../lib/dom.js';
import { formatNumber } from '../../lib/format.js';
import { hrefOf } from '../../lib/route.js';
import { toText } from './bytes.js';
import { breadcrumbs, createDetail } from './detail.js';
import { createKey } from './dialogs.js';
import { createFeed } from './feed.js';
import { throttled } from './live.js';
import { bytesOfLink, countText, facts, linkTo, staleNotice } from './parts.js';
import { createSearch } from './search.js';
import { createTree, foldersOf } from './tree.js';

await loadStyles(import.meta.resolve('./keys.css'));

/** @param {import('../../views.js').ViewContext} context */
export function mount({ root, params, signal, onParams }) {
  /** @type {import('./tree.js').Selection} While a key is selected, the prefix is that of the last selected folder. */
  let selection = { key: null, prefix: '' };

  /** @type {ReturnType<typeof createDetail> | null} */
  let detail = null;
  let shown = new AbortController();

  const reload = () => Promise.all([tree.reload(), detail?.reload()]);
  const requestReload = throttled(reload, signal);
  const requestPoll = throttled(async () => detail?.reload(), signal);
  const tree = createTree(render, signal);
  const search = createSearch((isActive) => (tree.element.hidden = isActive), signal);
  const feed = createFeed(requestReload, signal);
  const create = button('New key', { kind: 'primary', icon: 'plus', onclick: onCreate });
  const [warning, keySlot] = [h('div'), h('div')];
  const folder = h('section', { class: 'card key-card', 'aria-label': 'Folder' });
  const panes = h('div', { class: 'key-panes' },
    h('div', { class: 'card key-browser' }, search.form, tree.element, search.results),
    h('div', { class: 'stack' }, keySlot, folder, feed.element));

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
    const [all, page] = [tree.pageOf('')?.data, tree.pageOf(selection.prefix)?.data];
    const prefix = toText(selection.prefix);
    create.disabled = all?.stale === true;
    warning.hidden = !all?.stale;
    patch(warning, staleNotice(all));
    patch(folder,
      h('div', { class: 'card-header' }, breadcrumbs(selection.prefix),
        prefix !== null && h('a', { class: 'button button-small', href: hrefOf('changes', { prefix }) }, 'Timeline')),
      page && facts({ Keys: countText(page), 'Store revision': formatNumber(page.revision) }));
  }

  /** @param {URLSearchParams} query */
  function select(query) {
    const key = bytesOfLink('key', query);
    selection = { key, prefix: key === null ? bytesOfLink('prefix', query) ?? '' : selection.prefix };
    shown.abort();
    shown = new AbortController();
    detail = key === null ? null : createDetail(key, onWritten, AbortSignal.any([signal, shown.signal]));
    keySlot.replaceChildren(...detail ? [detail.element] : []);
    panes.classList.toggle('has-key', key !== null);
    folder.hidden = key !== null;
    feed.show(key === null ? selection.prefix : null);
    search.select(selection);
    tree.select(selection);
    render();
  }

  root.append(pageHeader('Keys', 'Browse, edit and watch the store.', create), warning, panes);
  onParams(select);
  select(params);
  onCluster(({ leader }) => {
    const page = tree.pageOf('');
    if (page?.error || page?.data?.stale === (leader !== null)) requestReload();
    else if (detail?.needsPolling()) requestPoll();
  }, signal);
}
