import { clusterCommand } from '../../../lib/commands.js';
import { notice, sentence } from '../../../lib/components.js';
import { h } from '../../../lib/dom.js';
import { formatBytes, plural } from '../../../lib/format.js';

/** @typedef {import('../../../lib/cluster.js').Cluster} Cluster */

/**
 * The cluster's alarms and this node's warnings, each with its cause and what to do.
 * @param {Cluster} cluster
 */
export function alarmNotices(cluster) {
  const { alarms, members, self } = cluster;
  const noSpace = alarms.find(({ alarm }) => alarm === 'NOSPACE');
  return [
    noSpace && noSpaceNotice(cluster, noSpace.memberId),
    alarms.filter(({ alarm }) => alarm === 'CORRUPT').map((alarm) => corruptNotice(cluster, alarm.memberId)),
    members.map(({ label, stall, status }) => [
      stall && !status?.noSpace && !status?.diskStalled
        && notice('warn', `${label} is stalled`, h('p', {}, `It ${stall.description}.`)),
      status?.noSpace && notice('warn', `The disk of ${label} is full`,
        h('p', {}, 'Free up space in its data directory. The member then catches up by itself.')),
      status?.diskStalled && notice('warn', `The disk of ${label} is stalled`,
        h('p', {}, 'Check that disk. Until it responds, the member sends its clients to the others.')),
      status?.damaged && notice('warn', `${label} has found ${plural(status.damaged.files, 'damaged file')}`,
        h('p', {}, `Check its disk. The latest was ${status.damaged.latest}.`)),
      status?.walGap && notice('warn', `${label} may have lost writes`, h('p', {}, status.walGap)),
    ]),
    self.filesMissing && notice('danger', `The files of ${self.me.id} are gone`,
      h('p', {}, sentence(self.trouble ?? ''))),
    self.warnings.filter((warning) => warning !== self.walGap)
      .map((warning) => notice('warn', `Warning from ${self.me.id}`, h('p', {}, sentence(warning)))),
  ];
}

/**
 * @param {Cluster} cluster
 * @param {string} memberId
 */
function noSpaceNotice({ members, self }, memberId) {
  const { stateBytes, quotaBytes } = members.find((member) => member.id === memberId)?.status ?? self;
  const usage = `The store holds ${formatBytes(stateBytes)}`
    + (quotaBytes ? ` of its ${formatBytes(quotaBytes)} quota.` : ' and has no quota.');
  const cause = quotaBytes && stateBytes > 0.9 * quotaBytes
    ? `${usage} Delete the keys that you do not need, then discard the history and disarm the alarm:`
    : `A put would have exceeded the quota, the disks are nearly full, or a member is nearly out of memory. ${usage} `
      + 'An alarm for disk space or memory clears itself once there is enough. Otherwise, discard the history and '
      + 'disarm the alarm:';
  return notice('danger', 'NOSPACE alarm: puts are rejected', h('p', {}, cause),
    clusterCommand('compact'), clusterCommand('alarm disarm'));
}

/**
 * @param {Cluster} cluster
 * @param {string} memberId
 */
function corruptNotice({ members }, memberId) {
  const member = members.find(({ id }) => id === memberId);
  if (member) {
    return notice('danger', `CORRUPT alarm: the data of ${member.label} is corrupt`,
      h('p', {}, 'If the other members have a quorum, it reloads its data from them, which clears the alarm. Check its '
        + 'memory and disk. If the alarm stays, restart it. Keep its data directory, which may be the only copy.'),
      h('p', {}, 'If the alarm was raised by hand, disarm it instead:'),
      clusterCommand('alarm disarm'));
  }

  return notice('danger', 'CORRUPT alarm: all writes are rejected',
    h('p', {}, 'No majority agrees on the data, or the alarm was raised by hand. Start any stopped members so that '
      + 'the faulty one is outvoted, or replace it. Then run:'),
    clusterCommand('alarm disarm'));
}
