// A folder: its actions, and one page of the keys in it and its subfolders.
import { badge, button, emptyState, textInput } from '../../../lib/components.js';
import { h, loadStyles, patch } from '../../../lib/dom.js';
import { formatNumber } from '../../../lib/format.js';
import { hrefOf } from '../../../lib/route.js';
import { fromText, toBase64Url, toText } from '../keys/bytes.js';
import { breadcrumbs } from '../keys/detail.js';
import { Resource } from '../keys/live.js';
import { countText, pager, placeholder } from '../keys/parts.js';
import { read } from '../keys/store.js';
import { compareFolder, copyFolder, deleteFolder, renameFolder, restoreFolder } from './actions.js';
import { draft, onDraft } from './draft.js';
import { addKey, keyTable } from './rows.js';
import { exportFolder, importFolder } from './transfer.js';

await loadStyles(import.meta.resolve('./folder.css'));

/** @typedef {Omit<import('../keys/store.js').KeyPage, 'keys'> & {keys: import('./rows.js').Listed[]}} Page */
/** @typedef {NonNullable<Page['writeAccess']>} Access */

const keysPerPage = 25;
const accessLevels = ['none', 'elsewhere', 'some', 'all'];

/**
 * @param {string} prefix
 * @param {ReturnType<typeof import('./draft-bar.js').createDraftBar>} bar
 * @param {AbortSignal} signal
 */
export function createFolder(prefix, bar, signal) {
  const [header, actions] = [h('div', { class: 'card-header' }), h('div', { class: 'folder-actions' })];
  const [paging, body] = [h('div', { class: 'row' }), h('div')];
  const filter = textInput({ class: null, placeholder: 'Name starts with', 'aria-label': 'Name starts with', oninput });
  const add = button('Add row', { small: true, icon: 'plus', onclick: () => addKey(prefix) });
  const [text, start] = [toText(prefix), () => prefix + fromText(filter.value)];

  /** @type {string[]} */
  const cursors = [];

  /** @type {Access} That of the whole folder, which a filtered page does not report. */
  let access = 'all';

  /** @type {Resource<Page>} */
  const page = new Resource(async (own) => {
    const from = start();
    const found = await read(
      'keys', { prefix: toBase64Url(from), flat: true, limit: keysPerPage, cursor: cursors.at(-1) }, own);
    if (from === prefix) access = found.writeAccess;
    return found;
  }, render, signal);

  function oninput() {
    cursors.length = 0;
    page.load();
  }

  /**
   * @param {string} label
   * @param {import('../../../lib/icons.js').IconName} icon
   * @param {import('./actions.js').Action} run
   * @param {Access} [needed]
   */
  const action = (label, icon, run, needed = 'none') => button(label, {
    icon, small: true, kind: 'ghost', ...stateOf(needed), onclick: () => bar.run(() => run(prefix, signal)),
  });

  /** @param {Access} needed */
  function stateOf(needed) {
    const isDenied = accessLevels.indexOf(access) < accessLevels.indexOf(needed);
    return { disabled: isDenied || page.data?.stale === true, title: isDenied ? 'This needs write permission.' : '' };
  }

  /** @param {Page} data */
  function rows({ keys, stale }) {
    const added = [...draft].filter(([key, { base }]) =>
      base === 0 && key.startsWith(start()) && !keys.some((one) => one.key === key));
    const all = [...added.map(([key]) => ({ key })), ...keys.map((version) => ({ key: version.key, version }))];
    return all.length > 0 ? keyTable(prefix, all, stale)
      : filter.value ? emptyState('search', 'Nothing found', 'No name in this folder starts with that text.')
        : emptyState('folder', 'This folder is empty', 'Add a row, or import a JSON file.');
  }

  function render() {
    const { data, error } = page;

    // A prefix without a separator also matches its neighbors, as `app` does `app-billing/`.
    const isFolder = /[/:]$/.test(prefix);
    patch(header, breadcrumbs(prefix),
      ['none', 'elsewhere'].includes(access) && badge('Read-only', 'neutral', { icon: 'lock' }),
      text !== null && h('a', { class: 'button button-small', href: hrefOf('changes', { prefix: text }) }, 'Timeline'));
    Object.assign(add, stateOf('some'));
    patch(actions,
      isFolder && [action('Compare', 'promote', compareFolder), action('Restore', 'history', restoreFolder, 'all')],
      (isFolder || prefix === '') && action('Import', 'upload', importFolder, 'some'),
      action('Export', 'download', exportFolder),
      isFolder && [action('Copy', 'copy', copyFolder, 'elsewhere'), action('Rename', 'edit', renameFolder, 'all'),
        action('Delete folder', 'trash', deleteFolder, 'all')]);
    patch(paging,
      h('span', { class: 'hint' },
        data && `${countText(data)} ${data.count === 1 ? 'key' : 'keys'} at revision ${formatNumber(data.revision)}`),
      pager('the table', cursors, data?.cursor ?? null, () => page.load()));
    patch(body, data ? rows(data) : placeholder(error));
  }

  onDraft(render, signal);
  render();
  page.load();
  return {
    element: h('section', { class: 'card folder', 'aria-label': 'Folder' },
      header, actions, h('div', { class: 'toolbar folder-filter' }, filter, add, paging), body),
    reload: () => page.load(),
    needsPolling: () => Boolean(page.error),
  };
}
