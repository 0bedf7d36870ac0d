import { onCluster } from '../../lib/cluster.js';
import { card, pageHeader, table } from '../../lib/components.js';
import { patch } from '../../lib/dom.js';
import { assess } from '../../lib/health.js';

/** @param {import('../../views.js').ViewContext} context */
export function mount({ root, signal }) {
  onCluster((cluster) => patch(root,
    pageHeader('Members', `${assess(cluster).label}: ${assess(cluster).summary}`),
    card({ flush: true }, table('Members', [
      { title: 'Member', cell: (member) => member.label },
      { title: 'Role', cell: (member) => member.status?.role },
    ], cluster.members, (member) => member.id))), signal);
}
