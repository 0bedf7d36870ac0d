import { svg } from './dom.js';

const ring = 'M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0';
const eye = 'M2.5 12c4.5-8.5 14.5-8.5 19 0-4.5 8.5-14.5 8.5-19 0M9.5 12a2.5 2.5 0 1 0 5 0 2.5 2.5 0 1 0-5 0';

/** Outlines on a grid of 24 by 24. */
const paths = {
  activity: 'M3 12h4l3-7 4 14 3-7h4',
  alert: 'M12 4 2.5 20h19zM12 10v4.5M12 17.2v.1',
  arrow: 'M4 12h16M14 6l6 6-6 6',
  check: 'm5 12.5 4.5 4.5L19 7.5',
  checkCircle: `${ring}M8 12.3l2.8 2.7L16 9.5`,
  chevronDown: 'm6 9 6 6 6-6',
  chevronLeft: 'm15 6-6 6 6 6',
  chevronRight: 'm9 6 6 6-6 6',
  clock: `${ring}M12 7v5l3.5 2`,
  close: 'M6 6l12 12M18 6 6 18',
  contrast: `${ring}M12 3v18M12 8l4-3.8M12 13l7.3-6.3M12 18l8.8-7.5`,
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  crown: 'M5 19h14M5 15.5 3.5 6.5l5 3.5L12 4.5l3.5 5.5 5-3.5-1.5 9z',
  download: 'M12 4v11M7.5 10.5 12 15l4.5-4.5M4 16v4h16v-4',
  edit: 'M4 20l1-4.5L16.5 4 20 7.5 8.5 19zM14 6.5l3.5 3.5',
  error: `${ring}M9 9l6 6M15 9l-6 6`,
  external: 'M14 4h6v6M20 4l-9 9M18 14v6H4V6h6',
  eye,
  eyeOff: `${eye}M4 20 20 4`,
  file: 'M6 3h8l5 5v13H6zM14 3v5h5',
  folder: 'M3 5h6l2 3h10v11H3z',
  gauge: 'M5 19a9.5 9.5 0 1 1 14 0zM12 14l4-5',
  history: 'M3.5 12a8.5 8.5 0 1 0 2.7-6.2L3.5 8.5M3.5 4v4.5H8M12 8v4.5l3 1.5',
  info: `${ring}M12 11v5.5M12 7.7v.1`,
  key: 'M3.5 16a4.5 4.5 0 1 0 9 0 4.5 4.5 0 1 0-9 0M11.3 12.7 20 4M16.5 7.5l3 3',
  lock: 'M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3',
  logout: 'M10 4H4v16h6M9 12h12M17 8l4 4-4 4',
  network: 'M9.5 5.5a2.5 2.5 0 1 0 5 0 2.5 2.5 0 1 0-5 0M2.5 18a2.5 2.5 0 1 0 5 0 2.5 2.5 0 1 0-5 0'
    + 'M16.5 18a2.5 2.5 0 1 0 5 0 2.5 2.5 0 1 0-5 0M10.7 7.8l-4.4 8M13.3 7.8l4.4 8M7.5 18h9',
  pause: 'M8.5 5v14M15.5 5v14',
  play: 'M7 4.5v15l12-7.5z',
  plus: 'M12 5v14M5 12h14',
  power: 'M12 3v9M7 6.2a8 8 0 1 0 10 0',
  promote: 'm6 12 6-6 6 6M6 18l6-6 6 6',
  refresh: 'M20.5 12a8.5 8.5 0 1 1-2.7-6.2l2.7 2.7M20.5 4v4.5H16',
  search: 'M4 10.5a6.5 6.5 0 1 0 13 0 6.5 6.5 0 1 0-13 0M15.3 15.3 20 20',
  server: 'M4 4h16v6.5H4zM4 13.5h16V20H4zM7.5 7.25h.1M7.5 16.75h.1',
  trash: 'M4 7h16M9.5 7V4h5v3M6 7l1 13h10l1-13M10 11v5.5M14 11v5.5',
  undo: 'M9 4 4 9l5 5M4 9h10.5a5.5 5.5 0 0 1 0 11H10',
  upload: 'M12 15V4M7.5 8.5 12 4l4.5 4.5M4 16v4h16v-4',
  user: 'M8 8a4 4 0 1 0 8 0 4 4 0 1 0-8 0M4.5 20.5a7.6 6 0 0 1 15 0',
};

/** @typedef {keyof typeof paths} IconName */

/** @param {IconName} name */
export function icon(name) {
  return svg('svg', { class: 'icon', viewBox: '0 0 24 24', 'aria-hidden': true }, svg('path', { d: paths[name] }));
}
