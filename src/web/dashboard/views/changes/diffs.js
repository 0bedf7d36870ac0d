// A list of keys, each with the difference between two of its states.
import { h } from '../../../lib/dom.js';
import { formatBytes } from '../../../lib/format.js';
import { diffView } from '../keys/viewer.js';

/** @typedef {import('./requests.js').KeyDiff} KeyDiff */

/** Excerpt.KeyBytesMax on the server, which does not cut keys in the history routes. */
const keyBytesMax = 4096;

/** @param {string} key @returns {import('../keys/store.js').Name} */
export const nameOf = (key) => ({ key: key.slice(0, keyBytesMax), keySize: key.length });

/**
 * @param {KeyDiff[]} diffs
 * @param {(diff: KeyDiff) => import('../../../lib/dom.js').Child} heading
 * @param {(diff: KeyDiff) => boolean} [isCompacted] Whether the earlier state is unknown.
 */
export const diffList = (diffs, heading, isCompacted) => h('ul', { class: 'key-diffs', 'aria-label': 'Changed keys' },
  diffs.map((diff) => h('li', {}, heading(diff),
    isCompacted?.(diff)
      ? [h('p', { class: 'hint' }, 'The previous version was compacted.'), diff.after && difference(diff)]
      : difference(diff))));

/** @param {KeyDiff} diff */
function difference({ key, before, after, valuesOmitted }) {
  const sizes = [before, after].flatMap((state) => (state ? formatBytes(state.size) : []));
  return [
    valuesOmitted
      ? h('p', { class: 'muted' }, `The preview is too large to include this value (${sizes.join(' to ')}).`)
      : diffView(key, before?.value ?? '', after?.value ?? ''),
    after && (before?.lease ?? null) !== after.lease
      && h('p', { class: 'hint' }, `Lease: ${before?.lease ?? 'none'} → ${after.lease ?? 'none'}`)];
}
