// Paths are relative to the repository root, where `npm run lint` starts ESLint.
import js from '@eslint/js';
import globals from 'globals';

const message = 'Keys, values and names must stay text. Build the DOM with h() from lib/dom.js.';
const htmlSinks = [
  'innerHTML', 'outerHTML', 'insertAdjacentHTML', 'setHTMLUnsafe', 'parseHTMLUnsafe', 'createContextualFragment',
  'parseFromString', 'srcdoc',
];

export default [
  js.configs.recommended,
  {
    linterOptions: { noInlineConfig: true },
    rules: {
      eqeqeq: ['error', 'always', { null: 'ignore' }],
      'max-len': ['error', { code: 120 }],
      'max-lines': ['error', 600],
      'no-eval': 'error',
      'no-implied-eval': 'error',
      'no-new-func': 'error',
      'no-var': 'error',
      'prefer-const': 'error',
      quotes: ['error', 'single', { avoidEscape: true }],
      semi: 'error',
    },
  },
  {
    files: ['src/**/*.js'],
    languageOptions: { globals: globals.browser },
    rules: {
      'no-console': 'error',
      'no-restricted-properties': ['error',
        ...htmlSinks.map((property) => ({ property, message })),
        ...['write', 'writeln'].map((property) => ({ object: 'document', property, message }))],
    },
  },
  {
    files: ['tests/**/*.js'],
    languageOptions: { globals: { ...globals.node, ...globals.browser } },

    // Playwright reads the dependencies of a fixture from its first parameter.
    rules: { 'no-empty-pattern': ['error', { allowObjectPatternsAsParameters: true }] },
  },
];
