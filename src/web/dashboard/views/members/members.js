import { onCluster } from '../../../lib/cluster.js';
import { button, card, emptyState, notice, pageHeader, table } from '../../../lib/components.js';
import { h, loadStyles, patch } from '../../../lib/dom.js';
import { messageOf, plural } from '../../../lib/format.js';
import { isVoter, quorumOf } from '../../../lib/quorum.js';
import { nameCell, orDash, roleBadge } from '../../../lib/member-cells.js';
import { addMember, promoteMember, removeMember, transferLeadership } from './changes.js';
import { distances, peerOf } from './distances.js';
import { quorumSummary } from './quorum.js';

await loadStyles(import.meta.resolve('./members.css'));

/** @typedef {import('../../../lib/cluster.js').Cluster} Cluster */
/** @typedef {import('../../../lib/cluster.js').Member} Member */

/** @param {import('../../views.js').ViewContext} context */
export function mount({ root, signal }) {
  onCluster((cluster) => patch(root,
    pageHeader('Members', 'Add and remove nodes, or move the leadership, while the cluster serves clients.',
      !denialOf(cluster)
        && button('Add member', { kind: 'primary', icon: 'plus', disabled: !cluster.leader, onclick: addMember })),
    h('div', { class: 'stack' }, notices(cluster),
      cluster.members.length > 0
        ? [card({}, quorumSummary(cluster.members)), card({ flush: true }, list(cluster)), distances(cluster)]
        : card({}, emptyState('server', 'This node belongs to no cluster',
          'Open the dashboard of a member, and add this node there.')))), signal);
}

/** @param {Cluster} cluster */
function denialOf({ self, adminDenial }) {
  return self.nodeState === 'removed'
    ? 'this node has been removed from the cluster; follow the client URL of a member to its dashboard'
    : adminDenial;
}

/** @param {Cluster} cluster */
function notices(cluster) {
  const [{ members, self }, denial] = [cluster, denialOf(cluster)];
  return h('div', { class: 'stack' },
    denial && notice('neutral', 'You can view the members, but not change them', h('p', {}, messageOf(denial))),
    members.length > 0 && quorumOf(members).tolerates < 0 && notice('danger', 'Membership changes need a quorum',
      h('p', {}, 'Start the unreachable members. If they are lost for good, see ',
        h('code', {}, 'quorate recover --help'), '.')),
    self.changing && notice('info', 'A membership change is in progress'));
}

/** @param {Cluster} cluster */
function list(cluster) {
  const urls = (/** @type {string[]} */ all, /** @type {string | null} */ link = null) => orDash(all.length > 0
    ? all.map((url) => h('div', { class: 'mono member-url' },
      link?.startsWith(url) ? h('a', { href: link + location.hash, title: 'Open its dashboard' }, url) : url))
    : null);

  /** @type {import('../../../lib/components.js').Column<Member>[]} */
  const columns = [
    { title: 'Member', cell: (member) => nameCell(member, member.id) },
    { title: 'Role', cell: (member) => [roleBadge(member), progress(member)] },
    {
      title: 'Priority',
      kind: 'number',
      cell: (member) => orDash((member.status ?? peerOf(cluster.self, member))?.leaderPriority?.toString()),
    },
    { title: 'Peer URLs', cell: (member) => urls(member.peerUrls) },
    { title: 'Client URLs', cell: (member) => urls(member.clientUrls, member.isSelf ? null : member.dashboardUrl) },
    { title: 'Actions', kind: 'actions', cell: (member) => actions(member, cluster) },
  ];
  return table('Members', denialOf(cluster) ? columns.slice(0, -1) : columns, cluster.members, ({ id }) => id);
}

/** @param {Member} member */
function progress({ state, isUp, lag, staysLearner }) {
  if (state !== 'learner' || !isUp || lag === null) return null;
  return h('div', { class: 'hint' },
    lag > 0 ? `${plural(lag, 'entry', 'entries')} behind` : staysLearner ? 'Caught up' : 'Being promoted');
}

/**
 * @param {Member} member
 * @param {Cluster} cluster
 */
function actions(member, { leader, members }) {
  const action = (/** @type {string} */ label, /** @type {Parameters<typeof button>[1]} */ options) =>
    button(label, { small: true, 'aria-label': `${label}: ${member.label}`, 'data-key': label, ...options });
  const isReady = leader !== null && member.isUp;
  return h('div', { class: 'row' },
    member.state === 'learner'
      && action('Promote', { icon: 'promote', disabled: !isReady, onclick: () => promoteMember(member) }),
    isVoter(member) && !member.leader
      && action('Make leader', { icon: 'crown', disabled: !isReady, onclick: () => transferLeadership(member) }),
    action('Remove', {
      icon: 'trash',
      disabled: leader === null || (isVoter(member) && members.filter(isVoter).length === 1),
      onclick: () => removeMember(member),
    }));
}
