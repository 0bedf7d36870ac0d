// The card that asks for a prediction, and explains the result.
import { button, notice } from '../lib/components.js';
import { h, patch } from '../lib/dom.js';
import { icon } from '../lib/icons.js';
import { isOffline } from './server.js';

/**
 * @typedef {object} Place The run's place in the catalog.
 * @property {string} title
 * @property {string} [number] Such as "Lesson 2 of 12".
 * @property {{title: string, id: string}} [next]
 */

/**
 * @param {import('./lab.js').Lab} lab
 * @param {Element[]} watched They are scrolled into view when a step starts to play. The last has priority.
 */
export function createLessonCard(lab, watched) {
  const element = h('section', { class: 'card lab-lesson', 'aria-label': 'Lesson' });
  const find = (/** @type {string} */ selector) => /** @type {HTMLElement | null} */ (element.querySelector(selector));
  const focus = () => find('h2')?.focus();
  const showResult = () => ['.lab-next', '.lab-result']
    .forEach((part) => find(part)?.scrollIntoView({ block: 'nearest' }));
  let wasAtExplanation = false;

  /** @param {number} choice */
  async function predict(choice) {
    const { run } = lab;
    lab.pause(() => {
      run.ask(run.step);
      run.predictions[run.step] = choice;
    });
    await lab.play();
    find('.lab-next button')?.focus({ preventScroll: true });
    if (lab.isPlaying) watched.forEach((part) => part.scrollIntoView({ block: 'nearest' }));
  }

  /** @param {Place} place */
  function stepContent(place) {
    const { run } = lab;
    const { situation, question, choices, answer, explanation, to } = run.steps[run.step];
    const prediction = run.predictions[run.step];
    const [isShown, isLast] = [run.at >= to, run.step === run.steps.length - 1];
    const { summary } = run.original.lesson;
    return [
      h('p', {}, situation),
      h('div', { class: 'lab-choices', role: 'group', 'aria-labelledby': 'question' },
        h('h3', { id: 'question' }, question),
        choices.map((text, at) => h('button', {
          type: 'button',
          class: !isShown ? null : at === answer ? 'tone-ok' : at === prediction ? 'tone-danger' : null,
          'aria-pressed': String(at === prediction),
          onclick: () => predict(at),
        }, text, isShown && (at === answer
          ? [icon('check'), h('span', { class: 'visually-hidden' }, '(the right answer)')]
          : at === prediction && icon('close'))))),
      h('div', { class: 'lab-result', role: 'status' },
        isShown && h('p', {}, h('strong', {}, `${run.verdict}. `), explanation),
        isShown && isLast && summary && notice('info', 'What to remember', h('p', {}, summary))),
      h('div', { class: 'lab-next' }, nextButton(place, isShown, isLast)),
    ];
  }

  /**
   * @param {Place} place
   * @param {boolean} isShown
   * @param {boolean} isLast
   */
  function nextButton({ next }, isShown, isLast) {
    const { run } = lab;
    const { from, to } = run.steps[run.step];
    if (!isShown) {
      return run.at === from && run.predictions[run.step] === undefined
        ? h('p', { class: 'hint' }, 'Choose one, and watch what happens.')
        : button('Skip to the result', { onclick: () => lab.pause(() => run.seek(to)) });
    }

    const kind = 'primary';
    if (!isLast) return button('Next question', { kind, onclick: () => ask(run.step + 1) });
    return next ? button(`Next: ${next.title}`, { kind, onclick: () => (location.hash = next.id) })
      : button('Start again', { onclick: () => ask(0) });
  }

  /** @param {number} step */
  function ask(step) {
    return lab.pause(() => {
      lab.run.ask(step);
      delete lab.run.predictions[step];
    }).then(focus);
  }

  return {
    element,
    focus,
    showResult,

    /** @param {Place} place */
    render(place) {
      const { run } = lab;
      const progress = [place.number, !run.hasLeftLesson && run.steps.length > 1
        && `Question ${run.step + 1} of ${run.steps.length}`].filter(Boolean).join(' · ');
      patch(element,
        h('div', {}, h('p', { class: 'lab-progress' }, progress), h('h2', { tabindex: -1 }, place.title)),
        run.steps.length === 0 ? h('p', {}, isOffline ? 'Press Play to watch this run.'
          : 'Press Play to start the clock. Click a node to write to it, crash it or cut it off, and a message to '
            + 'read, drop or delay it. If you rewind and then act, the run continues from that moment.')
        : run.hasLeftLesson ? [
          h('p', {}, 'You have changed the run, so the lesson no longer describes it. Press Play to see what follows.'),
          h('div', { class: 'lab-next' },
            button('Back to the lesson', { icon: 'undo', onclick: () => ask(run.step) }))]
        : stepContent(place));
      if (run.isAtExplanation && !wasAtExplanation && element.contains(document.activeElement)) showResult();
      wasAtExplanation = run.isAtExplanation;
    },
  };
}
