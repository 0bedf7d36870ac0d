// The live changes under a prefix, from the page's event stream.
import { badge, button, card, emptyState } from '../../../lib/components.js';
import { h, patch } from '../../../lib/dom.js';
import { formatNumber } from '../../../lib/format.js';
import { addParams, onEvent, reconnect } from '../../../lib/stream.js';
import { toBase64Url } from './bytes.js';
import { keyLink, placeholder, preview } from './parts.js';
import { decode } from './store.js';

/** @typedef {import('./store.js').Version} Version */

const rowsMax = 100;

/**
 * The badge for what a version did to its key.
 * @param {Pick<Version, 'deleted' | 'version'>} version
 */
export const changeBadge = ({ deleted, version }) =>
  (deleted ? badge('Deleted', 'danger') : version === 1 ? badge('Created', 'ok') : badge('Updated', 'info'));

/**
 * @param {() => void} onRevision Called when the store has changed, also outside the prefix.
 * @param {AbortSignal} signal
 */
export function createFeed(onRevision, signal) {
  const element = h('div', { class: 'feed' });
  let prefix = '';
  let isPaused = false;
  let rowCount = 0;

  /** @type {{id: number, change: Version | null}[]} Newest first. Null stands for changes that were left out. */
  let rows = [];

  /** @type {typeof rows} */
  let shown = [];

  /** @type {number | undefined} */
  let after;

  /** @type {Error | null} */
  let error = null;

  addParams(() => ({ changes: toBase64Url(prefix), changes_after: after }), signal);
  onEvent('changes', (event) => {
    error = event.message ? new Error(event.message) : null;
    if (!error) {
      /** @type {(Version | null)[]} */
      const changes = decode(event).changes;
      if (!event.complete && after !== undefined && (changes.length > 0 || rows[0]?.change !== null)) {
        changes.unshift(null);
      }

      rows = [...changes.map((change) => ({ id: rowCount++, change })).reverse(), ...rows].slice(0, rowsMax);
      after = event.revision;
      onRevision();
    }

    render();
  }, signal);

  /** @param {typeof rows[0]} row */
  const rowOf = ({ id, change }) => (change
    ? h('li', { class: 'feed-row', 'data-key': id },
      changeBadge(change), keyLink(change), change.deleted ? h('span') : preview(change),
      h('span', { class: 'hint' }, `rev ${formatNumber(change.modRevision)}`))
    : h('li', { class: 'feed-gap hint', 'data-key': id },
      'Too many writes to show them all. Use ', h('code', {}, 'quorate watch'), ' to get every change.'));

  function render() {
    if (element.hidden) return;
    shown = isPaused ? shown : rows;
    const onclick = () => {
      isPaused = !isPaused;
      render();
    };
    patch(element, card({
      title: ['Live changes ', isPaused && badge('Paused', 'warn')],
      actions: button(isPaused ? 'Resume' : 'Pause', { icon: isPaused ? 'play' : 'pause', small: true, onclick }),
      flush: true,
    }, error || after === undefined ? placeholder(error)
      : shown.length === 0 ? emptyState('activity', 'No recent changes', 'Writes appear here as they happen.')
        : h('ol', { class: 'feed-rows', 'aria-label': 'Live changes', tabindex: 0 }, shown.map(rowOf))));
  }

  return {
    element,

    /** @param {string | null} wanted The prefix to show; null to hide the feed. */
    show(wanted) {
      element.hidden = wanted === null;
      if (wanted !== null && wanted !== prefix) {
        [prefix, after, rows, isPaused] = [wanted, undefined, [], false];
        reconnect();
      }

      render();
    },
  };
}
