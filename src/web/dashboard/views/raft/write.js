// The form that writes a key, through the same API and with the same permissions as any client.
import { ApiError, api } from '../../../lib/api.js';
import { button, field } from '../../../lib/components.js';
import { h, patch } from '../../../lib/dom.js';
import { formatLatency, messageOf } from '../../../lib/format.js';

export function createWriteForm() {
  const key = h('input', { value: 'color', required: true, autocomplete: 'off', spellcheck: 'false' });
  const value = h('input', { value: 'green', autocomplete: 'off', spellcheck: 'false' });
  const via = h('select', {});
  const result = h('div', { class: 'raft-write-result', role: 'status' });
  let latest = 0;

  /** @param {SubmitEvent} event */
  async function write(event) {
    event.preventDefault();
    const [own, started, name] = [++latest, performance.now(), key.value];
    patch(result, h('p', { class: 'tone-neutral' }, 'Waiting for a majority to store the write…'));
    const outcome = await api('key', {
      json: { [name]: value.value },
      query: { timeout: '5s', wait: '5s' },
      headers: via.value ? { 'Quorate-Dev-Node': via.value } : {},
    }).then(
      () => h('p', { class: 'tone-ok' }, `Wrote “${name}” in ${formatLatency(performance.now() - started)}.`),
      (error) => h('p', { class: 'tone-danger' }, explain(error)));
    if (own === latest) patch(result, outcome);
  }

  return {
    element: h('form', { class: 'raft-write', 'aria-label': 'Write a key', onsubmit: write },
      field('Key', key), field('Value', value), field('Send to', via),
      button('Write', { type: 'submit', kind: 'primary', icon: 'edit' }), result),

    /** @param {import('../../../lib/raft/model.js').RaftNode[]} nodes */
    render(nodes) {
      patch(via, h('option', { value: '' }, 'Any node'),
        nodes.filter((node) => node.process).map(({ name }) => h('option', { value: name }, name)));
    },
  };
}

/** @param {unknown} error */
function explain(error) {
  const { code, outcome } = error instanceof ApiError ? error : { code: null, outcome: null };

  // The node's own messages for these explain how to recover from lost disks, which is not the problem here.
  const cause = code === 'no_leader' ? 'The node knows no leader.'
    : code === 'timeout' ? 'No majority confirmed the write in time.' : messageOf(error);
  return `${cause} ${outcome === 'unknown' ? 'A later leader may commit or discard it.' : 'Nothing was written.'}`;
}
