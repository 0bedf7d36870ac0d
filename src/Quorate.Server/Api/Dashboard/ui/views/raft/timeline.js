import { h } from '../../lib/dom.js';
import { formatTime } from '../../lib/format.js';
import { icon } from '../../lib/icons.js';

/** @type {Record<string, [import('../../lib/components.js').Tone, import('../../lib/icons.js').IconName]>} */
const looks = {
  fault: ['danger', 'alert'],
  recovery: ['info', 'play'],
  election: ['warn', 'promote'],
  leader: ['ok', 'crown'],
  follower: ['info', 'server'],
  commit: ['ok', 'check'],
  log: ['neutral', 'history'],
};

/** @param {import('./model.js').TimelineEntry[]} entries Newest first. */
export function timelineItems(entries) {
  return entries.map(({ id, at, kind, text, why }, position) => {
    const [tone, name] = looks[kind];
    return h('li', { class: `tone-${tone}`, 'data-key': id },
      h('span', { class: 'raft-event-icon' }, icon(name)),
      h('time', {}, `${formatTime(at)}.${String(Math.floor(at) % 1000).padStart(3, '0')}`),
      h('p', { class: 'raft-event-text' }, text),
      why !== entries[position - 1]?.why && h('p', { class: 'raft-event-why' }, why));
  });
}
