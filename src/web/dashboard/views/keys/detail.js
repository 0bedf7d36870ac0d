// One key: its metadata, its value and its history.
import { badge, button, copyButton, emptyState } from '../../../lib/components.js';
import { h, patch } from '../../../lib/dom.js';
import { formatBytes, formatNumber } from '../../../lib/format.js';
import { hrefOf } from '../../../lib/route.js';
import { describe, toText } from './bytes.js';
import { deleteKey, editKey, restoreKey } from './dialogs.js';
import { createHistory } from './history.js';
import { Resource, everySecond } from './live.js';
import { countdown, facts, leaseLink, linkTo, nameText, placeholder } from './parts.js';
import { currentOf, readHistory, readValue } from './store.js';
import { foldersOf } from './tree.js';
import { createViewer } from './viewer.js';

/** @typedef {import('./store.js').Version} Version */
/** @typedef {{history: import('./store.js').History, version: Version | null, value: string}} Key */

/**
 * A key or a prefix, with links to the folders above it.
 * @param {string} name
 */
export function breadcrumbs(name) {
  const parents = foldersOf(name.slice(0, -1));
  return h('h2', { class: 'breadcrumbs' },
    name === '' ? 'All keys' : [
      h('a', { class: 'key-link breadcrumbs-root', href: linkTo('prefix', '') }, 'All keys'),
      parents.map((prefix, at) => h('a', { class: 'key-link', href: linkTo('prefix', prefix) },
        nameText(prefix.slice(parents[at - 1]?.length)))),
      nameText(name.slice(parents.at(-1)?.length))]);
}

/**
 * @param {string} key
 * @param {() => void} onWritten
 * @param {AbortSignal} signal
 */
export function createDetail(key, onWritten, signal) {
  const [header, summary] = [h('div', { class: 'card-header' }), h('div')];
  const viewer = createViewer(key);
  const history = createHistory(key, (old) => state.data && after(restoreKey(key, state.data, old)), signal);

  /** @type {Resource<Key>} */
  const state = new Resource(async (own) => {
    const versions = await readHistory(key, {}, own);
    const version = currentOf(versions);
    const known = state.data?.version?.modRevision === version?.modRevision ? state.data?.value : undefined;
    return { history: versions, version, value: known ?? await readValue(key, version, own) };
  }, render, signal);

  /** @param {Promise<boolean>} dialog */
  const after = async (dialog) => await dialog && onWritten();

  /** @param {Key} data */
  function actions({ history: { writable, stale }, version, value }) {
    if (!version) return null;
    const options = { small: true, disabled: stale };
    return !writable ? badge('Read-only', 'neutral', { icon: 'lock' }) : [
      button('Edit', { ...options, icon: 'edit', onclick: () => after(editKey(key, version, value)) }),
      button('Delete', { ...options, icon: 'trash', onclick: () => after(deleteKey(key, version)) })];
  }

  /** @param {Key} data */
  function summaryOf({ history: reading, version }) {
    if (version) {
      return facts({
        Revision: formatNumber(version.modRevision),
        Created: `rev ${formatNumber(version.createRevision)}`,
        Version: formatNumber(version.version),
        Size: formatBytes(version.valueSize),
        ...(version.lease && { Lease: leaseLink(version.lease), 'Expires in': countdown(reading, reading) }),
      });
    }

    const [deletion] = reading.versions;
    return deletion
      ? emptyState('trash', 'This key was deleted',
        `It was deleted at revision ${formatNumber(deletion.modRevision)}. Its history is below.`,
        h('a', { class: 'button button-small', href: hrefOf('changes', { until: deletion.modRevision }) },
          'Show in the timeline'))
      : emptyState('search', 'No such key', 'It does not exist, and it has no history that compaction has kept.');
  }

  function renderSummary() {
    patch(summary, state.data ? summaryOf(state.data) : placeholder(state.error));
  }

  function render() {
    const [{ data }, text] = [state, toText(key)];
    patch(header, breadcrumbs(key),
      h('div', { class: 'row' }, text !== null && copyButton(text, 'Copy the key'), data && actions(data)));
    renderSummary();
    viewer.element.hidden = !data?.version;
    slot.hidden = !data;
    if (data) {
      viewer.show(data.value, describe(key).split('/').at(-1) || 'value');
      history.show(data.history);
    }
  }

  const slot = h('div', {}, history.element);
  everySecond(() => state.data?.version?.lease && renderSummary(), signal);
  render();
  state.load();
  return {
    element: h('div', { class: 'stack' },
      h('section', { class: 'card key-card', 'aria-label': 'Key' }, header, summary, viewer.element), slot),
    reload: () => state.load(),

    /** Renewals of a lease do not change the store's revision, so they are noticed only by reloading. */
    needsPolling: () => Boolean(state.data?.version?.lease || state.error),
  };
}
