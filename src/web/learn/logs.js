// One row for each node: its term, vote and timer, its log, and the leader's match and next index for it.
import { badge } from '../lib/components.js';
import { h } from '../lib/dom.js';
import { describe } from '../lib/raft/model.js';
import { toRaftNode } from './stage.js';

/** @typedef {import('./server.js').LabNode} LabNode */

const cellsMin = 8;
const cellsMax = 12;

/** @type {Record<string, string>} The labels of Raft's own entries, in narrow cells. */
const shortLabels = { config: 'cfg', learner: 'lrn', joint: 'jnt', 'no-op': 'nop' };

export function logLegend() {
  return h('span', { class: 'hint raft-log-legend' },
    [['is-committed', 'Committed'], ['is-uncommitted', 'Uncommitted'], ['is-uncommitted is-unsynced', 'Not on disk']]
      .map(([classes, text]) => h('span', {}, h('span', { class: `raft-entry ${classes}` }), text)));
}

/** @param {import('./server.js').Frame} frame */
export function logRows(frame) {
  const leader = frame.nodes.filter(({ role }) => role === 'leader').sort((a, b) => b.term - a.term)[0];

  // The next index can be one past the longest log.
  const last = Math.max(0, ...frame.nodes.map(lastOf)) + 1;
  const count = Math.min(cellsMax, Math.max(cellsMin, last));
  const indexes = Array.from({ length: count }, (_, at) => Math.max(0, last - count) + at + 1);
  const style = { 'grid-template-columns': `repeat(${count}, minmax(0, 1fr))` };
  return [
    h('div', { class: 'lab-row raft-row-head', 'aria-hidden': true }, h('span', {}, 'Index'),
      h('div', { class: 'raft-log', style }, indexes.map((index) => h('span', {}, index))),
      h('span', {}, leader && `${leader.name}'s view`)),
    frame.nodes.map((node) => {
      const { label, tone } = describe(toRaftNode(node, frame));
      const known = leader?.followers.find(({ name }) => name === node.name);
      return h('div', { class: 'lab-row', role: 'group', 'aria-label': node.name, 'data-key': node.name },
        h('div', { class: 'lab-node' },
          h('p', {}, h('strong', {}, node.name), badge(label, tone), node.role !== 'down' && node.value
            && h('span', { class: 'lab-value', title: 'The state machine' }, `x=${node.value}`)),
          h('p', {}, facts(node))),
        h('div', { class: 'raft-log', style, role: 'img', 'aria-label': describeLog(node) },
          indexes.map((index) => h('span', { class: 'lab-slot' }, cell(node, index, count > cellsMin),
            index === known?.match && mark('match'), index === known?.next && mark('next')))),
        h('p', { class: 'lab-indexes' }, known && [
          h('span', { title: `${leader.name} knows that this log matches its own up to entry ${known.match}` },
            mark('match'), `match ${known.match} `),
          h('span', { title: `${leader.name} sends entry ${known.next} next (${known.state})` },
            mark('next'), `next ${known.next}`)]));
    }),
  ];
}

/** @param {'match' | 'next'} kind */
function mark(kind) {
  return h('span', { class: `lab-mark is-${kind}` });
}

/** @param {LabNode} node */
function lastOf({ entries, trimmed }) {
  return entries.at(-1)?.index ?? trimmed;
}

/** @param {LabNode} node */
function facts({ term, vote, isVoteUnsynced, timer, disk }) {
  return [
    h('span', { class: isVoteUnsynced ? 'lab-unsynced' : null, title: isVoteUnsynced && 'Not on disk' },
      `term ${term}, ${vote ? `voted ${vote}` : 'no vote'}`),
    timer !== undefined && h('span', {}, `timer ${timer}`),
    disk !== 'ok' && badge(`Disk ${disk}`, 'danger'),
  ];
}

/** @param {LabNode} node */
function describeLog(node) {
  const entries = node.entries.map(({ index, term, label, isDurable }) =>
    `${index}: term ${term} ${label}${isDurable ? '' : ', not on disk'}`);
  const snapshot = node.trimmed > 0 ? `Snapshot up to ${node.trimmed}. ` : '';
  return `Log committed up to ${node.commit}. ${snapshot}${entries.join('; ')}`;
}

/**
 * @param {LabNode} node
 * @param {number} index
 * @param {boolean} isNarrow
 */
function cell(node, index, isNarrow) {
  const entry = node.entries.find((one) => one.index === index);
  if (index <= node.trimmed) {
    return h('span', { class: 'raft-entry is-trimmed', title: `Entry ${index} is in the snapshot` },
      index === node.trimmed && h('span', {}, 'snapshot'));
  }

  if (!entry) return h('span', { class: 'raft-entry' });

  const status = index <= node.commit ? 'committed' : 'uncommitted';
  const short = shortLabels[entry.label];
  return h('span', {
    class: `raft-entry is-${status}${entry.isDurable ? '' : ' is-unsynced'}`,
    style: { '--term': `var(--chart-${(entry.term % 4) + 1})` },
    title: `Entry ${index}: term ${entry.term}, ${status}${entry.isDurable ? '' : ', not on disk'}`,
  }, h(short ? 'small' : 'b', {}, (isNarrow && short) || entry.label),
  h(entry.label && !short ? 'small' : 'b', {}, `t${entry.term}`));
}
