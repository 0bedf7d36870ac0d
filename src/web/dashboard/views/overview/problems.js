import { clusterCommand } from '../../../lib/commands.js';
import { notice, sentence } from '../../../lib/components.js';
import { h } from '../../../lib/dom.js';
import { formatBytes } from '../../../lib/format.js';

/** @typedef {import('../../../lib/cluster.js').Cluster} Cluster */

// The notices of the alarms replace these problems, because they have commands to copy.
const alarmCodes = ['no_space', 'corrupt'];

/**
 * The cluster's alarms and other problems, each with its cause and what to do.
 * @param {Cluster} cluster
 */
export function problemNotices(cluster) {
  const { alarms, health, self } = cluster;
  const noSpace = alarms.find(({ alarm }) => alarm === 'NOSPACE');

  // The verdict above already says why this node is not serving.
  const problems = health.problems.filter(({ code, text }) =>
    text !== self.trouble && !(alarms.length > 0 && alarmCodes.includes(code)));
  return [
    noSpace && noSpaceNotice(cluster, noSpace.memberId),
    alarms.filter(({ alarm }) => alarm === 'CORRUPT').map((alarm) => corruptNotice(cluster, alarm.memberId)),
    problems.map(({ code, severity, member, text }) => notice(severity === 'unwritable' ? 'danger' : 'warn',
      [h('code', {}, code), member && ` on ${member}`], h('p', {}, sentence(text)))),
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
