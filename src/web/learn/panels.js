// The safety properties, the clients' requests and the events of a run.
import { badge, button } from '../lib/components.js';
import { h } from '../lib/dom.js';
import { icon } from '../lib/icons.js';
import { timelineItems } from '../lib/raft/timeline.js';

/** @typedef {import('./server.js').Frame} Frame */

const eventsMax = 100;

const properties = [
  ['ElectionSafety', 'Election Safety', 'A term has at most one leader.'],
  ['LeaderAppendOnly', 'Leader Append-Only', 'A leader never changes or deletes entries in its own log.'],
  ['LogMatching', 'Log Matching', 'If two logs have an entry with the same index and term, they are equal up to it.'],
  ['LeaderCompleteness', 'Leader Completeness', 'A leader has every entry that was committed in an earlier term.'],
  ['StateMachineSafety', 'State Machine Safety', 'No two nodes apply different entries at the same index.'],
  ['LinearizableReads', 'Consistent reads', 'Unless its level is stale, a read sees all earlier writes.'],
];

/** @type {Record<string, import('../lib/components.js').Tone>} */
const requestTones = { waiting: 'warn', done: 'ok', stale: 'danger', failed: 'danger', unknown: 'neutral' };

/** @param {Frame} frame */
export function safetyRows({ violations }) {
  return properties.map(([id, name, meaning]) => h('li', { class: violations[id] ? 'tone-danger' : 'tone-ok' },
    h('button', { type: 'button', popovertarget: id },
      icon(violations[id] ? 'error' : 'checkCircle'), name, h('span', {}, violations[id] ? 'broken' : 'holds')),
    h('p', { id, popover: true }, h('strong', {}, `${name}. `), meaning, violations[id] && ` ${violations[id]}`)));
}

/** @param {Frame} frame */
export function requestRows({ requests }) {
  return requests.map((request) => h('li', {}, request.text, outcomeBadge(request)));
}

/** @param {import('./server.js').ClientRequest} request */
export function outcomeBadge({ outcome, status }) {
  return badge(outcome, requestTones[status]);
}

/**
 * The verdicts on the prediction and on safety, for a screen that is too small to keep their cards in view.
 * @param {import('./run.js').Run} run
 * @param {() => void} showResult
 */
export function verdicts({ verdict, frame }, showResult) {
  return [
    Object.keys(frame.violations).length > 0 ? badge('Safety is broken', 'danger', { icon: 'error' })
      : badge('Safety holds', 'ok', { icon: 'checkCircle' }),
    verdict && button(`${verdict}: see why`, { small: true, onclick: showResult }),
  ];
}

/** @param {Frame[]} frames All frames up to the current one. */
export function eventRows(frames) {
  const events = frames.flatMap(({ events, now }) => events.map((event) => ({ ...event, at: now })))
    .map((event, id) => ({
      ...event, id, source: `${event.method ? `RaftCore.${event.method} · ` : ''}docs/raft/${event.note}.md`,
    }));
  return events.length === 0 ? h('li', { class: 'lab-quiet muted' }, 'Each event appears here, with its reason.')
    : timelineItems(events.slice(-eventsMax).reverse(), (at) => `tick ${at}`);
}
