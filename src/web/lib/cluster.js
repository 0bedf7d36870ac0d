// The latest state of the cluster, from the stream's `cluster` events.
import { onEvent } from './stream.js';

/**
 * @typedef {object} Status The fields of `GET /status` that the views use.
 * @property {{id: string, address: string}} me
 * @property {{id: string, match?: number, lag?: number, state?: string, lastContactMs?: number | null}[]} followers
 * @property {string} role
 * @property {number} term
 * @property {number} first
 * @property {number} applied
 * @property {number} commit
 * @property {number} last
 * @property {number} revision
 * @property {number} compactRevision
 * @property {number} stateBytes
 * @property {number | null} quotaBytes
 * @property {number} termMs
 * @property {number} electionMs
 * @property {number} [leaderPriority]
 * @property {{id: string, leaderPriority: number, roundTripMs?: number}[]} [peers]
 * @property {string} nodeState
 * @property {string | null} trouble
 * @property {{destination: string, error: string | null, overdue: boolean,
 *   changes?: {ageSeconds: number | null, revision: number | null} | null,
 *   latest: {ageSeconds: number, revision: number, bytes: number} | null} | null} [backup]
 * @property {boolean} changing
 * @property {{id: string, cause: string, description: string}[]} [stalled]
 * @property {string} version
 * @property {string} clusterId
 * @property {string} memberId
 */

/**
 * @typedef {object} ListedMember An element of `GET /members`.
 * @property {string} id
 * @property {string} name
 * @property {string[]} peerUrls
 * @property {string[]} clientUrls
 * @property {'voter' | 'learner' | 'announced' | 'leaving'} state
 * @property {boolean} staysLearner
 * @property {boolean} leader
 */

/**
 * @typedef {object} MemberFacts
 * @property {string} label The name, or the id of a member that has not started yet.
 * @property {boolean} isSelf Whether it serves this page.
 * @property {boolean} isUp Whether it takes part in Raft, as far as this node can tell.
 * @property {{cause: string, description: string} | null} stall Why it is stalled although it is up.
 * @property {Status | null} status Its own report, if this node can get one.
 * @property {string | null} error Why there is no report.
 * @property {number | null} match The last index that the leader knows it to have.
 * @property {number | null} lag The number of entries that it is behind the leader.
 * @property {string | null} dashboardUrl
 */

/** @typedef {ListedMember & MemberFacts} Member */

/**
 * @typedef {object} Health The server's verdict, which `quorate status --check` reaches too.
 * @property {'healthy' | 'degraded' | 'unwritable'} verdict
 * @property {string} label
 * @property {string} summary
 * @property {string[]} down The labels of the members that take no part in Raft.
 * @property {{code: string, severity: string, member: string | null, text: string}[]} problems
 */

/**
 * @typedef {object} Cluster
 * @property {Health} health
 * @property {Status} self The status of the node that serves this page.
 * @property {Member[]} members
 * @property {Member | null} leader
 * @property {{alarm: string, memberId: string, member: string}[]} alarms
 * @property {string | null} user Null while authentication is off.
 * @property {string | null} adminDenial Why this user may not change the cluster.
 * @property {number} receivedAt
 */

/**
 * @typedef {Pick<Cluster, 'self' | 'health' | 'alarms' | 'user' | 'adminDenial'> & {members: ListedMember[],
 *   reports: Record<string, {linked: boolean, error: string | null, status?: Status} | undefined>}} ClusterEvent
 */

const changes = new EventTarget();

/** @type {Cluster | null} */
let current = null;

onEvent('cluster', (/** @type {ClusterEvent} */ event) => {
  const members = event.members.map((member) => describe(member, event))
    .sort((a, b) => a.label.localeCompare(b.label, 'en', { numeric: true }));
  const leader = members.find((member) => member.leader && member.isUp) ?? null;
  current = { ...event, members, leader, receivedAt: Date.now() };
  changes.dispatchEvent(new Event('change'));
});

export function currentCluster() {
  return current;
}

/** @param {Health} health */
export function toneOf({ verdict }) {
  return /** @type {const} */ ({ healthy: 'ok', degraded: 'warn', unwritable: 'danger' })[verdict];
}

export function resetCluster() {
  current = null;
}

/**
 * Calls the handler with the current state, if there is one, and then about once a second.
 * @param {(cluster: Cluster) => void} handler
 * @param {AbortSignal} [signal]
 */
export function onCluster(handler, signal) {
  const notify = () => current && handler(current);
  changes.addEventListener('change', notify, { signal });
  notify();
}

/**
 * @param {ListedMember} member
 * @param {ClusterEvent} event
 * @returns {Member}
 */
function describe(member, { self, health, members, reports }) {
  const statusOf = (/** @type {string | undefined} */ id) =>
    (id === self.memberId ? self : reports[id ?? '']?.status ?? null);
  const isSelf = member.id === self.memberId;
  const leader = statusOf(members.find((one) => one.leader)?.id);
  const progress = leader?.followers.find((follower) => follower.id === (member.name || member.id));
  const report = reports[member.id];
  const url = member.clientUrls.find((one) => one.startsWith(location.protocol))
    ?? member.clientUrls.find((one) => /^https?:/.test(one));
  return {
    ...member,
    label: member.name || member.id,
    isSelf,
    isUp: isSelf || (!health.down.includes(member.name || member.id) && member.state !== 'announced'),
    stall: (leader ?? self).stalled?.find(({ id }) => id === (member.name || member.id)) ?? null,
    status: statusOf(member.id),
    error: report?.error ?? null,
    match: member.leader ? leader?.last ?? null : progress?.match ?? null,
    lag: member.leader ? 0 : progress?.lag ?? null,
    dashboardUrl: url ? `${url.replace(/\/$/, '')}/ui/` : null,
  };
}
