// The controls of the selected node, beside it in the diagram.
import { button } from '../lib/components.js';
import { h, patch } from '../lib/dom.js';
import { controls } from './controls.js';

const gap = 12;

/**
 * @param {import('./lab.js').Lab} lab
 * @param {(name: string) => HTMLElement | null} buttonOf Finds a node in the diagram.
 */
export function createNodeMenu(lab, buttonOf) {
  const element = h('div',
    { class: 'lab-menu', role: 'dialog', 'aria-labelledby': 'menu-title', tabindex: -1, hidden: true });

  /** @type {string | undefined} */
  let shown;

  /** @param {Event} event */
  function closeIfOutside({ target }) {
    if (shown && target instanceof Element && !target.closest('.lab-menu, .lab-timer')) lab.select();
  }

  addEventListener('pointerdown', closeIfOutside);
  addEventListener('focusin', closeIfOutside);
  addEventListener('keydown', ({ key }) => key === 'Escape' && shown && lab.select());

  /** @param {DOMRect} node */
  function placeBeside(node) {
    const { offsetWidth: width, offsetHeight: height } = element;
    const left = node.right + width + 2 * gap <= innerWidth ? node.right + gap : node.left - gap - width;
    element.style.setProperty('--left', `${Math.max(gap, left)}px`);
    element.style.setProperty('--top', `${Math.max(gap, Math.min(node.top, innerHeight - height - gap))}px`);
  }

  return {
    element,

    render() {
      const node = lab.run.frame.nodes.find(({ name }) => name === lab.selected);
      const previous = shown;
      shown = node?.name;
      if (!node && previous && element.contains(document.activeElement)) {
        buttonOf(previous)?.focus({ preventScroll: true });
      }

      element.hidden = !node;
      if (!node) return;

      patch(element,
        h('h2', { id: 'menu-title' }, `Act on ${node.name}`), controls(lab, node),
        button('Close', { icon: 'close', iconOnly: true, kind: 'ghost', small: true, onclick: () => lab.select() }));
      const anchor = buttonOf(node.name);
      if (anchor) placeBeside(anchor.getBoundingClientRect());
      if (shown !== previous) element.focus({ preventScroll: true });
    },
  };
}
