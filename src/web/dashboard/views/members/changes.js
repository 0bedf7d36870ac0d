// The dialogs that change the membership. Each shows the quorum before and after, and keeps that up to date.
import { api } from '../../../lib/api.js';
import { onCluster } from '../../../lib/cluster.js';
import { field } from '../../../lib/components.js';
import { openDialog } from '../../../lib/dialog.js';
import { h, patch } from '../../../lib/dom.js';
import { toast } from '../../../lib/toast.js';
import { quorumChange } from './quorum.js';

/** @typedef {import('../../../lib/cluster.js').Member} Member */
/** @typedef {import('./quorum.js').Seat} Seat */

export function addMember() {
  const plain = { required: true, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false' };
  const name = h('input', { ...plain, placeholder: 'n4' });
  const address = h('input', { ...plain, placeholder: 'http://10.0.0.4:2380' });
  const learner = h('input', { type: 'checkbox' });
  return confirmChange({
    title: 'Add a member',
    content: [
      h('p', { class: 'muted' }, 'First start the new node with ', h('code', {}, '--initial-cluster-state existing'),
        '. It joins as a learner, and becomes a voter once it has caught up.'),
      h('div', { class: 'member-fields' }, field('Name', name), field('Peer URL', address)),
      field('Keep it a learner', learner, 'A learner receives the log but does not vote until you promote it.'),
    ],
    confirm: 'Add member',
    after: (members) =>
      [...members, { label: name.value, state: learner.checked ? 'learner' : 'voter', isUp: true, leader: false }],
    async onConfirm() {
      const json = { name: name.value.trim(), address: address.value.trim(), learner: learner.checked };
      await api('members', { json });
      toast(`Added ${json.name}.`);
    },
  });
}

/** @param {Member} member */
export function promoteMember({ id, label }) {
  return confirmChange({
    title: `Promote ${label}?`,
    content: h('p', { class: 'muted' }, 'The learner becomes a voter and counts toward the quorum.'),
    confirm: 'Promote',
    after: (members) => members.map((one) => (one.id === id ? { ...one, state: 'voter' } : one)),
    async onConfirm() {
      await api(`members/${id}/promote`, { method: 'POST' });
      toast(`Promoted ${label}.`);
    },
  });
}

/** @param {Member} member */
export function removeMember({ id, label, isSelf, leader }) {
  return confirmChange({
    title: `Remove ${label}?`,
    content: h('p', { class: 'muted' },
      'The node keeps its files, but can only return after its data directory has been reset. ',
      leader && 'It is the leader, so another member takes over. ',
      isSelf && 'It serves this page, so continue on another member afterward.'),
    confirm: 'Remove',
    danger: true,
    after: (members) => members.filter((one) => one.id !== id),
    async onConfirm() {
      await api(`members/${id}`, { method: 'DELETE' });
      toast(`Removed ${label}.`);
    },
  });
}

/** @param {Member} member */
export function transferLeadership({ id, label }) {
  return confirmChange({
    title: `Make ${label} the leader?`,
    content: h('p', { class: 'muted' },
      'The leader brings it up to date and then hands over. Writes pause briefly, and the quorum stays the same.'),
    confirm: 'Transfer leadership',
    after: (members) => members.map((one) => ({ ...one, leader: one.id === id })),
    async onConfirm() {
      await api('ui/api/leader', { json: { to: id } });
      toast(`Transferred the leadership to ${label}.`);
    },
  });
}

/** @param {import('../../../lib/dialog.js').DialogOptions & {after: (members: Member[]) => Seat[]}} options */
async function confirmChange({ after, content, ...options }) {
  const [open, preview] = [new AbortController(), h('div', { class: 'stack' })];
  /** @type {Member[]} */
  let members = [];
  let isSending = false;
  const render = () => patch(preview, quorumChange(members, after(members)));

  // While the request is under way, the members may already include its change.
  onCluster((cluster) => {
    if (!isSending) members = cluster.members;
    render();
  }, open.signal);
  await openDialog({
    ...options,
    content: [h('div', { class: 'stack', onchange: render }, content), preview],
    async onConfirm(closed) {
      isSending = true;
      try {
        await options.onConfirm?.(closed);
      } finally {
        isSending = false;
      }
    },
  });
  open.abort();
}
