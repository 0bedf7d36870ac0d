// The Usage view: the busiest clients, and usage against the limits of policies.
import { api } from '../../../lib/api.js';
import { currentCluster, onCluster } from '../../../lib/cluster.js';
import { button, card, emptyState, pageHeader, sentence } from '../../../lib/components.js';
import { loadStyles, patch } from '../../../lib/dom.js';
import { Resource, throttled } from '../keys/live.js';
import { placeholder } from '../keys/parts.js';
import { limitCards } from './limits.js';
import { editPolicy } from './policy-form.js';
import { createTop } from './top.js';

await loadStyles(import.meta.resolve('./usage.css'));

/** @param {import('../../views.js').ViewContext} context */
export function mount({ root, signal }) {
  const top = createTop(render, signal);

  /** @type {Resource<import('./limits.js').Policies>} */
  const policies = new Resource((own) => api('policies', { signal: own }), render, signal);
  const reload = () => policies.load();

  /** @param {'Prefix' | 'User'} kind */
  const add = (kind) => button(`${kind} policy`, { icon: 'plus', onclick: () => editPolicy(kind).then(reload) });

  function render() {
    const denial = currentCluster()?.adminDenial;
    patch(root,
      pageHeader('Usage', 'The busiest clients, and how close prefixes and users are to their limits.',
        !denial && [add('Prefix'), add('User')]),
      denial ? card({}, emptyState('lock', 'Only administrators can see top clients', sentence(denial))) : top.card(),
      policies.data ? limitCards(policies.data, reload)
        : card({ title: 'Limits', flush: true }, placeholder(policies.error)));
  }

  // Policies need a quorum, and waiting for one must not delay the top clients.
  const [loadTop, loadPolicies] = [throttled(top.load, signal), throttled(reload, signal)];
  render();
  onCluster(({ adminDenial }) => {
    if (!adminDenial) loadTop();
    loadPolicies();
  }, signal);
}
