/**
 * Makes Space pause and play. While the run is paused, it still presses a button that the reader has reached with Tab,
 * but not one that only has the focus because it was clicked.
 * @param {import('./lab.js').Lab} lab
 */
export function bindSpaceKey(lab) {
  let usesTab = false;
  let isHandled = false;

  /** @param {EventTarget | null} target */
  function needsSpace(target) {
    if (!(target instanceof Element)) return false;
    return Boolean(target.closest('dialog, [role=dialog] button, select'))
      || (usesTab && !lab.isPlaying && target.matches('button'));
  }

  addEventListener('pointerdown', () => (usesTab = false));
  addEventListener('keydown', (event) => {
    usesTab ||= event.key === 'Tab';
    if (event.key !== ' ') return;
    if (!event.repeat) {
      isHandled = !event.ctrlKey && !event.altKey && !event.metaKey && !needsSpace(event.target);
      if (isHandled) lab.toggle();
    }

    if (isHandled) event.preventDefault();
  });

  // A browser presses the focused button when the key is released.
  addEventListener('keyup', (event) => event.key === ' ' && isHandled && event.preventDefault());
}
