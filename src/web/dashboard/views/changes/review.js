// The dialog that previews a plan and then writes exactly what it showed.
import { ApiError } from '../../../lib/api.js';
import { badge, button, notice, sentence } from '../../../lib/components.js';
import { openDialog } from '../../../lib/dialog.js';
import { h, loadStyles, patch } from '../../../lib/dom.js';
import { formatNumber, plural } from '../../../lib/format.js';
import { describe } from '../keys/bytes.js';
import { nameText, pager, timeText } from '../keys/parts.js';
import { exactText, reviewValue } from '../keys/value-review.js';
import { diffList, nameOf } from './diffs.js';
import { isConflict } from './plans.js';
import { keysPerPage } from './requests.js';

await loadStyles(import.meta.resolve('./review.css'));

/** @typedef {import('./plans.js').Plan} Plan */
/** @typedef {import('./plans.js').Step} Step */
/** @typedef {import('../../../lib/dom.js').Child} Child */
/** @typedef {{revision: number, keys: string[]}} Written */

/**
 * @typedef {object} Review
 * @property {string} title
 * @property {string} verb Starts the label of the button that writes.
 * @property {() => Promise<Plan>} plan It is called again after a conflict.
 * @property {Child} [intro]
 * @property {string} [unchanged] Explains an empty plan.
 * @property {'all' | 'none'} [selected] The initial selection. Without one, the plan can only be written whole.
 * @property {boolean} [isReadOnly] Whether the plan is only shown.
 * @property {boolean} [restores] Whether the plan returns to an earlier state.
 */

const tones = /** @type {const} */ (['danger', 'info', 'ok']);

/** @param {Step} step Deletes come first. */
const rankOf = ({ before, after }) => (!after ? 0 : before ? 1 : 2);

/** @param {Step} step */
const warningOf = ({ before, after, valuesOmitted }) =>
  after && !valuesOmitted && reviewValue(before?.value ?? '', after.value ?? '');

/**
 * Throws if there is no plan to show.
 * @param {Review} review
 * @param {Map<string, boolean>} [choices] What the user has chosen in an earlier preview.
 * @returns {Promise<Written | null>}
 */
export async function reviewPlan(review, choices = new Map()) {
  const { title, verb, selected } = review;
  const plan = await review.plan();
  const notes = [
    review.restores && plan.summary && h('p', { class: 'muted' },
      `Revision ${formatNumber(plan.summary.resolvedRevision)}: `, timeText({ time: plan.summary.resolvedTime })),
    plan.warnings?.map(({ message }) => notice('warn', sentence(message))),
    skippedKeys(plan, review)];
  if (plan.diffs.length === 0) {
    const reason = !plan.skipped?.length && review.unchanged && h('p', {}, review.unchanged);
    await openDialog({ title, content: [notice('neutral', 'There is nothing to change', reason), notes] });
    return null;
  }

  plan.diffs.forEach(({ key, caution }) => caution && choices.set(key, false));
  const isChosen = (/** @type {Step} */ { key }) => choices.get(key) ?? selected !== 'none';

  /** @type {{write: import('./plans.js').Write, chosen: Step[]} | null} A write that may have been applied. */
  let pending = null;

  /** @type {Written | null} */
  let written = null;

  async function onConfirm() {
    const chosen = plan.diffs.filter(isChosen);
    if (chosen.length === 0) throw new Error('Select at least one key.');
    const earlier = pending?.chosen.length === chosen.length && pending.chosen.every(isChosen) && pending.write;
    try {
      const write = earlier || await plan.prepare(chosen);
      const { revision } = await write().catch((error) => {
        if (error instanceof ApiError && error.outcome === 'unknown') pending = { write, chosen };
        throw error;
      });
      written = { revision, keys: chosen.map(({ key }) => key) };
    } catch (error) {
      if (!isConflict(error)) throw error;
    }
  }

  const label = h('span');
  const [summary, list] = createSteps(plan, review, isChosen, choices,
    (count) => patch(label, `${verb} ${plural(count, 'change')}`));
  const isConfirmed = await openDialog({
    title,
    confirm: review.isReadOnly ? undefined : label,
    danger: selected !== 'none' && plan.diffs.some((step) => !step.after),
    wide: true,
    content: [summary,
      h('p', {}, review.intro,
        !review.isReadOnly && ' This writes one new revision, unless the keys change before you confirm.'),
      notes, list],
    onConfirm,
  });
  if (written || !isConfirmed) return written;

  const content = notice('warn', 'Conflict: the keys changed after the preview', h('p', {}, 'Nothing was written.'));
  return await openDialog({ title, confirm: 'Preview again', content }) ? reviewPlan(review, choices) : null;
}

