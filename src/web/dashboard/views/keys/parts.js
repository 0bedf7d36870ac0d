// Elements that the views of keys, changes, leases, locks and usage share.
import { button, errorNotice, notice } from '../../../lib/components.js';
import { h, loadStyles } from '../../../lib/dom.js';
import { formatBytes, formatDateTime, formatDuration, formatNumber } from '../../../lib/format.js';
import { icon } from '../../../lib/icons.js';
import { hrefOf } from '../../../lib/route.js';
import { fromBase64Url, fromText, isText, segments, toBase64Url, toText } from './bytes.js';
import { masked } from './secrets.js';

await loadStyles(import.meta.resolve('./parts.css'));

/**
 * Bytes as text, with marked escapes for those that cannot be shown.
 * @param {string} bytes
 * @param {string} [kept] Control characters that stay as they are.
 */
export const bytesText = (bytes, kept) =>
  segments(bytes, kept).map(({ text, escaped }) => (escaped ? h('span', { class: 'escape' }, text) : text));

/**
 * A key or a part of one.
 * @param {string} bytes
 * @param {string} [extra] More classes.
 */
export const nameText = (bytes, extra = '') =>
  h('bdi', { class: `bytes ${extra}` }, bytes === '' ? h('span', { class: 'muted' }, '(empty)') : bytesText(bytes));

/**
 * The link to a key or a prefix. It is readable if the bytes are text.
 * @param {'key' | 'prefix'} kind
 * @param {string} bytes
 */
export function linkTo(kind, bytes) {
  const text = toText(bytes);
  return hrefOf('keys', text === null ? { [`${kind}64`]: toBase64Url(bytes) } : { [kind]: text });
}

/**
 * The key or prefix of such a link; null if it has none.
 * @param {'key' | 'prefix'} kind
 * @param {URLSearchParams} params
 */
export function bytesOfLink(kind, params) {
  const [text, base64] = [params.get(kind), params.get(`${kind}64`) ?? '?'];
  if (text !== null) return fromText(text);
  return /^[\w-]*$/.test(base64) && base64.length % 4 !== 1 ? fromBase64Url(base64) : null;
}

/**
 * The attributes of a link to a key or a prefix. A name that the server has cut cannot be opened.
 * @param {'key' | 'prefix'} kind
 * @param {import('./store.js').Name} name
 */
export const linkAttributes = (kind, { key, keySize }) => (key.length === keySize
  ? { href: linkTo(kind, key) }
  : { title: `This name has ${formatBytes(keySize)}, which is too long to open here. Use quorate get.` });

/** @param {import('./store.js').Name} name */
export const keyLink = (name) =>
  h('a', { class: 'key-link truncate', ...linkAttributes('key', name) }, nameText(name.key));

/** @param {string} id */
export const leaseLink = (id) =>
  h('a', { class: 'key-link mono', href: hrefOf('leases', { id }) }, id.padStart(16, '0'));

/**
 * The start of a value on one line, masked if it looks secret.
 * @param {import('./store.js').Version} version
 */
export const preview = (version) =>
  masked(`preview ${version.modRevision}`, version.key, [version.value], () => unmaskedPreview(version));

/**
 * The start of a value on one line.
 * @param {Pick<import('./store.js').Version, 'value' | 'valueSize'>} version
 */
export function unmaskedPreview({ value, valueSize }) {
  const isCut = value.length < valueSize;
  const start = isCut ? value.replace(/[\xc2-\xf4][\x80-\xbf]*$/, '') : value;
  return valueSize > 0 && isText(start)
    ? h('bdi', { class: 'preview truncate mono' }, bytesText(start.replace(/[ \t\r\n]+/g, ' ')), isCut && '…')
    : h('span', { class: 'preview truncate hint' }, valueSize === 0 ? 'empty' : `binary, ${formatBytes(valueSize)}`);
}

/** @param {import('./store.js').Count} count */
export const countText = ({ count, exact }) => formatNumber(count) + (exact ? '' : '+');

