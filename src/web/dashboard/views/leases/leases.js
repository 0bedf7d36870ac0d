// The Leases view: all leases, or one with its keys.
import { onCluster } from '../../../lib/cluster.js';
import { clusterCommand } from '../../../lib/commands.js';
import { button, card, emptyState, pageHeader, table } from '../../../lib/components.js';
import { openDialog } from '../../../lib/dialog.js';
import { h, loadStyles, patch } from '../../../lib/dom.js';
import { formatNumber, plural } from '../../../lib/format.js';
import { hrefOf } from '../../../lib/route.js';
import { toast } from '../../../lib/toast.js';
import { Resource, everySecond, throttled } from '../keys/live.js';
import { countdown, facts, keyLink, leaseLink, pager, placeholder, staleNotice } from '../keys/parts.js';
import { read, revokeLease } from '../keys/store.js';

await loadStyles(import.meta.resolve('./leases.css'));

/**
 * @typedef {import('../keys/store.js').LeaseTime
 *   & {id: string, count: number, keys: import('../keys/store.js').Name[], cursor: string | null}} Lease
 */

/** @typedef {import('../keys/store.js').Reading & {leases: Lease[], count: number, cursor: string | null}} Page */

/** @param {import('../../views.js').ViewContext} context */
export function mount({ root, params, signal }) {
  const id = params.get('id');

  /** @type {string[]} */
  const cursors = [];

  /** @type {Resource<Page>} */
  const leases = new Resource((own) => read('leases', { id, cursor: cursors.at(-1) }, own), render, signal);
  const load = () => leases.load();

  /** @param {Lease} lease @param {Page} page */
  const revokeButton = (lease, page) => button('Revoke', {
    small: true,
    disabled: page.stale,
    'aria-label': `Revoke lease ${lease.id}`,
    onclick: async () => await confirmRevoke(lease) && (id === null ? load() : (location.hash = hrefOf('leases'))),
  });

  /** @param {Page} page */
  function list(page) {
    if (page.count === 0) {
      return card({}, emptyState('clock', 'No leases',
        'A lease deletes its keys when it is not renewed in time. You see the leases whose keys you may read.',
        clusterCommand('lease grant 60')));
    }

    const actions = pager('leases', cursors, page.cursor, load);
    return card({ title: plural(page.count, 'lease'), actions, flush: true, class: 'leases' }, table('Leases', [
      { title: 'Lease', cell: (lease) => leaseLink(lease.id) },
      { title: 'Expires in', cell: (lease) => countdown(lease, page) },
      { title: 'Keys', cell: keysOf },
      { title: 'Actions', kind: 'actions', cell: (lease) => revokeButton(lease, page) },
    ], page.leases, (lease) => lease.id));
  }

  /** @param {Page} page */
  function single(page) {
    const [lease] = page.leases;
    const back = h('a', { class: 'button button-small', href: hrefOf('leases') }, 'All leases');
    if (!lease) {
      return card({}, emptyState('clock', 'No such lease',
        'It has expired or was revoked, or you may not read all of its keys.', back));
    }

    const title = ['Lease ', h('span', { class: 'lease-id' }, lease.id.padStart(16, '0'))];
    return [
      card({ title, actions: [back, revokeButton(lease, page)] },
        facts({ 'Expires in': countdown(lease, page), Keys: formatNumber(lease.count) })),
      lease.count > 0 && card({ title: 'Keys', actions: pager('keys', cursors, lease.cursor, load), flush: true },
        h('ul', { class: 'lease-list' }, lease.keys.map((key) => h('li', {}, keyLink(key)))))];
  }

  function render() {
    const page = leases.data;
    patch(root, pageHeader('Leases', 'Times to live, and the keys that expire with them.'),
      staleNotice(page), page ? (id === null ? list : single)(page) : card({}, placeholder(leases.error)));
  }

  const requestLoad = throttled(load, signal);
  render();
  requestLoad();
  onCluster(requestLoad, signal);
  everySecond(render, signal);
}

/** @param {Lease} lease */
const keysOf = ({ id, count, keys }) => h('div', { class: 'lease-keys' },
  count === 0 && h('span', { class: 'muted' }, 'none'), keys.map(keyLink),
  count > keys.length && h('a', { class: 'hint', href: hrefOf('leases', { id }) },
    `and ${formatNumber(count - keys.length)} more`));

/** @param {Lease} lease */
const confirmRevoke = ({ id, count }) => openDialog({
  title: `Revoke lease ${id.padStart(16, '0')}`,
  confirm: 'Revoke',
  danger: true,
  content: h('p', {}, count > 0 && `This deletes its ${plural(count, 'key')} and releases any lock that it holds. `,
    'Its client can no longer renew it.'),
  async onConfirm() {
    await revokeLease(id);
    toast('The lease was revoked.');
  },
});
