import { button, segmented } from '../lib/components.js';
import { h, patch } from '../lib/dom.js';

/** @param {import('./lab.js').Lab} lab */
export function createPlayback(lab) {
  const buttons = h('div', { class: 'row' });
  const speeds = h('div', {});
  const clock = h('span', { class: 'lab-clock' });
  const slider = h('input', {
    type: 'range',
    'aria-label': 'Position in the run',
    oninput() {
      const at = slider.valueAsNumber;
      lab.pause(() => lab.run.seek(at));
    },
  });

  return {
    element: h('div', { class: 'lab-playback', role: 'group', 'aria-label': 'Playback' },
      buttons, h('div', { class: 'lab-position' }, slider, clock), speeds),

    render() {
      const { run, isPlaying } = lab;
      const small = true;
      patch(buttons,
        button('Step back', {
          icon: 'chevronLeft', iconOnly: true, small, onclick: () => lab.pause(() => run.seek(run.at - 1)),
        }),
        button(isPlaying ? 'Pause' : 'Play', {
          icon: isPlaying ? 'pause' : 'play', kind: 'primary', small,
          'aria-keyshortcuts': 'Space', onclick: () => lab.toggle(),
        }),
        button('Step forward', {
          icon: 'chevronRight', iconOnly: true, small, onclick: () => lab.pause(() => run.advance()),
        }),
        button('Next event', { small, onclick: () => lab.nextEvent() }));
      patch(speeds, segmented('Speed', ['0.5×', '1×', '4×'], `${lab.speed}×`,
        (choice) => lab.update(() => (lab.speed = parseFloat(choice)))));
      slider.max = `${run.end}`;
      slider.value = `${run.at}`;
      slider.ariaValueText = clock.textContent = `tick ${run.frame.now}`;
    },
  };
}
