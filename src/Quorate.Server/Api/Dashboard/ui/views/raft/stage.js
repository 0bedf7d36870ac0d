// The diagram: the nodes on a ring, the links between them, and the messages on the links.
import { h, patch, svg } from '../../lib/dom.js';
import { formatNumber } from '../../lib/format.js';
import { icon } from '../../lib/icons.js';
import { describe, isRunning } from './model.js';
import { flightMs } from './player.js';

/** @typedef {import('./model.js').RaftNode} RaftNode */
/** @typedef {{x: number, y: number}} Point In percent of the diagram. */

/** @type {Record<string, string>} The kinds of messages in the legend. */
const legend = {
  heartbeat: 'Heartbeats', 'pre-vote': 'Pre-votes', vote: 'Votes', append: 'Appends', commit: 'Commit notices',
};

/** How long a message stays on its link when nothing moves. It is longer than the time between sampled heartbeats. */
const stillMs = 1500;

export function createStage() {
  const links = svg('svg', { class: 'raft-links' });
  const messages = h('div', { class: 'raft-layer' });
  const members = h('div', { class: 'raft-layer' });
  const diagram = h('div', { class: 'raft-stage', role: 'img' },
    h('div', { class: 'raft-ring', 'aria-hidden': true }, links, messages, members));
  const counts = h('ul', { class: 'raft-legend', 'aria-label': 'Messages sent since this view was opened' });

  /** @type {Map<string, Point>} */
  let places = new Map();

  return {
    elements: [diagram, counts],

    /** @param {import('./model.js').Model} model */
    render(model) {
      const nodes = model.nodes;
      const points = nodes.map((_, at) => placeOf(at, nodes.length));
      places = new Map(nodes.map((node, at) => [node.name, points[at]]));
      diagram.classList.toggle('is-crowded', nodes.length > 4);
      diagram.ariaLabel = `Diagram of the cluster. ${nodes.map((n) => `${n.name}: ${describe(n).label}`).join(', ')}.`;
      patch(links, nodes.map((node, at) => nodes.slice(0, at).map((other, before) => svg('line', {
        class: isCut(node) || isCut(other) ? 'is-cut' : null,
        x1: `${points[at].x}%`, y1: `${points[at].y}%`, x2: `${points[before].x}%`, y2: `${points[before].y}%`,
      }))));
      patch(members, nodes.map((node, at) => drawNode(node, points[at])));
      patch(counts, Object.entries(legend).map(([kind, title]) => h('li', { 'data-kind': kind },
        h('span', { class: 'dot' }), title, h('strong', {}, formatNumber(model.counts.get(kind) ?? 0)))));
    },

    /**
     * @param {string} sender
     * @param {import('./model.js').Message} message
     * @param {boolean} moves
     */
    send(sender, message, moves) {
      const [from, to] = [places.get(sender), places.get(message.to)];
      if (!from || !to) return;
      const link = `${sender}>${message.to}`;
      const element = h('span', {
        class: ['raft-message', message.granted !== undefined && 'is-response', message.dropped && 'is-dropped']
          .filter(Boolean).join(' '),
        'data-kind': message.kind,
        'data-link': link,
        style: { ...positionOf(between(from, to, 0.38)), margin: message.kind === 'heartbeat' ? 0 : laneOf(from, to) },
      }, labelOf(message));
      if (moves) {
        const path = [positionOf(from), positionOf(between(from, to, message.dropped ? 0.5 : 1))];
        const vanishing = [path[0], { ...path[1], scale: 1, offset: 0.7 }, { ...path[1], scale: 0 }];
        element.animate(message.dropped ? vanishing : path, { duration: flightMs, fill: 'forwards' });
      } else {
        [...messages.children].find((other) => other.getAttribute('data-link') === link)?.remove();
      }

      messages.append(element);
      setTimeout(() => element.remove(), moves ? flightMs : stillMs);
    },
  };
}

/**
 * @param {RaftNode} node
 * @param {Point} point
 */
function drawNode(node, point) {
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

/** @param {import('./model.js').Message} message */
function labelOf({ kind, granted }) {
  if (kind === 'heartbeat') return '';
  if (granted === undefined) return kind.endsWith('vote') ? `${kind}?` : kind;
  return granted ? (kind === 'append' ? 'stored' : 'yes') : 'no';
}

/** @param {RaftNode} node */
function isCut({ process }) {
  return process !== undefined && (!process.pid || process.isolated);
}

/**
 * A place on a ring that starts at the top and is stretched to fill the diagram.
 * @param {number} at
 * @param {number} count
 * @returns {Point}
 */
function placeOf(at, count) {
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
function between(from, to, share) {
  return { x: from.x + (to.x - from.x) * share, y: from.y + (to.y - from.y) * share };
}

/**
 * A margin that moves a message to the right of its link, so that oncoming messages do not cover it.
 * @param {Point} from
 * @param {Point} to
 */
function laneOf(from, to) {
  const angle = Math.atan2(to.y - from.y, to.x - from.x);
  return `${12 * Math.cos(angle)}px 0 0 ${-22 * Math.sin(angle)}px`;
}

/** @param {Point} point */
function positionOf({ x, y }) {
  return { left: `${x}%`, top: `${y}%` };
}
