// The busiest users, addresses and prefixes of the cluster.
import { api } from '../../../lib/api.js';
import { currentCluster } from '../../../lib/cluster.js';
import { badge, card, emptyState, notice, segmented, sentence, table } from '../../../lib/components.js';
import { h } from '../../../lib/dom.js';
import { formatBytes, formatCompact, formatLatency, formatNumber, plural } from '../../../lib/format.js';
import { hrefOf } from '../../../lib/route.js';
import { fromText } from '../keys/bytes.js';
import { Resource } from '../keys/live.js';
import { meter, nameText, placeholder } from '../keys/parts.js';

/** @typedef {{name: string, requests: number, bytes: number, seconds: number, rejected: number}} Total */

/**
 * @typedef {Record<'users' | 'addresses' | 'prefixes', Total[]>
 *   & {windowSeconds: number, members: {id: string, name: string, error?: string}[]}} Top
 */

const groups = /** @type {const} */ ({
  Users: { list: 'users', title: 'User' },
  Addresses: { list: 'addresses', title: 'Address' },
  Prefixes: { list: 'prefixes', title: 'Prefix' },
});
const measures = /** @type {const} */ ({ Requests: 'requests', Bytes: 'bytes', Time: 'seconds' });

/**
 * @param {() => void} onChange
 * @param {AbortSignal} signal
 */
export function createTop(onChange, signal) {
  const hasUsers = Boolean(currentCluster()?.user);

  /** @type {(keyof typeof groups)[]} */
  const choices = hasUsers ? ['Users', 'Addresses', 'Prefixes'] : ['Addresses', 'Prefixes'];
  let [group] = choices;

  /** @type {keyof typeof measures} */
  let order = 'Requests';

  /** @type {Resource<Top>} */
  const top = new Resource((own) => api('top', { query: { by: order.toLowerCase() }, signal: own }), onChange, signal);

  /** @param {Total} row */
  function nameOf({ name }) {
    // The author of a change is its user if it has one, and otherwise its address.
    const filter = group === 'Prefixes' ? { prefix: name } : group === choices[0] && { author: name };
    const text = nameText(fromText(name));
    return filter ? h('a', { class: 'key-link', href: hrefOf('changes', filter), title: 'Show changes' }, text) : text;
  }

  /** @param {Top} data */
  function content({ windowSeconds, members, [groups[group].list]: rows }) {
    const [period, measure] = [`the last ${plural(windowSeconds, 'second')}`, measures[order]];
    const most = Math.max(...rows.map((row) => row[measure]));
    const missing = members.filter((member) => member.error);
    return [
      h('div', {}, missing.length > 0 && h('div', { class: 'placeholder' },
        notice('warn', `These figures omit ${plural(missing.length, 'member')}`,
          missing.map(({ id, name, error }) => h('p', {}, h('strong', {}, name || id), ': ', sentence(error)))))),
      rows.length === 0 ? emptyState('activity', 'No requests', `None were counted in ${period}.`) : [
        table('Top clients', [
          {
            title: groups[group].title,
            cell: (row) => h('div', { class: 'usage-cell tone-info' }, meter(most && row[measure] / most), nameOf(row)),
          },
          { title: 'Requests/s', kind: 'number', cell: (row) => formatCompact(row.requests / windowSeconds) },
          { title: 'Bytes/s', kind: 'number', cell: (row) => formatBytes(row.bytes / windowSeconds) },
          { title: 'Total time', kind: 'number', cell: (row) => formatLatency(1000 * row.seconds) },
          {
            title: 'Rejected',
            kind: 'number',
            cell: ({ rejected }) => rejected && badge(formatNumber(rejected), 'danger'),
          },
        ], rows, (row) => row.name),
        h('p', { class: 'history-end hint' }, `Across the cluster, in ${period}.`)]];
  }

  return {
    load: () => top.load(),
    card: () => card({
      title: 'Top clients',
      actions: [
        segmented('Group by', choices, group, (choice) => {
          group = choice;
          onChange();
        }),
        segmented('Sort by', ['Requests', 'Bytes', 'Time'], order, (choice) => {
          order = choice;
          onChange();
          top.load();
        })],
      flush: true,
      class: 'usage',
    }, top.data ? content(top.data) : placeholder(top.error)),
  };
}
