// The versions of a key, each with its difference from the one before.
import { badge, button, card } from '../../../lib/components.js';
import { h, patch } from '../../../lib/dom.js';
import { formatNumber } from '../../../lib/format.js';
import { icon } from '../../../lib/icons.js';
import { changeBadge } from './feed.js';
import { Resource } from './live.js';
import { authorText, pager, placeholder, timeText, unmaskedPreview } from './parts.js';
import { dots, isSecret } from './secrets.js';
import { readHistory, readValue } from './store.js';
import { diffView } from './viewer.js';

/** @typedef {import('./store.js').Version} Version */
/** @typedef {import('./store.js').History} History */

/**
 * @param {string} key
 * @param {(old: {version: Version, value: string}) => void} restore
 * @param {AbortSignal} signal
 */
export function createHistory(key, restore, signal) {
  const element = h('div');

  /** @type {string[]} */
  const cursors = [];
  const older = new Resource((own) => readHistory(key, { before: Number(cursors.at(-1)) }, own), render, signal);

  /** @type {History} */
  let newest;

  /** @type {History} The first page as it is shown. New versions do not push an open one off it. */
  let first;

  /** @type {{revision: number, values: Resource<{value: string, before: string | null}>} | null} */
  let opened = null;

  /** @param {Version} version */
  function toggle(version) {
    const fetch = async (/** @type {AbortSignal} */ own) => {
      const [previous] = (await readHistory(key, { before: version.modRevision, limit: 1 }, own)).versions;
      const [value, before] = await Promise.all([readValue(key, version, own), readValue(key, previous, own)]);
      return { value, before: previous || version.version === 1 ? before : null };
    };
    opened = opened?.revision === version.modRevision
      ? null
      : { revision: version.modRevision, values: new Resource(fetch, render, signal) };
    opened?.values.load();
    render();
  }

  function turnPage() {
    opened = null;
    if (cursors.length > 0) older.load();
    else render();
  }

  /** @param {Version} version */
  function details(version) {
    const values = opened?.values.data;
    if (!values) return placeholder(opened?.values.error);
    const canRestore = !version.deleted && version.modRevision !== newest.versions[0]?.modRevision && newest.writable;
    return h('div', { class: 'stack history-details' },
      values.before === null && h('p', { class: 'hint' }, 'The previous version was compacted.'),
      diffView(key, values.before ?? '', values.value),
      canRestore && h('div', {}, button('Restore this version', {
        icon: 'history', small: true, disabled: newest.stale, onclick: () => restore({ version, value: values.value }),
      })));
  }

  /** @param {History['versions'][0]} version */
  function row(version) {
    const isOpen = opened?.revision === version.modRevision;
    const isCurrent = !version.deleted && version.modRevision === newest.versions[0]?.modRevision;
    return h('li', { 'data-key': version.modRevision },
      h('button', { class: 'history-row', 'aria-expanded': String(isOpen), onclick: () => toggle(version) },
        icon('chevronRight'), h('span', { class: 'history-revision' }, `Revision ${formatNumber(version.modRevision)}`),
        changeBadge(version),
        version.deleted ? h('span') : isSecret(key, [version.value]) ? dots() : unmaskedPreview(version),
        isCurrent ? badge('Current') : h('span'),
        h('span', { class: 'history-stamp hint' }, timeText(version), authorText(version))),
      isOpen && details(version));
  }

  function render() {
    if (!opened || newest.versions.some((version) => version.modRevision === opened?.revision)) first = newest;
    const page = cursors.length > 0 ? older.data : first;
    const next = page?.more ? String(page.versions.at(-1)?.modRevision) : null;
    element.hidden = newest.versions.length === 0;
    patch(element, card({ title: 'History', actions: pager('the history', cursors, next, turnPage), flush: true },
      !page ? placeholder(older.error) : [
        h('ol', { class: 'history versions', 'aria-label': 'History' }, page.versions.map(row)),
        !page.more && h('p', { class: 'history-end hint' }, page.oldestRevision > 1
          ? `History before revision ${formatNumber(page.oldestRevision)} has been compacted or purged.`
          : 'This is the whole history of the key.')]));
  }

  return {
    element,

    /** @param {History} history The first page. */
    show(history) {
      const isSame = newest?.versions[0]?.modRevision === history.versions[0]?.modRevision
        && newest?.oldestRevision === history.oldestRevision && newest.stale === history.stale
        && newest.writable === history.writable;
      newest = history;
      if (!isSame) render();
    },
  };
}
