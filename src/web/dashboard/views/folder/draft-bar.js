// The bar that commits the draft, and offers to undo the last change from this view.
import { button, notice } from '../../../lib/components.js';
import { confirmDiscard, openDialog } from '../../../lib/dialog.js';
import { h, patch } from '../../../lib/dom.js';
import { formatNumber, plural } from '../../../lib/format.js';
import { icon } from '../../../lib/icons.js';
import { planWrites, stepOf } from '../changes/plans.js';
import { previewFailure, reviewPlan } from '../changes/review.js';
import { confirmRevert } from '../changes/undo.js';
import { toText } from '../keys/bytes.js';
import { isJson, jsonError } from '../keys/json.js';
import { authorText, timeText } from '../keys/parts.js';
import { currentOf, readHistory, readValue } from '../keys/store.js';
import { draft, onDraft, unstage } from './draft.js';

/** @typedef {import('../changes/review.js').Written} Written */

/** @param {() => void} onWritten @param {AbortSignal} signal */
export function createDraftBar(onWritten, signal) {
  const element = h('div', { role: 'region', 'aria-label': 'Your changes', tabindex: -1 });

  /** @type {Written | null} */
  let last = null;
  let isRunning = false;

  /** @param {() => Promise<Written | null>} change */
  async function run(change) {
    if (isRunning) return;
    isRunning = true;
    const written = await change().catch((error) => {
      if (!signal.aborted) openDialog({ title: 'Preview', content: previewFailure(error) });
    });
    isRunning = false;
    if (!written) return;
    last = written;
    render();
    element.focus({ preventScroll: true });
    onWritten();
  }

  const commit = () => run(async () => {
    let reviewed = draft;
    const plan = () => planDraft(signal).finally(() => (reviewed = new Map(draft)));
    const written = await reviewPlan({
      title: 'Review changes', verb: 'Commit', selected: 'all', plan, unchanged: 'The keys already have these values.',
    });

    // The user may have closed the dialog during the write, and edited a key again.
    unstage(written?.keys.filter((key) => draft.get(key) === reviewed.get(key)) ?? []);
    return written;
  });

  function render() {
    const [hasEdits, revision] = [draft.size > 0, last?.revision];
    element.className = `toolbar draft-bar tone-${hasEdits ? 'info' : 'ok'}`;
    patch(element, (hasEdits || last) && [
      icon(hasEdits ? 'edit' : 'checkCircle'),
      h('div', { role: 'status' }, hasEdits && h('strong', {}, plural(draft.size, 'unsaved change')),
        last && h('p', {}, `Changed ${plural(last.keys.length, 'key')} in revision ${formatNumber(last.revision)}.`)),
      h('div', { class: 'row' },
        last && button('Undo', { icon: 'undo', onclick: () => run(() => confirmRevert({ revision }, signal)) }),
        hasEdits ? [
          button('Discard', { onclick: async () => await confirmDiscard() && unstage([...draft.keys()]) }),
          button('Review', { kind: 'primary', title: 'Ctrl+Enter', onclick: commit }),
        ] : button('Dismiss', { icon: 'close', iconOnly: true, kind: 'ghost', onclick: forgetLast }))]);
  }

  function forgetLast() {
    last = null;
    render();
  }

  addEventListener('keydown', (event) => {
    const isShortcut = event.key === 'Enter' && (event.ctrlKey || event.metaKey);
    if (!isShortcut || draft.size === 0 || document.querySelector('dialog[open]')) return;
    event.preventDefault();
    commit();
  }, { signal });
  onDraft(forgetLast, signal);
  render();
  return { element, run };
}

/**
 * Compares the draft with the store as it is now.
 * @param {AbortSignal} signal
 */
async function planDraft(signal) {
  const known = new Map();
  const unread = () => [...draft.keys()].filter((key) => !known.has(key));

  // The user can keep typing until the dialog opens, so the draft's values are read last.
  for (let [key] = unread(); key !== undefined; [key] = unread()) {
    const history = await readHistory(key, { limit: 1 }, signal);
    const version = currentOf(history);
    known.set(key, { history, value: version && await readValue(key, version, signal) });
  }

  unstage([...draft].filter(([key, { value }]) => value === known.get(key).value).map(([key]) => key));
  const steps = [...draft].map(([key, edit]) => {
    const { history, value } = known.get(key);
    return { ...stepOf(key, value, edit.value, currentOf(history)?.lease), caution: cautionOf(edit, history) };
  });
  return planWrites(steps, Math.min(...[...known.values()].map(({ history }) => history.revision)));
}

/** @param {import('./draft.js').Edit} edit @param {import('../keys/store.js').History} history */
function cautionOf({ base, original, value }, history) {
  const [version, [newest]] = [currentOf(history), history.versions];
  if ((version?.modRevision ?? 0) !== base) {
    const cause = base === 0 ? 'already exists' : `was ${version ? 'changed' : 'deleted'} after you began to edit it`;
    return notice('warn', `Conflict: this key ${cause}`,
      h('div', { class: 'row' }, newest && [authorText(newest), timeText(newest)],
        h('span', { class: 'muted' }, 'Select the key to overwrite that change.')));
  }

  return value !== null && isJson(original ?? '') && jsonError(toText(value) ?? '') !== null
    && h('p', { class: 'muted' }, 'Select the key to write it anyway.');
}
