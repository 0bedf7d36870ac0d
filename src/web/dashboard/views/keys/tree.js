// The tree of folders and keys. Each open folder holds one page, which the server reads by seeking past subfolders.
import { badge, button, emptyState } from '../../../lib/components.js';
import { h, patch } from '../../../lib/dom.js';
import { formatBytes } from '../../../lib/format.js';
import { icon } from '../../../lib/icons.js';
import { describe, toBase64Url } from './bytes.js';
import { Resource } from './live.js';
import { countText, linkAttributes, nameText, pager, placeholder } from './parts.js';
import { read } from './store.js';

/** @typedef {import('./store.js').KeyPage} KeyPage */
/** @typedef {{key: string | null, prefix: string}} Selection */

// Each open folder is a request on every reload. Opening one more closes the oldest that is not on the way to it.
const openMax = 24;

/**
 * The prefixes of a key that end with a slash, shortest first.
 * @param {string} key
 */
export const foldersOf = (key) => [...key.matchAll(/\//g)].map(({ index }) => key.slice(0, index + 1));

/**
 * A row for a key.
 * @param {import('./store.js').Version} version
 * @param {import('../../../lib/dom.js').Child} name
 * @param {string | null} selected
 */
export const keyRow = (version, name, selected) => h('li', { 'data-key': `key ${version.key}` },
  h('div', { class: 'tree-row' },
    h('a', { ...linkAttributes('key', version), 'aria-current': version.key === selected },
      icon(version.deleted ? 'trash' : 'file'), name,
      version.lease && h('span', { role: 'img', 'aria-label': 'has a lease', title: 'Has a lease' }, icon('clock')),
      h('span', { class: 'tree-detail' },
        version.deleted ? badge('Deleted', 'danger') : formatBytes(version.valueSize)))));

/**
 * @param {() => void} onChange
 * @param {AbortSignal} signal
 */
export function createTree(onChange, signal) {
  const element = h('nav', { class: 'tree', 'aria-label': 'Key tree' });

  /** @type {Map<string, {cursors: string[], page: Resource<KeyPage>}>} */
  const open = new Map();

  /** @type {Selection} */
  let selection = { key: null, prefix: '' };

  /** @param {string} prefix */
  function expand(prefix) {
    const known = open.get(prefix);
    if (known) return known;
    const oldest = [...open.keys()].find((other) => !prefix.startsWith(other));
    if (open.size >= openMax && oldest) collapse(oldest);

    /** @type {string[]} */
    const cursors = [];
    const fetch = (/** @type {AbortSignal} */ own) =>
      read('keys', { prefix: toBase64Url(prefix), cursor: cursors.at(-1) }, own);
    const folder = { cursors, page: /** @type {Resource<KeyPage>} */ (new Resource(fetch, render, signal)) };
    open.set(prefix, folder);
    return folder;
  }

  /** @param {string} prefix */
  function collapse(prefix) {
    [...open.keys()].filter((other) => other.startsWith(prefix)).forEach((other) => open.delete(other));
  }

  /** @param {string} prefix */
  function toggle(prefix) {
    if (open.has(prefix)) collapse(prefix);
    else expand(prefix).page.load();
    render();
  }

  /**
   * Opens a folder at a page that has one of its entries.
   * @param {string} prefix
   * @param {string | undefined} entry
   */
  async function reveal(prefix, entry) {
    const { cursors, page } = expand(prefix);
    const has = () => [...page.data?.folders ?? [], ...page.data?.keys ?? []].some(({ key }) => key === entry);
    if (page.data && (entry === undefined || has())) return;
    cursors.length = 0;
    await page.load();
    if (entry !== undefined && page.data?.cursor && !has() && cursors.length === 0) {
      cursors.push(toBase64Url(entry));
      await page.load();
    }
  }

  /**
   * @param {import('./store.js').Name & import('./store.js').Count} folder
   * @param {number} skipped The length of the parent's prefix.
   */
  function folderRow(folder, skipped) {
    const { key: prefix } = folder;
    const [isOpen, isSelected] = [open.has(prefix), selection.key === null && selection.prefix === prefix];
    return h('li', { 'data-key': `folder ${prefix}` },
      h('div', { class: 'tree-row' },
        prefix.length === folder.keySize && button(`Contents of ${describe(prefix)}`, {
          icon: 'chevronRight', iconOnly: true, kind: 'ghost', small: true, 'aria-expanded': String(isOpen),
          onclick: () => toggle(prefix),
        }),
        h('a', {
          ...linkAttributes('prefix', folder), 'aria-current': isSelected, onclick: () => isSelected && toggle(prefix),
        }, icon('folder'), nameText(prefix.slice(skipped), 'truncate'),
        h('span', { class: 'tree-count' }, countText(folder), h('span', { class: 'visually-hidden' }, ' keys')))),
      isOpen && contents(prefix));
  }

  /**
   * @param {string} prefix
   * @returns {HTMLElement}
   */
  function contents(prefix) {
    const { cursors, page } = expand(prefix);
    if (!page.data) return placeholder(page.error);
    const { folders, keys, cursor } = page.data;
    const buttons = pager(describe(prefix) || 'all keys', cursors, cursor, () => page.load());
    return h('ul', {},
      folders.map((folder) => folderRow(folder, prefix.length)),
      keys.map((one) => keyRow(one, nameText(one.key.slice(prefix.length), 'truncate'), selection.key)),
      buttons && h('li', { class: 'tree-pager', 'data-key': 'pager' }, buttons));
  }

  function render() {
    const root = expand('');
    patch(element, root.page.data?.count === 0 && root.page.data.exact
      ? emptyState('key', 'No keys', 'Keys that you may read appear here, in folders by their slashes.')
      : contents(''));
    onChange();
  }

  return {
    element,

    /** @param {string} prefix */
    pageOf: (prefix) => open.get(prefix)?.page,

    reload: () => Promise.all([...open.values()].map(({ page }) => page.load())),

    /** @param {Selection} selected */
    async select(selected) {
      selection = selected;
      const path = ['', ...foldersOf(selected.key ?? selected.prefix)].slice(0, openMax);
      await Promise.all(path.map((prefix, at) => reveal(prefix, path[at + 1] ?? selected.key ?? undefined)));
      render();
      const row = element.querySelector('[aria-current]')?.getBoundingClientRect();
      const { top, bottom } = element.getBoundingClientRect();
      if (row && (row.top < top || row.bottom > bottom)) element.scrollTop += row.top - (top + bottom) / 2;
    },
  };
}
