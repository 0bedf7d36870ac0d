import { badge, notice } from '../../../lib/components.js';
import { h } from '../../../lib/dom.js';
import { plural } from '../../../lib/format.js';
import { isVoter, quorumOf } from '../../../lib/quorum.js';
import { icon } from '../../../lib/icons.js';
import { roleTones } from '../../../lib/roles.js';

/** @typedef {Pick<import('../../../lib/cluster.js').Member, 'label' | 'state' | 'isUp' | 'leader'>} Seat */

/**
 * The voters as a row of seats, with the majority that they need.
 * @param {Seat[]} members
 */
export function quorumSummary(members) {
  const { voters, up, needed, tolerates } = quorumOf(members);
  const leader = members.find((member) => member.leader && member.isUp);
  return h('div', { class: 'quorum' },
    h('div', { class: 'seats', 'aria-hidden': true }, members.map((member) => h('span', {
      class: `seat tone-${toneOf(member)} ${isVoter(member) ? '' : 'no-vote'}`,
      title: member.label,
    }, icon(!member.isUp ? 'close' : member.leader ? 'crown' : 'check')))),
    h('div', { class: 'quorum-text' },
      h('strong', {}, `${plural(voters, 'voter')}, quorum of ${needed}`),
      h('div', { class: 'hint' }, `${up} of ${voters} up`, leader && `, led by ${leader.label}`)),
    tolerates < 0 ? badge('No quorum', 'danger')
      : badge(tolerates > 0 ? `Tolerates ${plural(tolerates, 'failure')}` : 'Tolerates no failures',
        tolerates > 0 ? 'ok' : 'warn'));
}

/**
 * The quorum before and after a change, with a warning if it gets worse.
 * @param {Seat[]} before
 * @param {Seat[]} after
 */
export function quorumChange(before, after) {
  const [now, then] = [quorumOf(before), quorumOf(after)];
  const side = (/** @type {string} */ title, /** @type {Seat[]} */ members) =>
    h('section', { 'aria-label': title }, h('h3', {}, title), quorumSummary(members));
  const warning = then.tolerates < 0
    ? notice('danger', 'The cluster would have no quorum',
      h('p', {}, 'It rejects this change. Start the unreachable members first.'))
    : then.tolerates === 0 && now.tolerates > 0
      ? notice('warn', 'After this change, one failure stops the cluster')
      : then.voters > now.voters && then.voters % 2 === 0
        && h('p', { class: 'hint' }, `${then.voters} voters tolerate no more failures than ${then.voters - 1}. `
          + 'Prefer an odd number.');
  return [h('div', { class: 'quorum-change' }, side('Before', before), icon('arrow'), side('After', after)), warning];
}

/** @param {Seat} member */
function toneOf({ isUp, leader }) {
  if (!isUp) return 'danger';
  return leader ? roleTones.leader : roleTones.follower;
}
