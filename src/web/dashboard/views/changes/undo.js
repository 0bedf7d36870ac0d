// Undoes a revision, or returns a prefix to one.
import { ApiError } from '../../../lib/api.js';
import { notice, sentence } from '../../../lib/components.js';
import { openDialog } from '../../../lib/dialog.js';
import { h } from '../../../lib/dom.js';
import { formatNumber } from '../../../lib/format.js';
import { fromText, toText } from '../keys/bytes.js';
import { nameText } from '../keys/parts.js';
import { isConflict, planEdit } from './plans.js';
import { previewFailure, reviewPlan } from './review.js';

/** @typedef {import('./requests.js').Target} Target */

/**
 * @param {Target} target
 * @param {AbortSignal} signal
 * @param {boolean} [isPartial] Whether the target is only what a policy has kept of the revision that the user chose.
 * @returns {Promise<import('./review.js').Written | null>}
 */
export async function confirmRevert(target, signal, isPartial = false) {
  const { prefix, revision, to = 0 } = target;
  const title = revision ? `Undo revision ${formatNumber(revision)}` : `Revert to revision ${formatNumber(to)}`;
  const message = `Only a part of this revision can be undone. A policy has kept its changes under ${prefix}. `
    + 'Its other changes have been compacted, or you may not read them.';
  try {
    return await reviewPlan({
      title,
      verb: revision ? 'Undo' : 'Revert',
      restores: true,
      selected: revision ? undefined : 'all',
      unchanged: 'The keys already have their earlier values.',
      intro: prefix && [revision ? 'Only this revision\'s changes under ' : 'Later changes by any author under ',
        nameText(fromText(prefix)), ' are undone.'],
      async plan() {
        const plan = await planEdit('revert', target, signal);
        return isPartial ? { ...plan, warnings: [{ message }, ...plan.warnings ?? []] } : plan;
      },
    });
  } catch (error) {
    const kept = error instanceof ApiError && !isPartial && toText(atob(error.body.keptPrefix ?? ''));
    if (kept) return confirmRevert({ revision, prefix: kept }, signal, true);
    if (!signal.aborted) await openDialog({ title, content: rejection(error) });
    return null;
  }
}

/** @param {unknown} error */
const rejection = (error) => (isConflict(error)
  ? notice('warn', 'Conflict: the keys changed after this revision', h('p', {}, sentence(error)),
    h('p', {}, 'To discard later changes too, filter the timeline by a prefix and choose ',
      '"Revert prefix to before this".'))
  : previewFailure(error));
