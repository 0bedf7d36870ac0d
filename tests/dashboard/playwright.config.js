import { defineConfig } from '@playwright/test';
import { launchOptions } from './support/browser.js';

// The timeouts are for an overloaded machine. No test waits for them when it passes.
export default defineConfig({
  testDir: 'specs',
  outputDir: '../../artifacts/dashboard/results',
  workers: 1,
  timeout: 180_000,
  expect: { timeout: 45_000 },
  forbidOnly: true,
  grepInvert: process.env.SKIP_SLOW ? /@slow/ : [],
  reporter: [['list'], ...(process.env.JUNIT_FILE ? [['junit', { outputFile: process.env.JUNIT_FILE }]] : [])],
  use: { launchOptions, viewport: { width: 1280, height: 800 }, screenshot: 'only-on-failure' },
});
