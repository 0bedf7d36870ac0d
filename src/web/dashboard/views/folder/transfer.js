// Imports and exports a folder as JSON.
import { ApiError, api } from '../../../lib/api.js';
import { field, notice, textInput } from '../../../lib/components.js';
import { openDialog } from '../../../lib/dialog.js';
import { h } from '../../../lib/dom.js';
import { formatBytes, formatNumber, plural } from '../../../lib/format.js';
import { toast } from '../../../lib/toast.js';
import { planWrites, stepOf } from '../changes/plans.js';
import { describe, fromText, toArray } from '../keys/bytes.js';
import { download } from '../keys/parts.js';
import { decode } from '../keys/store.js';
import { askAndReview } from './actions.js';
import { decodeFile, readJson, writeRecords, writeSettings } from './json-file.js';

/** The most that the page holds of a file or a folder. */
const bytesMax = 64 << 20;
const keysMax = 500_000;
const keysPerRequest = 2000;
const namesMax = 10;

/** @type {import('./actions.js').Action} */
export async function exportFolder(prefix) {
  const format = h('select', {},
    h('option', { value: 'records' }, 'Records: whole keys, with any bytes'),
    h('option', { value: 'settings' }, 'Settings: nested text, like appsettings.json'));
  const withLeased = h('input', { type: 'checkbox' });
  await openDialog({
    title: `Export ${describe(prefix) || 'all keys'}`,
    confirm: 'Download',
    content: [
      field('Format', format, 'Records are exact. In settings, numbers and booleans become strings, every slash nests, '
        + 'and names that count from 0 become a list.'),
      field('Include leased keys', withLeased, 'They belong to running programs. An import would make them permanent.'),
      notice('neutral', 'Secrets are not masked in the file.')],
    async onConfirm(signal) {
      const { revision, pairs } = await readFolder(prefix, signal);
      const kept = pairs.filter(({ lease }) => withLeased.checked || !lease);
      const name = describe(prefix).match(/[\p{L}\p{N}]+/gu)?.join('-') ?? 'keys';
      download(`${name}.json`, [format.value === 'records' ? writeRecords(kept) : writeSettings(kept, prefix)]);
      toast(`Exported ${plural(kept.length, 'key')} at revision ${formatNumber(revision)}.`
        + (kept.length < pairs.length ? ` Skipped ${plural(pairs.length - kept.length, 'leased key')}.` : ''));
    },
  });
  return null;
}

/** @type {import('./actions.js').Action} */
export function importFolder(prefix) {
  const file = h('input', { type: 'file', accept: '.json,application/json', required: true });
  const [stripped, prune] = [textInput(), h('input', { type: 'checkbox' })];
  const title = `Import into ${describe(prefix) || 'the store'}`;

  /** @param {AbortSignal} signal */
  async function plan(signal) {
    const [chosen] = file.files ?? [];
    if (chosen.size > bytesMax) throw new Error(`The file exceeds ${formatBytes(bytesMax)}. Use \`quorate import\`.`);
    const text = decodeFile(new Uint8Array(await chosen.arrayBuffer()));
    const settings = readJson(text, prefix, fromText(stripped.value));
    return planImport(settings, await readFolder(prefix, signal), prune.checked, signal);
  }

  const content = [
    field('JSON file', file, 'Nested settings such as appsettings.json, or the records of an export.'),
    field('Prefix to remove', stripped, 'For records that were exported from another folder, name that folder.'),
    prefix !== '' && field('Delete keys that are not in the file', prune)];
  return askAndReview({ title, content }, (signal) => ({
    title, verb: 'Import', selected: 'all', unchanged: 'The keys already have these values.', plan: () => plan(signal),
  }));
}

/**
 * @param {ReturnType<typeof readJson>} file
 * @param {Awaited<ReturnType<typeof readFolder>>} folder
 * @param {boolean} prunes
 * @param {AbortSignal} signal
 * @returns {Promise<import('../changes/plans.js').Plan>}
 */
async function planImport({ values, leases, lists, warnings }, { revision, pairs }, prunes, signal) {
  const stored = new Map(pairs.map((pair) => [pair.key, pair]));

  // A key with a lease differs even if its value is equal, because an import stores keys without a lease.
  const keys = [...new Set([...values.keys(), ...prunes ? stored.keys() : []])].sort()
    .filter((key) => stored.get(key)?.lease || stored.get(key)?.value !== values.get(key));
  const skipped = await classify(keys, (key) => stored.get(key)?.lease ?? leases.get(key), signal);
  const steps = keys.filter((key) => !skipped.has(key))
    .map((key) => stepOf(key, stored.get(key)?.value ?? null, values.get(key) ?? null));
  const left = prunes ? [] : [...stored.keys()].filter((key) =>
    !values.has(key) && [...key.matchAll(/\/(?=\d+(\/|$))/g)].some(({ index }) => lists.has(key.slice(0, index))));
  const leftOver = `The stored lists keep ${plural(left.length, 'key')} that the file's lists lack: `
    + `${left.slice(0, namesMax).map(describe).join(', ')}${left.length > namesMax ? ' and more' : ''}.`;
  return {
    ...planWrites(steps, revision),
    skipped: [...skipped.values()],
    warnings: [...left.length > 0 ? [leftOver] : [], ...warnings].map((message) => ({ message })),
  };
}

/**
 * Asks the server which keys an import must skip.
 * @param {string[]} keys In key order.
 * @param {(key: string) => string | undefined} leaseOf
 * @param {AbortSignal} signal
 */
async function classify(keys, leaseOf, signal) {
  /** @type {Map<string, {key: string, message: string}>} */
  const skipped = new Map();
  for (let at = 0; at < keys.length; at += keysPerRequest) {
    // One key is sent again, because the version key of a membership table is recognized by the row before it.
    const json = keys.slice(Math.max(0, at - 1), at + keysPerRequest)
      .map((key) => ({ key: btoa(key), lease: leaseOf(key) }));
    const found = decode(await api('ui/api/classify', { query: { encoding: 'base64' }, json, signal }));
    for (const skip of found.skipped) skipped.set(skip.key, skip);
  }

  return skipped;
}

/**
 * Reads all keys of a folder at one revision.
 * @param {string} prefix
 * @param {AbortSignal} signal
 */
async function readFolder(prefix, signal) {
  const query = { prefix: prefix !== '' && toArray(prefix), encoding: 'base64', verbose: true, max_bytes: 1 << 20 };

  /** @type {{key: string, value: string, lease?: string}[]} */
  const pairs = [];
  for (let bytes = 0, cursor = '', revision = 0; bytes <= bytesMax && pairs.length <= keysMax;) {
    const page = decode(await api('range', { query: { ...query, cursor: cursor || null }, signal }));
    if (page.error) throw new ApiError(500, page.error);
    for (const pair of page.kvs) {
      pairs.push(pair);
      bytes += pair.key.length + pair.value.length;
    }

    [cursor, revision] = [page.cursor, revision || page.revision];
    if (!page.more) return { revision, pairs };
  }

  throw new Error('This folder is too large for the dashboard. Use `quorate export` or `quorate import`.');
}
