import { button } from '../lib/components.js';
import { closeDialogs, openDialog } from '../lib/dialog.js';
import { h } from '../lib/dom.js';
import { isOffline } from './server.js';

/** @type {Record<string, string>} The kinds of messages that the Raft paper does not have as such. */
const origins = {
  heartbeat: 'In the Raft paper, a heartbeat is an AppendEntries without entries.',
  commit: 'In the Raft paper, the commit index travels with the next AppendEntries.',
  forward: 'In the Raft paper, a follower redirects the client instead.',
  'pre-vote': 'Pre-vote is an extension from the Raft thesis.',
  read: 'The read index is an extension from the Raft thesis.',
};

/** @param {import('./server.js').Message} message */
export function nameOf({ name, granted }) {
  return granted === undefined ? name : `${name} response`;
}

/**
 * Pauses, and shows a message with what can be done to it.
 * @param {import('./lab.js').Lab} lab
 * @param {import('./server.js').Message} message
 */
export function openMessage(lab, message) {
  const { id, type, kind, from, to, term, text, sentAt, dueAt, dropped } = message;
  const { at } = lab.run;
  lab.pause(() => lab.run.seek(at));
  const isForward = type === 'ForwardedProposals';
  const actions = [['Drop', 'drop'], ['Delay', 'delay'], ['Duplicate', 'duplicate'], ['Deliver now', 'deliver']]
    .filter(([, verb]) => !isForward || verb !== 'duplicate');
  return openDialog({
    title: `${nameOf(message)} from ${from} to ${to}`,
    content: [
      h('blockquote', { class: 'lab-quote' }, text),
      h('p', { class: 'muted' }, `It carries term ${term}, and was sent at tick ${sentAt}. `,
        dropped ? `It is lost if ${to} is still unreachable at tick ${dueAt}.` : `It arrives at tick ${dueAt}.`),
      h('p', { class: 'muted' }, origins[kind], ' Quorate calls this message ', h('code', {}, type), '.'),
      isForward && h('p', { class: 'muted' }, 'It cannot be duplicated: a real node forwards a write only once.'),
      !isOffline && h('div', { class: 'row' }, actions.map(([label, verb]) => button(label, {
        onclick() {
          closeDialogs();
          lab.act(`${verb} m${id}`);
        },
      }))),
    ],
  });
}
