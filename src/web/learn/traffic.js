// The messages in flight, each on its link with its name and direction.
import { h } from '../lib/dom.js';
import { icon } from '../lib/icons.js';
import { between, classOf } from '../lib/raft/diagram.js';
import { nameOf, openMessage } from './message.js';

/** @typedef {{x: number, y: number, width: number, height: number}} Box Its center and its size, in pixels. */

// The size of a label is estimated, because measuring each one would lay out the page again.
const letterWidth = 6.6;
const labelPadding = 26;
const labelHeight = 21;

/** How far a label may move to avoid the others: along its link as a share of it, and up or down in pixels. */
const shifts = [0, 11, -11, 22, -22, 44, -44]
  .flatMap((down) => [0, 0.08, -0.08, 0.16, -0.16, 0.24, -0.24].map((along) => ({ along, down })));

/**
 * @param {import('./lab.js').Lab} lab
 * @param {Map<string, Box>} nodes
 */
export function drawMessages(lab, nodes) {
  const { messages, now } = lab.run.frame;

  /** @type {Box[]} */
  const labels = [];
  return messages.map((message) => {
    const [from, to] = [nodes.get(message.from), nodes.get(message.to)];
    if (!from || !to) return null;

    const elapsed = Math.min(1, (now - message.sentAt) / Math.max(1, message.dueAt - message.sentAt - 1));
    const share = 0.4 + (message.dropped ? 0.1 : 0.22) * elapsed;
    const label = message.kind === 'heartbeat' && lab.isPlaying ? '' : labelOf(message);
    let place = between(from, to, share);
    if (label) {
      const size = { width: labelPadding + letterWidth * label.length, height: labelHeight };
      const box = leastCovered(shifts.map(({ along, down }) => {
        const { x, y } = between(from, to, share + along);
        return { x, y: y + down, ...size };
      }), [...nodes.values(), ...labels]);
      labels.push(box);
      place = box;
    }

    const title = `${nameOf(message)} ${message.from}→${message.to}`;
    return h('button', {
      type: 'button',
      class: classOf(message),
      'data-kind': message.kind,
      'data-key': message.id,
      'aria-label': title,
      title,
      style: {
        '--x': `${place.x}px`, '--y': `${place.y}px`, '--from-x': `${from.x}px`, '--from-y': `${from.y}px`,
        '--heading': `${Math.atan2(to.y - from.y, to.x - from.x)}rad`,
      },
      onclick: () => openMessage(lab, message),
    }, label && [icon('arrow'), label]);
  });
}

/** @param {import('./server.js').Message} message */
function labelOf({ name, granted }) {
  if (granted === undefined) return name;
  return `${name} ${granted ? '✓' : '✗'}`;
}

/**
 * @param {Box[]} choices In the order of preference.
 * @param {Box[]} taken
 */
function leastCovered(choices, taken) {
  const covered = choices.map((choice) => taken.reduce((sum, other) => sum + overlap(choice, other), 0));
  return choices[covered.indexOf(Math.min(...covered))];
}

/**
 * @param {Box} one
 * @param {Box} other
 */
function overlap(one, other) {
  return Math.max(0, (one.width + other.width) / 2 - Math.abs(one.x - other.x))
    * Math.max(0, (one.height + other.height) / 2 - Math.abs(one.y - other.y));
}
