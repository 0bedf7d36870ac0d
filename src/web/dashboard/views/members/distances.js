import { card, table } from '../../../lib/components.js';
import { h } from '../../../lib/dom.js';
import { orDash } from '../../../lib/member-cells.js';

/** @typedef {import('../../../lib/cluster.js').Member} Member */
/** @typedef {import('../../../lib/components.js').Column<Member>} Column */

/**
 * The round trip between each pair of members.
 * @param {import('../../../lib/cluster.js').Cluster} cluster
 */
export function distances({ members }) {
  const started = members.filter(({ state }) => state !== 'announced');
  const title = 'Round trips';

  /** @type {Column[]} */
  const columns = [
    { title: 'Member', cell: ({ label }) => h('strong', { class: 'truncate', title: label }, `From ${label}`) },
    ...started.map((to) => /** @type {Column} */ (
      { title: `To ${to.label}`, kind: 'number', cell: (from) => orDash(roundTrip(from, to)) })),
  ];
  return started.length > 1 && card({ title, flush: true }, table(title, columns, started, ({ id }) => id));
}

/**
 * @param {Member} from
 * @param {Member} to
 */
function roundTrip(from, to) {
  const ms = (peerOf(from.status, to) ?? peerOf(to.status, from))?.roundTripMs;
  return ms === undefined ? null : `${ms.toFixed(ms < 10 ? 1 : 0)} ms`;
}

/**
 * What one member's status reports about another.
 * @param {Member['status']} status
 * @param {Member} member
 */
export function peerOf(status, member) {
  return status?.peers?.find(({ id }) => id === member.label);
}
