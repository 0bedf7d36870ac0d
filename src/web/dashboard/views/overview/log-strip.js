import { h } from '../../../lib/dom.js';
import { formatNumber } from '../../../lib/format.js';

/** @typedef {import('../../../lib/cluster.js').Member} Member */

const stages = /** @type {const} */ (['snapshot', 'applied', 'committed', 'last']);

export function logLegend() {
  return h('div', { class: 'legend' }, stages.map((stage) =>
    h('span', {}, h('span', { class: `swatch log-${stage}` }), stage[0].toUpperCase() + stage.slice(1))));
}

/**
 * Returns a function that draws a member's log. All strips share one scale, on which the distance between neighboring
 * indexes is logarithmic, so that a lag of a few entries shows in a log of millions.
 * @param {Member[]} members
 */
export function logStrips(members) {
  const marks = members.flatMap((member) => indexesOf(member) ?? [member.match ?? 0]);
  const sorted = [...new Set([0, ...marks])].sort((a, b) => a - b);
  const positions = new Map([[0, 0]]);
  let length = 0;
  for (let at = 1; at < sorted.length; at++) {
    length += Math.log1p(sorted[at] - sorted[at - 1]) ** 2;
    positions.set(sorted[at], length);
  }

  const part = (/** @type {string} */ stage, /** @type {number} */ index) =>
    h('span', { class: `log-${stage}`, style: { width: `${100 * (positions.get(index) ?? 0) / (length || 1)}%` } });

  return (/** @type {Member} */ member) => {
    const indexes = indexesOf(member);
    if (!indexes) {
      const known = member.match ? `The leader has replicated up to ${formatNumber(member.match)}` : 'No report';
      return h('div', { class: 'log', title: member.error },
        h('div', { class: 'log-strip' }, part('unknown', member.match ?? 0)), h('div', { class: 'hint' }, known));
    }

    // The longest part comes first, so that the shorter ones are drawn over it.
    return h('div', { class: 'log' },
      h('div', { class: 'log-strip' }, stages.map((stage, at) => part(stage, indexes[at])).reverse()),
      h('div', { class: 'hint log-indexes' }, stages.map((stage, at) =>
        h('span', {}, `${stage} `, h('strong', {}, formatNumber(indexes[at])), ' '))));
  };
}

/** @param {Member} member The entries before `first` exist only in the snapshot. */
function indexesOf({ status }) {
  return status && [Math.max(0, status.first - 1), status.applied, status.commit, status.last];
}
