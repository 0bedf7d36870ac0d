// Search. The server examines a bounded part of the store per request, and the page follows its cursor.
import { button, errorNotice } from '../../../lib/components.js';
import { h, patch } from '../../../lib/dom.js';
import { plural } from '../../../lib/format.js';
import { icon } from '../../../lib/icons.js';
import { toBase64Url } from './bytes.js';
import { nameText } from './parts.js';
import { read } from './store.js';
import { keyRow } from './tree.js';

// A search pauses at whichever comes first.
const matchesPerStep = 100;
const requestsPerStep = 20;
const typingMs = 250;

/**
 * @param {(isActive: boolean) => void} onActive
 * @param {AbortSignal} signal
 */
export function createSearch(onActive, signal) {
  const input = h('input', {
    type: 'search', placeholder: 'Search keys', 'aria-label': 'Search keys', maxlength: 256, spellcheck: 'false',
    title: 'Text in a key, or a pattern for whole keys, such as services/*/health',
    autocapitalize: 'none', oninput: () => restart(typingMs),
  });
  const inValues = h('input', { type: 'checkbox', onchange: () => restart(0) });
  const inDeleted = h('input', { type: 'checkbox', checked: true, onchange: () => restart(0) });
  const inFolder = h('input', { type: 'checkbox', onchange: () => restart(0) });
  const folderName = h('span', { class: 'truncate' });
  const folderOption = h('label', {}, inFolder, folderName);
  const options = h('div', { class: 'search-options', hidden: true },
    h('label', {}, inValues, 'Values too'), h('label', {}, inDeleted, 'Deleted keys'), folderOption);
  const results = h('nav', { class: 'tree search-results', 'aria-label': 'Search results', hidden: true });

  /** @type {import('./tree.js').Selection} */
  let selection = { key: null, prefix: '' };
  let search = begin();

  function begin() {
    return {
      query: {
        text: input.value,
        values: inValues.checked,
        deleted: inDeleted.checked,
        prefix: inFolder.checked && toBase64Url(selection.prefix),
      },
      stop: new AbortController(),
      found: /** @type {import('./store.js').Version[]} */ ([]),
      cursor: /** @type {string | null} */ (''),
      examined: 0,
      isRunning: true,
      error: /** @type {unknown} */ (null),
    };
  }

  /** @param {number} delayMs */
  function restart(delayMs) {
    search.stop.abort();
    const own = (search = begin());
    options.hidden = results.hidden = input.value === '';
    onActive(!results.hidden);
    render();
    if (!results.hidden) setTimeout(() => own === search && resume(), delayMs);
  }

  async function resume() {
    const [own, wanted] = [search, search.found.length + matchesPerStep];
    Object.assign(own, { isRunning: true, error: null });
    try {
      for (let requests = 0; requests < requestsPerStep && own.cursor !== null && own.found.length < wanted;) {
        requests++;
        render();
        /** @type {import('./store.js').KeyPage} */
        const page = await read(
          'keys/search', { ...own.query, cursor: own.cursor }, AbortSignal.any([signal, own.stop.signal]));
        own.found.push(...page.keys);
        Object.assign(own, { cursor: page.cursor, examined: own.examined + page.count });
      }
    } catch (error) {
      own.error = error;
    }

    own.isRunning = false;
    render();
  }

  function render() {
    const { found, cursor, examined, isRunning, error } = search;
    const matches = found.length === 0 ? 'No matches' : plural(found.length, 'match', 'matches');
    folderOption.hidden = selection.prefix === '';
    patch(folderName, 'Only in ', nameText(selection.prefix));
    patch(results,
      h('p', { class: 'search-status hint', role: 'status' }, isRunning
        ? `Searching… ${plural(examined, 'key')} examined`
        : `${matches} in ${cursor === null ? '' : 'the first '}${plural(examined, 'key')}`),
      h('ul', {}, found.map((one) => keyRow(one, nameText(one.key), selection.key))),
      Boolean(error) && errorNotice(error),
      !isRunning && cursor !== null && h('div', { class: 'tree-pager' },
        button('Continue searching', { small: true, onclick: resume })));
  }

  return {
    form: h('search', { class: 'search' }, h('div', { class: 'search-box' }, icon('search'), input), options),
    results,

    /** Searches again, after a change from this page. */
    refresh: () => restart(0),

    /** @param {import('./tree.js').Selection} selected */
    select(selected) {
      const hasMoved = selected.prefix !== selection.prefix;
      selection = selected;
      if (hasMoved && inFolder.checked) restart(0);
      else render();
    },
  };
}