/** @param {unknown} error */
export const previewFailure = (error) =>
  notice('danger', 'The preview failed, and nothing was written', h('p', {}, sentence(error)));

/**
 * Creates the counts of the chosen steps, and the list of all steps.
 * @param {Plan} plan
 * @param {Review} review
 * @param {(step: Step) => boolean} isChosen
 * @param {Map<string, boolean>} choices
 * @param {(count: number) => void} onCount
 */
function createSteps({ diffs }, { selected, restores }, isChosen, choices, onCount) {
  const actions = ['Delete', 'Update', restores ? 'Restore' : 'Add'];
  const warnings = new Map(diffs.map((step) => [step, warningOf(step)]));
  const steps = diffs.toSorted((one, other) => Number(!one.caution) - Number(!other.caution)
    || rankOf(one) - rankOf(other) || Number(!warnings.get(one)) - Number(!warnings.get(other)));
  const summary = h('div', { class: 'row plan-summary', role: 'status' });

  /** @param {Step[]} some @param {boolean} choice */
  function choose(some, choice) {
    some.forEach(({ key }) => choices.set(key, choice));
    count();
  }

  function count() {
    const chosen = steps.filter(isChosen);
    const warned = chosen.filter((step) => warnings.get(step)).length;
    patch(summary, actions.map((action, rank) => {
      const { length } = chosen.filter((step) => rankOf(step) === rank);
      return length > 0 && badge(`${action} ${plural(length, 'key')}`, tones[rank]);
    }), warned > 0 && badge(`Check ${plural(warned, 'value')}`, 'warn'),
    chosen.length < steps.length && badge(`${formatNumber(steps.length - chosen.length)} not selected`));
    onCount(chosen.length);
  }

  /** @param {Step} step */
  const heading = (step) => [
    h(selected ? 'label' : 'div', { class: 'change-summary' },
      selected && h('input', {
        type: 'checkbox', checked: isChosen(step), 'aria-label': describe(nameOf(step.key).key),
        onchange: ({ currentTarget }) => choose([step], currentTarget.checked),

        // Enter would submit the form, and write a key that the user meant to deselect.
        onkeydown: (event) => event.key === 'Enter' && event.preventDefault(),
      }),
      badge(actions[rankOf(step)], tones[rankOf(step)]),
      h('bdi', { class: 'bytes' }, exactText(nameOf(step.key).key, true))),
    warnings.get(step) && h('p', { class: 'value-warning' }, `The ${warnings.get(step)}.`),
    step.caution];
  const buttons = selected && [true, false].map((choice) => button(choice ? 'Select all' : 'Select none', {
    small: true,
    autofocus: choice,
    onclick() {
      choose(choice ? steps.filter(({ caution }) => !caution) : steps, choice);
      list.render();
    },
  }));
  const list = paged('the preview', buttons, steps, (page) => diffList(page, heading));
  count();
  return [summary, list.element];
}

/** @param {Plan} plan @param {Review} review */
const skippedKeys = ({ skipped = [], summary }, { restores, isReadOnly }) => skipped.length > 0
  && notice('warn',
    `${plural(summary?.skipped ?? skipped.length, 'key')} `
      + (isReadOnly ? 'cannot be compared' : restores ? 'will not be restored' : 'will be skipped'),
    paged('the skipped keys', null, skipped, (keys) => keys.map(({ key, message }) =>
      h('div', {}, nameText(nameOf(key).key), h('span', { class: 'muted' }, `: ${message}`)))).element);

/**
 * Shows a list one page at a time.
 * @template T
 * @param {string} what
 * @param {Child} caption
 * @param {T[]} items
 * @param {(page: T[]) => Child} show
 */
function paged(what, caption, items, show) {
  const [buttons, list] = [h('div', { class: 'row' }), h('div')];
  const hasPages = items.length > keysPerPage;

  /** @type {string[]} */
  const cursors = [];
  function render() {
    const start = cursors.length * keysPerPage;
    const end = Math.min(items.length, start + keysPerPage);
    patch(buttons, hasPages && [
      h('span', { class: 'hint' }, `${formatNumber(start + 1)}–${formatNumber(end)} of ${formatNumber(items.length)}`),
      pager(what, cursors, end < items.length ? String(end) : null, render)]);
    patch(list, show(items.slice(start, end)));
  }

  render();
  const toolbar = (caption || hasPages) && h('div', { class: 'toolbar' }, caption, buttons);
  return { element: h('div', { class: 'stack paged' }, toolbar, list), render };
}
