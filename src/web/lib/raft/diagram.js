// The parts of the diagram, which the live view and the lab of `quorate learn` share.
import { h, svg } from '../dom.js';
import { icon } from '../icons.js';
import { describe, isRunning } from './model.js';

/** @typedef {import('./model.js').RaftNode} RaftNode */
/** @typedef {{x: number, y: number}} Point In percent of the diagram. */

/**
 * @param {Point[]} points
 * @param {(one: number, other: number) => boolean} isCut Gets the positions of two nodes.
 */
export function drawLinks(points, isCut) {
  return points.map((point, at) => points.slice(0, at).map((other, before) => svg('line', {
    class: isCut(at, before) ? 'is-cut' : null,
    x1: `${point.x}%`, y1: `${point.y}%`, x2: `${other.x}%`, y2: `${other.y}%`,
  })));
}

/** @param {{granted?: boolean, dropped: boolean}} message */
export function classOf({ granted, dropped }) {
  return ['raft-message', granted !== undefined && 'is-response', dropped && 'is-dropped'].filter(Boolean).join(' ');
}

/**
 * @param {RaftNode} node
 * @param {Point} point
 */
export function drawNode(node, point) {
  const { label, tone, icon: name } = describe(node);
  const isIsolated = node.process?.isolated;
  const classes = ['raft-node', `tone-${tone}`, !isRunning(node) && 'is-stopped', isIsolated && 'is-isolated',
    label === 'Leader' && 'is-leader', point.y < 1 && 'is-top'];
  return h('div', { class: classes.filter(Boolean).join(' '), 'data-key': node.name, style: positionOf(point) },
    icon(name), h('strong', { class: 'truncate' }, node.name),
    node.state && h('span', { class: 'raft-node-term' }, `term ${node.state.term}`),
    h('span', { class: 'raft-node-role' },
      h('span', { class: isIsolated ? 'wide-only' : null }, label, isIsolated && ' · '), isIsolated && 'Isolated'));
}

/** @param {{kind: string, granted?: boolean}} message */
export function labelOf({ kind, granted }) {
  if (kind === 'heartbeat') return '';
  if (granted === undefined) return kind.endsWith('vote') ? `${kind}?` : kind;
  return granted ? (kind === 'append' ? 'stored' : 'yes') : 'no';
}

/**
 * A place on a ring that starts at the top and is stretched to fill the diagram.
 * @param {number} at
 * @param {number} count
 * @returns {Point}
 */
export function placeOf(at, count) {
  if (count <= 2) return { x: count === 1 ? 50 : 100 * at, y: 50 };
  const angles = Array.from({ length: count }, (_, i) => 2 * Math.PI * i / count);
  const stretch = (/** @type {number[]} */ values) =>
    Math.round(1000 * (values[at] - Math.min(...values)) / (Math.max(...values) - Math.min(...values))) / 10;
  return { x: stretch(angles.map(Math.sin)), y: stretch(angles.map((angle) => -Math.cos(angle))) };
}

/**
 * @param {Point} from
 * @param {Point} to
 * @param {number} share
 */
export function between(from, to, share) {
  return { x: from.x + (to.x - from.x) * share, y: from.y + (to.y - from.y) * share };
}

/**
 * A margin that moves a message to the right of its link, so that oncoming messages do not cover it.
 * @param {Point} from
 * @param {Point} to
 */
export function laneOf(from, to) {
  const angle = Math.atan2(to.y - from.y, to.x - from.x);
  return `${12 * Math.cos(angle)}px 0 0 ${-22 * Math.sin(angle)}px`;
}

/** @param {Point} point */
export function positionOf({ x, y }) {
  return { left: `${x}%`, top: `${y}%` };
}
