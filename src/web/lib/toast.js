import { h } from './dom.js';
import { icon } from './icons.js';

const toastsMax = 4;
const region = h('div', { class: 'toasts', role: 'status' });

/**
 * Shows a message for a few seconds.
 * @param {string} text
 * @param {'ok' | 'danger'} [tone]
 */
export function toast(text, tone = 'ok') {
  const element = h('div', { class: `toast tone-${tone}` }, icon(tone === 'ok' ? 'checkCircle' : 'error'), text);
  if (!region.isConnected) {
    region.replaceChildren();
    document.body.append(region);
  }

  if (region.childElementCount === toastsMax) region.firstElementChild?.remove();
  region.append(element);
  setTimeout(() => element.remove(), tone === 'ok' ? 4000 : 10_000);
}
