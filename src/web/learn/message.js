import { button } from '../lib/components.js';
import { closeDialogs, openDialog } from '../lib/dialog.js';
import { h } from '../lib/dom.js';
import { isOffline } from './server.js';

/**
 * Pauses, and shows a message with what can be done to it.
 * @param {import('./lab.js').Lab} lab
 * @param {import('./server.js').Message} message
 */
export function openMessage(lab, { id, type, from, to, term, text, sentAt, dueAt, dropped }) {
  const { at } = lab.run;
  lab.pause(() => lab.run.seek(at));
  const isForward = type === 'ForwardedProposals';
  const actions = [['Drop', 'drop'], ['Delay', 'delay'], ['Duplicate', 'duplicate'], ['Deliver now', 'deliver']]
    .filter(([, verb]) => !isForward || verb !== 'duplicate');
  return openDialog({
    title: `${type} from ${from} to ${to}`,
    content: [
      h('blockquote', { class: 'lab-quote' }, text),
      h('p', { class: 'muted' }, `It carries term ${term}, and was sent at tick ${sentAt}. `,
        dropped ? `It cannot reach ${to}, and will be lost at tick ${dueAt}.` : `It arrives at tick ${dueAt}.`),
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
