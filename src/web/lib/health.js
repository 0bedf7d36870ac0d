import { plural } from './format.js';

/** @typedef {import('./cluster.js').Cluster} Cluster */
/** @typedef {{voters: number, up: number, needed: number, tolerates: number}} Quorum */

/** @param {Pick<import('./cluster.js').Member, 'state'>} member */
export function isVoter(member) {
  return member.state === 'voter';
}

/**
 * Counts the voters. One that stores no entries is not up. `tolerates` is negative if fewer than a majority are up.
 * @param {(Pick<import('./cluster.js').Member, 'state' | 'isUp'> & {stall?: {cause: string} | null})[]} members
 * @returns {Quorum}
 */
export function quorumOf(members) {
  const voters = members.filter(isVoter);
  const up = voters.filter(({ isUp, stall }) => isUp && (!stall || stall.cause === 'forwarding')).length;
  const needed = Math.floor(voters.length / 2) + 1;
  return { voters: voters.length, up, needed, tolerates: up - needed };
}

/**
 * Sums up the cluster's health. The verdict is `${label}: ${summary}`.
 * @param {Cluster} cluster
 * @returns {{tone: 'ok' | 'warn' | 'danger', label: string, summary: string}}
 */
export function assess({ self, members, leader, alarms }) {
  const { voters, up, needed, tolerates } = quorumOf(members);
  const down = members.filter((member) => !member.isUp && member.state !== 'announced');
  const tolerance = tolerates > 0 ? `tolerates ${plural(tolerates, 'failure')}` : 'tolerates no failures';
  const danger = (/** @type {string} */ label, /** @type {string} */ summary) =>
    /** @type {const} */ ({ tone: 'danger', label, summary });

  if (self.nodeState === 'removed') return danger('Removed', 'this node is no longer a member of its cluster');
  if (self.nodeState === 'went_back') return danger('Outdated', 'this node runs on an old copy of its data');
  if (self.identityConflict) return danger('Conflict', 'this node runs on a copied or wiped data directory');
  if (self.nodeState === 'unconfigured') {
    return { tone: 'warn', label: 'Unconfigured', summary: 'this node is waiting to be added to a cluster' };
  }

  if (self.nodeState === 'first_start' || self.nodeState === 'starting') {
    return { tone: 'warn', label: 'Starting', summary: 'the cluster has not formed yet' };
  }

  // Another member may still report through its client port.
  const distant = members.find(({ isUp, status }) => !isUp && status?.role === 'leader' && status.term >= self.term);
  if (tolerates < 0 && distant) return danger('Isolated', `this node cannot reach the leader, ${distant.label}`);
  const stalled = members.filter((member) => member.isUp && member.stall);
  if (stalled.some(({ stall }) => stall?.cause === 'slow')) return danger('Stalled', 'commits take several seconds');
  if (tolerates < 0 && stalled.length > 0) {
    return danger('Stalled', `${up} of ${voters} voters store new entries, ${needed} needed`);
  }

  if (tolerates < 0) return danger('No quorum', `${up} of ${voters} voters reachable, ${needed} needed`);
  if (alarms.some(({ alarm }) => alarm === 'CORRUPT')) return danger('Alarm', 'data corruption was detected');
  if (!leader) return danger('No leader', 'writes wait until an election succeeds');
  if (alarms.length > 0) return danger('Alarm', 'out of space, so puts are rejected');
  if (down.length > 0) {
    const who = down.length === 1 ? `${down[0].label} is` : `${down.length} members are`;
    return { tone: 'warn', label: 'Degraded', summary: `${who} unreachable; ${tolerance}` };
  }

  if (stalled.length > 0) {
    const who = stalled.length === 1 ? `${stalled[0].label} is` : `${stalled.length} members are`;
    return { tone: 'warn', label: 'Degraded', summary: `${who} stalled; ${tolerance}` };
  }

  const troubled = members.find(({ status }) => status?.noSpace || status?.diskStalled);
  const fault = troubled?.status?.noSpace ? 'full' : 'stalled';
  return troubled
    ? { tone: 'warn', label: 'Degraded', summary: `the disk of ${troubled.label} is ${fault}` }
    : { tone: 'ok', label: 'Healthy', summary: tolerance };
}
