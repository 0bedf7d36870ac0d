import AxeBuilder from '@axe-core/playwright';
import { test as base, expect } from '@playwright/test';
import { serveFromDiskIfAsked } from './browser.js';
import { Cluster } from './cluster.js';
import { throwIfCrashed } from './crashes.js';
import { storeOf } from './store.js';

export { expect };

export const test = base.extend({
  sharedCluster: [async ({}, use) => {
    const cluster = await Cluster.start();
    await use(cluster);
    await cluster.stop();
  }, { scope: 'worker', timeout: 180_000 }],

  /** Three nodes that all tests share. Afterward, killed nodes are started and authentication is disabled. */
  cluster: async ({ sharedCluster }, use) => {
    await use(sharedCluster);
    throwIfCrashed();
    await sharedCluster.heal();
    await sharedCluster.disableAuth();
  },

  /** The cluster's store, without the keys, leases, policies and history of earlier tests. */
  store: async ({ cluster }, use) => {
    const store = storeOf(cluster);
    await store.clear();
    await use(store);
  },

  /** Fails the test on an uncaught exception, a violation of the content security policy or an alert(). */
  page: async ({ page, context }, use) => {
    const problems = [];
    await serveFromDiskIfAsked(context);
    page.on('pageerror', (error) => problems.push(error.stack || error.message));
    page.on('console', (line) => /Content Security Policy/.test(line.text()) && problems.push(line.text()));
    page.on('dialog', (dialog) => problems.push(`dialog: ${dialog.message()}`) && dialog.dismiss());
    await use(page);
    expect(problems).toEqual([]);
  },
});

/** Opens a view, such as `keys?prefix=a`, on a node. */
export async function open(page, node, route = '') {
  await page.goto(`${node.url}/ui/#/${route}`);
}

/** Fills in the login form, and waits for the dashboard. */
export async function signIn(page, name, password = `${name}-password`) {
  await page.getByLabel('User name').fill(name);
  await page.getByLabel('Password').fill(password);
  await page.getByRole('button', { name: 'Sign in' }).click();
  await expect(page.getByRole('button', { name: 'Sign out' })).toBeVisible();
}

/** Checks that axe finds nothing serious or critical. Only colors depend on the theme, so only they are run twice. */
export async function expectAccessible(page) {
  const findings = [];
  for (const colorScheme of ['dark', 'light']) {
    await page.emulateMedia({ colorScheme });
    const axe = new AxeBuilder({ page }).setLegacyMode();
    const { violations } = await (colorScheme === 'dark' ? axe.withRules('color-contrast') : axe).analyze();
    findings.push(...violations.filter(({ impact }) => impact === 'serious' || impact === 'critical')
      .flatMap(({ id, nodes }) => nodes.map((node) => `${colorScheme}: ${id}: ${node.html}: ${node.failureSummary}`)));
  }

  expect(findings).toEqual([]);
}

/** The row of a member in the overview or the members view. */
export function memberRow(page, name) {
  return page.getByRole('row').filter({ has: page.getByText(name, { exact: true }) });
}

/** Checks that the page does not scroll sideways on a phone. */
export async function expectFitsPhone(page) {
  const desktop = page.viewportSize();
  await page.setViewportSize({ width: 390, height: 844 });
  await expect.poll(() => page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
  await page.setViewportSize(desktop);
}

/** A dialog is hidden a moment before it is removed, and only then does the page continue, such as by navigating. */
export async function expectNoDialog(page) {
  await expect(page.locator('dialog')).toHaveCount(0);
}
