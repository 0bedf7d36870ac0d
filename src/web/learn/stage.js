// The diagram of one frame, with the election timers and the messages in flight.
import { h, patch, svg } from '../lib/dom.js';
import { between, classOf, drawLinks, drawNode, labelOf, laneOf, placeOf } from '../lib/raft/diagram.js';
import { describe } from '../lib/raft/model.js';
import { openMessage } from './message.js';

/** @typedef {import('./server.js').LabNode} LabNode */
/** @typedef {import('./server.js').Frame} Frame */

/**
 * A node in the form that the Raft view draws.
 * @param {LabNode} node
 * @param {Frame} frame
 * @returns {import('../lib/raft/model.js').RaftNode}
 */
export function toRaftNode({ name, role, term, commit, voters, learners, isPaused }, { nodes, cuts }) {
  const others = nodes.filter((other) => other.name !== name);
  const isolated = others.length > 0 && others.every((other) =>
    cuts.includes(`${name}>${other.name}`) && cuts.includes(`${other.name}>${name}`));
  return {
    name,
    process: { pid: role === 'down' ? undefined : 1, started: role !== 'down', paused: isPaused, isolated },
    state: { role, term, commit, voters, learners, last: 0, terms: [] },
  };
}

/** @param {import('./lab.js').Lab} lab */
export function createStage(lab) {
  const links = svg('svg', { class: 'raft-links' });
  const [members, messages] = [h('div', { class: 'raft-layer' }), h('div', { class: 'raft-layer' })];
  const element = h('div', { class: 'raft-stage', role: 'img' },
    h('div', { class: 'raft-ring', 'aria-hidden': true }, links, members, messages));

  return {
    element,

    render() {
      const { frame, recording } = lab.run;
      const { nodes, cuts } = frame;
      const points = nodes.map((_, at) => placeOf(at, nodes.length));
      const drawn = nodes.map((node) => toRaftNode(node, frame));
      element.classList.toggle('is-crowded', nodes.length > 3);
      element.style.setProperty('--glide', `${lab.isPlaying ? Math.min(lab.frameMs, 450) : 200}ms`);
      element.ariaLabel = `Diagram of the cluster. ${drawn.map((n) => `${n.name}: ${describe(n).label}`).join(', ')}.`;
      patch(links, drawLinks(points, (one, other) => [[one, other], [other, one]]
        .some(([from, to]) => nodes[to].role === 'down' || cuts.includes(`${nodes[from].name}>${nodes[to].name}`))));
      patch(members, nodes.map(({ name, timer }, at) => {
        const node = drawNode(drawn[at], points[at]);
        const ring = svg('circle', {
          cx: 50, cy: 50, r: 47, pathLength: recording.timerMax,
          style: { 'stroke-dasharray': `${timer ?? 0} ${recording.timerMax}` },
        });
        node.append(h('span', { class: 'lab-timer', onclick: () => lab.update(() => (lab.selected = name)) },
          svg('svg', { viewBox: '0 0 100 100' }, ring)));
        return node;
      }));

      const placeOfNode = (/** @type {string} */ name) => points[nodes.findIndex((node) => node.name === name)];
      patch(messages, frame.messages.map((message, at) => {
        const [from, to] = [placeOfNode(message.from), placeOfNode(message.to)];
        if (!from || !to) return null;
        const elapsed = Math.min(1, (frame.now - message.sentAt) / Math.max(1, message.dueAt - message.sentAt - 1));
        const { x, y } = between(from, to, 0.34 + (message.dropped ? 0.16 : 0.32) * elapsed);
        const isDot = message.kind === 'heartbeat';
        const stacked = frame.messages.slice(0, at).filter((other) => other.from === message.from
          && other.to === message.to && other.sentAt === message.sentAt && (other.kind === 'heartbeat') === isDot);
        return h('span', {
          class: classOf(message),
          'data-kind': message.kind,
          'data-key': message.id,
          title: `${message.type}. Click to open it.`,
          style: {
            '--x': `${x}%`, '--y': `${y}%`, '--from-x': `${from.x}%`, '--from-y': `${from.y}%`,
            margin: isDot ? 0 : laneOf(from, to), translate: `0 ${stacked.length * (isDot ? 12 : 21)}px`,
          },
          onclick: () => openMessage(lab, message),
        }, labelOf(message));
      }));
    },
  };
}
