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
