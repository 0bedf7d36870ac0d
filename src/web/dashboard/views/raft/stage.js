// The diagram: the nodes on a ring, the links between them, and the messages on the links.
import { h, patch, svg } from '../../../lib/dom.js';
import { formatNumber } from '../../../lib/format.js';
import {
  between, classOf, drawLinks, drawNode, labelOf, laneOf, placeOf, positionOf,
} from '../../../lib/raft/diagram.js';
import { describe } from '../../../lib/raft/model.js';
import { flightMs } from './player.js';

/** @typedef {import('../../../lib/raft/model.js').RaftNode} RaftNode */
/** @typedef {import('../../../lib/raft/diagram.js').Point} Point */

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

    /** @param {import('../../../lib/raft/model.js').Model} model */
    render(model) {
      const nodes = model.nodes;
      const points = nodes.map((_, at) => placeOf(at, nodes.length));
      places = new Map(nodes.map((node, at) => [node.name, points[at]]));
      diagram.classList.toggle('is-crowded', nodes.length > 4);
      diagram.ariaLabel = `Diagram of the cluster. ${nodes.map((n) => `${n.name}: ${describe(n).label}`).join(', ')}.`;
      patch(links, drawLinks(points, (one, other) => isCut(nodes[one]) || isCut(nodes[other])));
      patch(members, nodes.map((node, at) => drawNode(node, points[at])));
      patch(counts, Object.entries(legend).map(([kind, title]) => h('li', { 'data-kind': kind },
        h('span', { class: 'dot' }), title, h('strong', {}, formatNumber(model.counts.get(kind) ?? 0)))));
    },

    /**
     * @param {string} sender
     * @param {import('../../../lib/raft/model.js').Message} message
     * @param {boolean} moves
     */
    send(sender, message, moves) {
      const [from, to] = [places.get(sender), places.get(message.to)];
      if (!from || !to) return;
      const link = `${sender}>${message.to}`;
      const element = h('span', {
        class: classOf(message),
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

/** @param {RaftNode} node */
function isCut({ process }) {
  return process !== undefined && (!process.pid || process.isolated);
}
