// The changes of a whole folder that the server plans.
import { field, textInput } from '../../../lib/components.js';
import { openDialog } from '../../../lib/dialog.js';
import { h } from '../../../lib/dom.js';
import { formatDateTime } from '../../../lib/format.js';
import { planEdit } from '../changes/plans.js';
import { pointOf } from '../changes/requests.js';
import { reviewPlan } from '../changes/review.js';
import { describe, fromEscaped, toArray, toBase64Url, toEscaped } from '../keys/bytes.js';
import { linkTo, nameText } from '../keys/parts.js';
import { read, readPath } from '../keys/store.js';

/** @typedef {import('../changes/review.js').Review} Review */
/** @typedef {import('../changes/review.js').Written} Written */
/** @typedef {(prefix: string, signal: AbortSignal) => Promise<Written | null>} Action */

/**
 * Asks for the options of a change, and previews it. Canceling the preview returns to the options.
 * @param {import('../../../lib/dialog.js').DialogOptions} options
 * @param {(signal: AbortSignal) => Review | Promise<Review>} review
 */
export async function askAndReview(options, review) {
  let written = /** @type {Written | null} */ (null);
  await openDialog({
    confirm: 'Preview',
    ...options,
    onConfirm: async (closed) => (written = await reviewPlan(await review(closed))) !== null,
  });
  return written;
}

/** @type {Action} */
export function compareFolder(prefix) {
  const other = folderField('Compare with', prefix, 'If you may write to it, you can then promote differences to it.');
  const title = `Compare ${describe(prefix)}`;
  return askAndReview({ title, confirm: 'Compare', content: other.element }, async (signal) => {
    const [to, unchanged] = [other.value(), 'The folders have the same keys and values.'];
    const { count, writeAccess } = await read('keys', { prefix: toBase64Url(to), flat: true, limit: 1 }, signal);
    const message = `The folder ${describe(to)} has no keys that you may read. Check its name.`;
    if (count === 0 && writeAccess !== 'all') throw new Error(message);

    return writeAccess === 'all' ? {
      title: `Promote ${describe(prefix)} to ${describe(to)}`,
      verb: 'Promote',
      selected: 'none',
      intro: ['Select the differences to apply to ', nameText(to), '.'],
      unchanged,
      async plan() {
        const plan = await planEdit('copy', { ...copyOf(prefix, to), overwrite: true, prune: true }, signal);
        return count === 0 ? { ...plan, warnings: [{ message }, ...plan.warnings ?? []] } : plan;
      },
    } : {
      title: `${title} with ${describe(to)}`,
      verb: 'Promote',
      isReadOnly: true,
      intro: ['These changes would make ', nameText(to), ' equal to this folder. You lack permission to apply them.'],
      unchanged,
      plan: () => readPath(
        'ui/api/compare', { source: toArray(prefix), destination: toArray(to), encoding: 'base64' }, signal, false),
    };
  });
}

/** @param {'Copy' | 'Rename'} verb @param {string} path @returns {Action} */
const transfer = (verb, path) => async (prefix, view) => {
  const other = folderField('Destination', prefix, 'History stays under the old name.');
  const overwrite = h('input', { type: 'checkbox' });
  const title = `${verb} ${describe(prefix)}`;
  const content = [other.element, field('Overwrite existing keys', overwrite)];
  const written = await askAndReview({ title, content }, (signal) => ({
    title: `${title} to ${describe(other.value())}`,
    verb: 'Apply',

    // Half of a move would lose a key or duplicate it.
    selected: verb === 'Copy' ? 'all' : undefined,
    unchanged: 'The destination already has these keys and values.',
    plan: () => planEdit(path, { ...copyOf(prefix, other.value()), overwrite: overwrite.checked }, signal),
  }));
  if (written && verb === 'Rename' && !view.aborted) location.hash = linkTo('prefix', other.value());
  return written;
};

export const copyFolder = transfer('Copy', 'copy');
export const renameFolder = transfer('Rename', 'move');

/** @type {Action} */
export const deleteFolder = (prefix, signal) => reviewPlan({
  title: `Delete ${describe(prefix)}`,
  verb: 'Apply',
  selected: 'all',
  intro: 'You can restore the keys until their history is compacted.',
  unchanged: 'The folder is empty.',
  plan: () => planEdit('bulk-delete', { prefix: toArray(prefix) }, signal),
});

/** @type {Action} */
export function restoreFolder(prefix) {
  const point = textInput({ required: true, placeholder: '10m', oninput: () => (picker.value = '') });
  const picker = h('input', { type: 'datetime-local', step: 1, oninput: onPick });
  const title = `Restore ${describe(prefix)}`;

  function onPick() {
    const time = Date.parse(picker.value);
    point.value = Number.isNaN(time) ? '' : formatDateTime(time);
  }

  const content = [
    field('Restore to', point, 'A time copied from this dashboard, an age such as 2h, or a revision.'),
    field('Or pick a date', picker, `In your time zone, ${Intl.DateTimeFormat().resolvedOptions().timeZone}.`)];
  return askAndReview({ title, content }, (signal) => ({
    title,
    verb: 'Revert',
    restores: true,
    selected: 'all',
    intro: 'The selected keys return to their state at the revision below.',
    unchanged: 'The keys had the same values then.',
    plan: () => planEdit('revert', { prefix: toArray(prefix), to: pointOf(point.value, 0) }, signal),
  }));
}

/** @param {string} from @param {string} to */
const copyOf = (from, to) => ({ source: toArray(from), destination: toArray(to), prefix: true });

/**
 * A field for another folder, which starts as the parent of this one.
 * @param {string} label
 * @param {string} prefix
 * @param {string} hint
 */
function folderField(label, prefix, hint) {
  const input = textInput({ required: true, value: toEscaped(prefix.slice(0, -1).replace(/[^/]*$/, '')) });
  input.setSelectionRange(input.value.length, input.value.length);
  return {
    element: field(label, input, hint),
    value: () => fromEscaped(input.value) + (/[/:]$/.test(input.value) ? '' : prefix.slice(-1)),
  };
}
