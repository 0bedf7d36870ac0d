// The policies of prefixes and users, with their usage.
import { currentCluster } from '../../../lib/cluster.js';
import { badge, button, card, command, emptyState, table } from '../../../lib/components.js';
import { h } from '../../../lib/dom.js';
import { formatBytes, formatDuration, formatNumber } from '../../../lib/format.js';
import { fromText } from '../keys/bytes.js';
import { linkTo, meter, nameText } from '../keys/parts.js';
import { deletePolicy, editPolicy, subjectOf } from './policy-form.js';

/**
 * @typedef {object} Policies The response of `GET /policies`. A limit of 0 is not set.
 * @property {{prefixBase64: string, keepHistorySeconds: number, maxBytes: number, maxKeys: number,
 *   usedBytes: number, usedKeys: number, storedBytes: number, maxStoredBytes: number}[]} prefixes
 * @property {{user: string, maxRequestsPerSecond: number, maxWatchers: number, maxLeases: number,
 *   usedWatchers: number, usedLeases: number}[]} users
 */

const warningShare = 0.8;

/** @param {Policies} policies @param {() => void} onChanged */
export function limitCards({ prefixes, users }, onChanged) {
  if (prefixes.length + users.length === 0) {
    return card({ title: 'Limits', flush: true }, emptyState('gauge', 'No policies',
      'A policy limits a prefix or a user, or keeps the history of a prefix for longer.',
      command('quorate policy set --help')));
  }

  return [
    prefixes.length > 0 && card({ title: 'Prefix limits', flush: true, class: 'usage' }, table('Prefix limits', [
      { title: 'Prefix', cell: (row) => prefixLink(atob(row.prefixBase64)) },
      { title: 'Size', cell: (row) => usage(row.usedBytes, row.maxBytes, formatBytes) },
      { title: 'Keys', cell: (row) => usage(row.usedKeys, row.maxKeys) },
      { title: 'With history', cell: (row) => usage(row.storedBytes, row.maxStoredBytes, formatBytes) },
      { title: 'Keeps history', cell: (row) => setting(row.keepHistorySeconds, formatDuration, 'until compaction') },
      ...actionColumns('Prefix', onChanged),
    ], prefixes, (row) => row.prefixBase64)),
    users.length > 0 && card({ title: 'User limits', flush: true, class: 'usage' }, table('User limits', [
      { title: 'User', cell: (row) => nameText(fromText(row.user)) },
      { title: 'Watchers', cell: (row) => usage(row.usedWatchers, row.maxWatchers) },
      { title: 'Leases', cell: (row) => usage(row.usedLeases, row.maxLeases) },
      { title: 'Max requests/s', cell: (row) => setting(row.maxRequestsPerSecond, formatNumber, 'no limit') },
      ...actionColumns('User', onChanged),
    ], users, (row) => row.user), h('p', { class: 'history-end hint' },
      `Each member enforces these limits separately. This is the usage on ${currentCluster()?.self.me.id}.`))];
}

/**
 * @param {'Prefix' | 'User'} kind
 * @param {() => void} onChanged
 * @returns {import('../../../lib/components.js').Column<import('./policy-form.js').Policy>[]}
 */
function actionColumns(kind, onChanged) {
  const options = /** @type {const} */ ({ iconOnly: true, kind: 'ghost', small: true });
  return currentCluster()?.adminDenial ? [] : [{
    title: 'Actions',
    kind: 'actions',
    cell: (row) => h('div', { class: 'row' },
      button(`Edit the policy for ${subjectOf(row)}`,
        { ...options, icon: 'edit', onclick: () => editPolicy(kind, row).then(onChanged) }),
      button(`Delete the policy for ${subjectOf(row)}`,
        { ...options, icon: 'trash', onclick: () => deletePolicy(row).then(onChanged) })),
  }];
}

/** @param {string} prefix */
const prefixLink = (prefix) =>
  h('a', { class: 'key-link', href: linkTo('prefix', prefix) }, prefix === '' ? 'All keys' : nameText(prefix));

/** @param {number} value @param {(value: number) => string} format @param {string} unset */
const setting = (value, format, unset) => (value > 0 ? format(value) : h('span', { class: 'muted' }, unset));

/** @param {number} used @param {number} max @param {(value: number) => string} format */
function usage(used, max, format = formatNumber) {
  const amount = h('span', {}, format(used),
    h('span', { class: 'hint' }, max > 0 ? ` of ${format(max)}` : ' (no limit)'));
  if (max === 0) return amount;
  const tone = used >= max ? 'danger' : used >= warningShare * max ? 'warn' : 'ok';
  return h('div', { class: `row tone-${tone}` }, meter(used / max), amount,
    tone !== 'ok' && badge(used > max ? 'Over limit' : used === max ? 'At limit' : 'Near limit', tone));
}