/** @param {{time: string | null}} stamp */
export const timeText = ({ time }) => (time
  ? h('time', { class: 'stamp-time', datetime: time, title: time }, formatDateTime(Date.parse(time)))
  : h('span', { class: 'stamp-time muted' }, 'Unknown time'));

const authorKinds = /** @type {const} */ ({
  user: ['user', 'User'],
  address: ['network', 'Client address'],
  lease: ['clock', 'Expired lease'],
  system: ['server', 'Server'],
  unknown: ['info', 'Unknown author'],
});

/**
 * An author, with an icon for its kind, because a user may be named like an address or a lease.
 * @param {import('./store.js').Stamp} stamp
 */
export function authorText({ author, authorKind }) {
  const [name, label] = authorKinds[authorKind];
  return h('span', { class: 'stamp-author', title: author && `${label} ${author}` }, icon(name),
    h('bdi', { class: 'truncate' },
      (!author || authorKind === 'lease') && h('span', { class: 'muted' }, `${label} `),
      author && bytesText(fromText(author))));
}

/**
 * A bar in the tone of its parent. Show the figure beside it.
 * @param {number} share From 0 to 1.
 */
export const meter = (share) => h('span', { class: 'meter', style: { '--share': Math.min(1, share) } });

/**
 * The time left on a lease. Only a leader expires leases, so a stale reading does not count down.
 * @param {import('./store.js').LeaseTime} lease
 * @param {import('./store.js').Reading} reading
 */
export function countdown({ ttl, remaining }, { stale, receivedAt }) {
  if (ttl === undefined || remaining === undefined) return h('span', { class: 'muted' }, 'never');
  const left = Math.max(0, remaining - (stale ? 0 : Math.floor((performance.now() - receivedAt) / 1000)));
  const tone = stale ? 'neutral' : left < ttl / 5 ? 'warn' : 'ok';
  return h('span', { class: `countdown tone-${tone}` },
    meter(left / ttl),
    h('span', { role: 'timer' }, formatDuration(left)),
    h('span', { class: 'hint' }, `of ${formatDuration(ttl)}`));
}

/**
 * Buttons for the previous and the next page, if there is more than one.
 * @param {string} what Names the list for screen readers.
 * @param {string[]} cursors Those that led to this page. The buttons change it.
 * @param {string | null} next
 * @param {() => unknown} load
 */
export function pager(what, cursors, next, load) {
  /** @param {string} label @param {boolean} enabled @param {() => unknown} turn */
  const step = (label, enabled, turn) => button(label, {
    small: true,
    'aria-label': `${label} page of ${what}`,

    // A disabled button would lose the focus.
    'aria-disabled': !enabled,
    onclick: () => enabled && turn() && load(),
  });
  return (cursors.length > 0 || next !== null) && h('div', { class: 'pager' },
    step('Previous', cursors.length > 0, () => cursors.splice(-1)),
    step('Next', next !== null, () => next !== null && cursors.at(-1) !== next && cursors.push(next)));
}

/** @param {import('./store.js').Reading | null | undefined} reading */
export const staleNotice = (reading) => reading?.stale && notice('warn', 'This member cannot reach a leader',
  h('p', {}, `You are seeing its local copy at revision ${formatNumber(reading.revision)}, which may be out of date. `,
    'Changes are disabled.'));

/**
 * What to show in place of data that has not arrived.
 * @param {unknown} error
 */
export const placeholder = (error) =>
  h('div', { class: 'placeholder' }, error ? errorNotice(error) : h('p', { class: 'muted' }, 'Loading…'));

/** @param {string} name @param {BlobPart[]} parts */
export function download(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: 'application/octet-stream' }));
  h('a', { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

/** @param {Record<string, import('../../../lib/dom.js').Child>} values By their labels. */
export const facts = (values) => h('dl', { class: 'facts' },
  Object.entries(values).map(([label, value]) => h('div', {}, h('dt', {}, label), h('dd', {}, value))));
