// Imports and exports a folder as JSON.
import { ApiError, api } from '../../lib/api.js';
import { field, notice, textInput } from '../../lib/components.js';
import { openDialog } from '../../lib/dialog.js';
import { h } from '../../lib/dom.js';
import { formatBytes, formatNumber, plural } from '../../lib/format.js';
import { toast } from '../../lib/toast.js';
import { planWrites, stepOf } from '../changes/plans.js';
import { describe, fromText, toArray } from '../keys/bytes.js';
import { download } from '../keys/parts.js';
import { decode } from '../keys/store.js';
import { askAndReview } from './actions.js';
import { decodeFile, readJson, writeRecords, writeSettings } from './json-file.js';

/** The most that the page holds of a file or a folder. */
const bytesMax = 64 << 20;
const keysMax = 500_000;

/** An import skips the same keys as the server's plans; see EditRules and OrleansKeys. */
const MEMBERSHIP_ROW = /^(.*\/clusters\/[^/]*\/)(silos|heartbeats)\/(?=[^/]*:)[^/@]*@[^/]*$/s;
const MEMBERSHIP_VERSION = /^orleans\/(.*\/)?clusters\/[^/]*\/version$/s;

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
      field('Format', format),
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
    return planImport(settings, await readFolder(prefix, signal), prune.checked);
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
 * @returns {import('../changes/plans.js').Plan}
 */
function planImport({ values, leased, ignored }, { revision, pairs }, prunes) {
  const stored = new Map(pairs.map((pair) => [pair.key, pair]));
  const keys = [...new Set([...values.keys(), ...stored.keys()])].sort();
  const versions = new Set(keys.map((key) => MEMBERSHIP_ROW.exec(key)?.[1].concat('version')));
  const steps = [];
  const skipped = [];
  for (const key of keys) {
    const [old, value] = [stored.get(key), values.get(key) ?? null];
    if (old?.value === value || (value === null && !prunes)) continue;
    const isMembership = MEMBERSHIP_ROW.test(key) || MEMBERSHIP_VERSION.test(key) || versions.has(key);
    if (old?.lease) skipped.push({ key, message: `it belongs to lease ${old.lease.padStart(16, '0')}` });
    else if (leased.has(key)) skipped.push({ key, message: 'it had a lease when it was exported' });
    else if (isMembership) skipped.push({ key, message: 'it belongs to an Orleans membership table' });
    else steps.push(stepOf(key, old?.value ?? null, value));
  }

  const message = `Nulls, empty objects and empty arrays are not stored. The file has ${formatNumber(ignored)}.`;
  return { ...planWrites(steps, revision), skipped, warnings: ignored > 0 ? [{ message }] : [] };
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
