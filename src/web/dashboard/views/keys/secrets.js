// Masks values that look secret, against onlookers and screen sharing. A masked value is not in the DOM.
import { onCluster } from '../../../lib/cluster.js';
import { button } from '../../../lib/components.js';
import { h, patch } from '../../../lib/dom.js';
import { describe } from './bytes.js';

const WORDS = 'passw(or)?d|passphrase|pwd|secret|token|credential|conn(ection)?[ _-]?str'
  + '|(api|access|account|private|signing|encryption|master)[ _-]?key';
const NAME = new RegExp(`${WORDS}|\\b(pass|pw|dsn|salt)\\b|\\bkey ?$`, 'i');

// A field with such a name, a password in a URL, or a PEM key.
const CONTENT = new RegExp(`(${WORDS})\\w{0,32}["']? ?[:=]|://[^\\s/:@]{0,99}:[^\\s/@]{1,999}@|PRIVATE KEY-`, 'i');

/** @type {Set<string>} The values that are shown, until the page or the user changes. */
const revealed = new Set();

/** @type {string | null} */
let viewer = null;

addEventListener('hashchange', () => revealed.clear(), { capture: true });
onCluster(({ user }) => {
  if (user !== viewer) revealed.clear();
  viewer = user;
});

/** @param {string} key @param {string[]} values */
export const isSecret = (key, values) => values.some((value) => CONTENT.test(value)) || (values.some(Boolean)
  && [key, key.replace(/([a-z])([A-Z])/g, '$1 $2').replace(/[^a-z]+/gi, ' ')].some((name) => NAME.test(name)));

export const dots = () => h('span', { class: 'secret-dots', role: 'img', 'aria-label': 'Hidden value' }, '••••••••');

/** @param {string} place @param {string} key */
export const reveal = (place, key) => revealed.add(`${place} ${key}`);

/**
 * Shows values, or a button that reveals them if they look secret.
 * @param {string} place A value that is revealed in one place stays masked in the others.
 * @param {string} key
 * @param {string[]} values
 * @param {() => import('../../../lib/dom.js').Child} show
 */
export function masked(place, key, values, show) {
  const id = `${place} ${key}`;

  /** @returns {import('../../../lib/dom.js').Child} */
  function content() {
    if (!isSecret(key, values)) return show();
    const options = /** @type {const} */ ({ kind: 'ghost', small: true, 'data-key': 'toggle', onclick });
    return revealed.has(id)
      ? [show(), button(`Hide ${describe(key)}`, { ...options, icon: 'eyeOff', iconOnly: true })]
      : button('••••••••', { ...options, icon: 'eye', 'aria-label': `Show ${describe(key)}`, title: 'Show' });
  }

  /** @param {{currentTarget: {parentElement: HTMLElement}}} event */
  function onclick({ currentTarget: { parentElement } }) {
    if (!revealed.delete(id)) revealed.add(id);
    patch(parentElement, content());
    (parentElement.querySelector('textarea') ?? parentElement.querySelector('input'))?.focus();
  }

  return h('div', { class: 'maskable' }, content());
}
