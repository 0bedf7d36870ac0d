// The dialog that previews a revert and then writes exactly what it showed.
import { ApiError } from '../../lib/api.js';
import { badge, notice, sentence } from '../../lib/components.js';
import { openDialog } from '../../lib/dialog.js';
import { h, patch } from '../../lib/dom.js';
import { formatNumber, plural } from '../../lib/format.js';
import { toast } from '../../lib/toast.js';
import { fromText, toText } from '../keys/bytes.js';
import { nameText, pager } from '../keys/parts.js';
import { diffList, nameOf } from './diffs.js';
import { keysPerPage, planRevert } from './requests.js';

/** @typedef {import('./requests.js').Target} Target */
/** @typedef {import('./requests.js').Edit} Edit */
/** @typedef {import('../../lib/dom.js').Child} Child */

const tones = /** @type {const} */ ({ Restore: 'ok', Update: 'info', Delete: 'danger' });

/** @param {import('./requests.js').KeyDiff} diff */
const actionOf = ({ before, after }) => (!after ? 'Delete' : before ? 'Update' : 'Restore');

/** @param {unknown} error */
const isConflict = (error) => error instanceof ApiError && error.refusal === 'keys_changed';

/**
 * @param {Target} target
 * @param {AbortSignal} signal
 * @param {boolean} [isPartial] Whether the target is only what a policy has kept of the revision that the user chose.
 * @returns {Promise<boolean>} Whether it was written.
 */
export async function confirmRevert(target, signal, isPartial = false) {
  const { revision, to = 0 } = target;
  const title = revision ? `Undo revision ${formatNumber(revision)}` : `Revert to revision ${formatNumber(to)}`;
  let plan;
  try {
    plan = await planRevert(target, signal);
  } catch (error) {
    const kept = error instanceof ApiError && !isPartial && toText(atob(error.body.keptPrefix ?? ''));
    if (kept) return confirmRevert({ revision, prefix: kept }, signal, true);
    return !signal.aborted && openDialog({ title, content: rejection(error, target) });
  }

  const warnings = [
    isPartial && notice('warn', 'Only a part of this revision can be undone',
      h('p', {}, 'A policy has kept its changes under ', nameText(fromText(target.prefix ?? '')),
        '. Its other changes have been compacted, or you may not read them.')),
    skippedKeys(plan)];
  if (plan.diffs.length === 0) {
    const reason = plan.skipped.length === 0 && h('p', {}, 'The keys already have their earlier values.');
    return openDialog({ title, content: [notice('neutral', 'There is nothing to change', reason), warnings] });
  }

  let hasChanged = false;
  const isConfirmed = await openDialog({
    title,
    confirm: `${revision ? 'Undo' : 'Revert'} ${plural(plan.diffs.length, 'change')}`,
    danger: plan.diffs.some((diff) => !diff.after),
    wide: true,
    content: [warnings, previewOf(plan, target)],
    async onConfirm() {
      try {
        const written = await plan.apply();
        toast(`Reverted ${plural(plan.diffs.length, 'key')} in revision ${formatNumber(written.revision)}.`);
      } catch (error) {
        if (!isConflict(error)) throw error;
        hasChanged = true;
      }
    },
  });
  if (!hasChanged) return isConfirmed;

  const content = notice('warn', 'Conflict: the keys changed after the preview', h('p', {}, 'Nothing was written.'));
  return await openDialog({ title, confirm: 'Preview again', content }) && confirmRevert(target, signal, isPartial);
}

/** @param {unknown} error @param {Target} target */
function rejection(error, { prefix }) {
  const cause = h('p', {}, sentence(error));
  return isConflict(error)
    ? notice('warn', 'Conflict: the keys changed after this revision', cause,
      h('p', {}, 'To discard all later changes too, ', !prefix && 'filter by a prefix and ',
        'choose "Revert prefix to before this".'))
    : notice('danger', 'The preview failed, and nothing was written', cause);
}

/** @param {Edit} plan @param {Target} target */
function previewOf(plan, { prefix, revision }) {
  const under = prefix && nameText(fromText(prefix));
  const counts = Object.entries(tones).map(([action, tone]) => {
    const count = plan.diffs.filter((diff) => actionOf(diff) === action).length;
    return count > 0 && badge(`${action} ${plural(count, 'key')}`, tone);
  });
  return [
    h('p', {},
      under && [revision ? 'Only this revision\'s changes under ' : 'All later changes by any author under ', under,
        ' are undone. '],
      'This writes one new revision, unless the keys change before you confirm.'),
    paged('the preview', counts, plan.diffs, (diffs) => diffList(diffs,
      (diff) => [badge(actionOf(diff), tones[actionOf(diff)]), nameText(nameOf(diff.key).key)]))];
}

/** @param {Edit} plan */
const skippedKeys = ({ skipped }) => skipped.length > 0
  && notice('warn', `${plural(skipped.length, 'key')} will not be restored`,
    paged('the skipped keys', 'A key is not restored after its lease has expired or was revoked.', skipped,
      (keys) => keys.map(({ key }) => h('div', {}, nameText(nameOf(key).key)))));

/**
 * Shows a list one page at a time.
 * @template T
 * @param {string} what
 * @param {Child} caption
 * @param {T[]} items
 * @param {(page: T[]) => Child} show
 */
function paged(what, caption, items, show) {
  const [element, buttons, list] = [h('div', { class: 'stack paged' }), h('div'), h('div')];

  /** @type {string[]} */
  const cursors = [];
  function render() {
    const end = (cursors.length + 1) * keysPerPage;
    patch(buttons, pager(what, cursors, end < items.length ? String(end) : null, render));
    patch(list, show(items.slice(end - keysPerPage, end)));
  }

  element.append(h('div', { class: 'toolbar' }, caption, buttons), list);
  render();
  return element;
}
