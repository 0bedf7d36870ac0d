import { button } from './components.js';

const prefersDark = matchMedia('(prefers-color-scheme: dark)');

function toggleTheme() {
  const { dataset } = document.documentElement;
  const system = prefersDark.matches ? 'dark' : 'light';
  const next = (dataset.theme || system) === 'dark' ? 'light' : 'dark';

  // Choosing the system's theme means following the system again.
  dataset.theme = next === system ? '' : next;
  try {
    localStorage.setItem('quorate.theme', dataset.theme);
  } catch {
    // Storage is disabled, so the choice lasts until the page is closed.
  }
}

export function themeButton() {
  return button('Switch theme', { icon: 'contrast', iconOnly: true, kind: 'ghost', onclick: toggleTheme });
}
