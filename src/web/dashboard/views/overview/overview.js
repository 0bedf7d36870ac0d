import { onCluster, toneOf } from '../../../lib/cluster.js';
import { card, sentence, stat, table, toneIcons } from '../../../lib/components.js';
import { h, loadStyles, patch } from '../../../lib/dom.js';
import { formatBytes, formatDuration, formatNumber } from '../../../lib/format.js';
import { icon } from '../../../lib/icons.js';
import { nameCell, orDash, roleBadge } from '../../../lib/member-cells.js';
import { quorumOf } from '../../../lib/quorum.js';
import { connection, onConnection } from '../../../lib/stream.js';
import { backupFigure, changesFigure } from './backups.js';
import { mountCharts } from './charts.js';
import { logLegend, logStrips } from './log-strip.js';
import { problemNotices } from './problems.js';

await loadStyles(import.meta.resolve('./overview.css'));

/** @typedef {import('../../../lib/cluster.js').Cluster} Cluster */

/** @param {import('../../views.js').ViewContext} context */
export function mount({ root, signal }) {
  const [summary, charts] = [h('div', { class: 'stack' }), h('div', { class: 'charts' })];
  root.append(h('h1', { class: 'visually-hidden' }, 'Overview'), summary, charts);

  /** @type {Cluster} */
  let latest;
  const render = () => patch(summary,
    verdict(latest),
    h('div', { class: 'stack' }, problemNotices(latest)),
    h('div', { class: 'stats' }, figures(latest), backupFigure(latest), changesFigure(latest)),
    latest.members.length > 0 && members(latest));
  onCluster((cluster) => {
    latest = cluster;
    render();
  }, signal);
  onConnection(render, signal);
  mountCharts(charts, signal);
}

/** @param {Cluster} cluster */
function verdict(cluster) {
  const { health, leader, self } = cluster;
  const { label, summary } = health;
  const tone = toneOf(health);
  const isLost = connection().state === 'lost';
  const detail = isLost ? `The last known state was "${label}: ${summary}".`
    : self.trouble ? sentence(self.trouble)
      : leader && `${leader.label} has been the leader for ${formatDuration((leader.status ?? self).termMs / 1000)}.`;
  return h('section', { class: `card verdict tone-${isLost ? 'neutral' : tone}` },
    h('div', { class: 'verdict-icon' }, icon(toneIcons[isLost ? 'neutral' : tone])),
    h('div', {},
      h('p', { class: 'verdict-sentence', role: 'status' },
        isLost ? `Unknown: ${self.me.id} is not responding` : `${label}: ${summary}`),
      h('p', { class: 'muted' }, detail)));
}

/** @param {Cluster} cluster */
function figures({ self, leader, members: all }) {
  const { voters, up, needed } = quorumOf(all);
  const share = self.quotaBytes ? Math.round(100 * self.stateBytes / self.quotaBytes) : null;
  return [
    stat('Leader', leader?.label ?? 'None', `Term ${formatNumber(self.term)}`),
    stat('Voters up', `${up} of ${voters}`, voters > 0 && `${needed} needed for a quorum`),
    stat('Revision', formatNumber(self.revision),
      self.compactRevision > 0 ? `Compacted at ${formatNumber(self.compactRevision)}` : 'Not compacted'),
    stat('Store size', formatBytes(self.stateBytes),
      self.quotaBytes ? `${share}% of the ${formatBytes(self.quotaBytes)} quota` : 'No quota'),
  ];
}

/** @param {Cluster} cluster */
function members(cluster) {
  const strip = logStrips(cluster.members);
  const number = (/** @type {number | null | undefined} */ value) => orDash(value == null ? null : formatNumber(value));
  return card({ title: 'Members', actions: logLegend(), flush: true, class: 'overview-members' }, table('Members', [
    { title: 'Member', cell: (member) => nameCell(member, member.peerUrls[0]?.replace('http://', '') ?? '') },
    { title: 'Role', cell: roleBadge },
    { title: 'Term', kind: 'number', cell: (member) => number(member.status?.term) },
    { title: 'Version', cell: (member) => orDash(member.status?.version.split('+')[0]) },
    { title: 'Lag', kind: 'number', cell: (member) => number(member.lag) },
    { title: 'Log', cell: strip },
  ], cluster.members, (member) => member.id));
}
