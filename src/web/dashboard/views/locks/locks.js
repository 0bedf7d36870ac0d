// The Locks view: locks and elections, each with its holder and the waiters in the order in which they will get it.
import { onCluster } from '../../../lib/cluster.js';
import { clusterCommand } from '../../../lib/commands.js';
import { badge, card, emptyState, notice, pageHeader, table } from '../../../lib/components.js';
import { h, loadStyles, patch } from '../../../lib/dom.js';
import { formatNumber, plural } from '../../../lib/format.js';
import { icon } from '../../../lib/icons.js';
import { Resource, everySecond, throttled } from '../keys/live.js';
import { countdown, keyLink, leaseLink, nameText, pager, placeholder, preview, staleNotice } from '../keys/parts.js';
import { read } from '../keys/store.js';

await loadStyles(import.meta.resolve('./locks.css'));

/** @typedef {import('../keys/store.js').Version & import('../keys/store.js').LeaseTime} Contender */
/** @typedef {import('../keys/store.js').Count & {name: string, queue: Contender[]}} Lock */

/**
 * @typedef {import('../keys/store.js').Reading
 *   & {locks: Lock[], count: number, complete: boolean, cursor: string | null}} Page
 */

/** @param {import('../../views.js').ViewContext} context */
export function mount({ root, signal }) {
  /** @type {string[]} */
  const cursors = [];

  /** @type {Resource<Page>} */
  const locks = new Resource((own) => read('locks', { cursor: cursors.at(-1) }, own), render, signal);
  const load = () => locks.load();

  function render() {
    const page = locks.data;
    patch(root,
      pageHeader('Locks and elections', 'Who holds each one, and who is next.',
        page && pager('locks', cursors, page.cursor, load)),
      staleNotice(page),
      page?.complete === false && notice('warn', 'This list may be incomplete',
        h('p', {}, 'The store has too many keys with leases to examine them all.')),
      !page ? card({}, placeholder(locks.error))
        : page.count > 0 ? page.locks.map((lock) => h('div', { 'data-key': lock.name }, lockCard(lock, page)))
          : card({}, emptyState('lock', 'No locks or elections',
            'You see the ones whose keys you may read.',
            clusterCommand('lock jobs/nightly'))));
  }

  const requestLoad = throttled(load, signal);
  render();
  requestLoad();
  onCluster(requestLoad, signal);
  everySecond(render, signal);
}

/** @param {Lock} lock @param {Page} page */
function lockCard({ name, queue, count, exact }, page) {
  // Both have the same keys, but only candidates in an election have values.
  const isElection = queue.some((contender) => contender.valueSize > 0);
  const first = badge(isElection ? 'Leader' : 'Holder', 'ok', { icon: isElection ? 'crown' : 'lock' });

  /** @type {import('../../../lib/components.js').Column<Contender>[]} */
  const columns = [
    { title: 'Position', cell: (one) => (one === queue[0] ? first : badge(`Waiter ${queue.indexOf(one)}`)) },
    isElection ? { title: 'Value', cell: preview } : { title: 'Key', cell: keyLink },
    { title: 'Lease', cell: ({ lease }) => (lease ? leaseLink(lease) : h('span', { class: 'muted' }, 'none')) },
    { title: 'Expires in', cell: (one) => countdown(one, page) },
    { title: 'Since revision', kind: 'number', cell: (one) => formatNumber(one.createRevision) },
  ];
  return card({
    title: [icon(isElection ? 'crown' : 'lock'), nameText(name), badge(isElection ? 'Election' : 'Lock', 'info')],
    actions: exact && h('span', { class: 'muted' }, count > 1 ? plural(count - 1, 'waiter') : 'No waiters'),
    flush: true,
    class: 'lock',
  }, exact && table('Queue', columns, queue, (one) => one.key),
  (!exact || count > queue.length) && h('p', { class: 'lock-more hint' }, exact
    ? `and ${plural(count - queue.length, 'more waiter')}`
    : 'There are too many keys under this name to find the holder.'));
}
