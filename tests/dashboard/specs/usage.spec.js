import { expect, expectAccessible, expectFitsPhone, expectNoDialog, open, signIn, test } from '../support/fixtures.js';
import { whileRepeating } from '../support/load.js';
import { storeOf } from '../support/store.js';

const markup = '<img src=x onerror=alert(1)>';
const rows = (page, name) => page.getByRole('table', { name }).locator('tbody tr');
const click = (page, name) => page.getByRole('button', { name, exact: true }).click();

test('top clients cover the whole cluster, and only administrators see them', async ({ page, cluster }) => {
  await cluster.enableAuth({ [markup]: { prefix: 'busy/' } });
  await storeOf(cluster, 'root').setPolicy({ prefix: 'busy/', maxKeys: 5 });
  await storeOf(cluster, 'root').setPolicy({ prefix: 'other/', maxKeys: 5 });
  await open(page, cluster.nodes[1], 'usage');
  await signIn(page, markup);
  await expect(page.getByText('Only administrators can see top clients')).toBeVisible();
  await expect(rows(page, 'Prefix limits')).toHaveText([/^busy/]);
  await expect(page.getByRole('button', { name: 'policy' })).toHaveCount(0);
  await click(page, 'Sign out');
  await signIn(page, 'root');

  // These requests go to another node than the page's.
  await whileRepeating(() => storeOf(cluster, markup).put('busy/key', 'x'.repeat(20_000)), async () => {
    const busiest = rows(page, 'Top clients').first();
    await Promise.all([page.waitForResponse(/\/top\?by=bytes/), click(page, 'Bytes')]);
    await expect(busiest).toContainText(markup);
    await expect(page.getByRole('main').locator('img')).toHaveCount(0);
    await expectAccessible(page);
    await click(page, 'Addresses');
    await expect(busiest).toContainText('127.0.0.1');
    await click(page, 'Prefixes');
    await expect(busiest).toContainText('busy/');
    await click(page, 'Users');
    await page.getByRole('link', { name: markup }).click();
    await expect(page.getByLabel('Author')).toHaveValue(markup);
  });

  await page.goBack();
  await cluster.nodes[2].kill();
  await expect(page.getByText('These figures omit 1 member')).toBeVisible();
});

test('usage is shown against the limits, and follows the store', async ({ page, cluster, store }) => {
  await cluster.enableAuth({ bob: { prefix: 'cache/' } });
  await open(page, cluster.nodes[0], 'usage');
  await signIn(page, 'root');
  await expect(page.getByText('No policies')).toBeVisible();

  await store.setPolicy({ prefix: markup, keepHistorySeconds: 30 * 86_400 });
  await store.setPolicy({ prefix: 'cache/', maxKeys: 5, maxBytes: 1024 });
  await store.setPolicy({ user: 'bob', maxLeases: 2, maxRequestsPerSecond: 100 });
  await store.putAll({ 'cache/1': 'abc', 'cache/2': 'abc', 'cache/3': 'abc', 'cache/4': 'abc' });
  await storeOf(cluster, 'bob').grant();

  await expect(rows(page, 'Prefix limits').getByRole('cell')).toHaveText([
    markup, '0 B (no limit)', '0 (no limit)', '0 B (no limit)', '30d', '',
    'cache/', '40 B of 1 KiB', '4 of 5Near limit', /^384 B of /, 'until compaction', '']);
  await expect(rows(page, 'User limits').getByRole('cell')).toHaveText(['bob', '0 (no limit)', '1 of 2', '100', '']);
  await store.put('cache/5');
  await expect(rows(page, 'Prefix limits').last()).toContainText('5 of 5At limit');
  await expectAccessible(page);
  await expectFitsPhone(page);
});

test('an administrator adds, edits and deletes policies', async ({ page, cluster, store }) => {
  async function save(opener, fields) {
    if (opener) await click(page, opener);
    for (const [name, text] of Object.entries(fields)) await page.getByRole('textbox', { name }).fill(text);
    await click(page, 'Save');
  }

  await open(page, cluster.nodes[0], 'usage');
  await save('Prefix policy', { Prefix: 'é~/', 'Keep history': '30', 'Max size': '1.5 MiB' });
  await expect(page.getByRole('dialog')).toContainText('Keep history must be a value such as');
  await save(null, { 'Keep history': '30 days' });
  await click(page, 'Edit the policy for é~/');
  await expect(page.getByLabel('Max size')).toHaveValue('1536KiB');
  await save(null, { 'Max size': '10MB' });
  await expectNoDialog(page);
  expect((await cluster.http('GET', '/policies')).prefixes[0].maxBytes).toBe(10_000_000);
  await click(page, 'Edit the policy for é~/');
  await expect(page.getByLabel('Max size')).toHaveValue('10MB');
  await store.setPolicy({ prefix: 'é~/', maxKeys: 7 });
  await save(null, { 'Max size': '' });
  await save('User policy', { User: 'bob', 'Max leases': '1,000' });

  await expect(rows(page, 'User limits')).toHaveCount(1);
  expect(await cluster.http('GET', '/policies')).toMatchObject({
    prefixes: [{ prefix: 'é~/', keepHistorySeconds: 30 * 86_400, maxBytes: 0, maxKeys: 7 }],
    users: [{ user: 'bob', maxLeases: 1000 }],
  });
  for (const subject of ['é~/', 'bob']) {
    await click(page, `Delete the policy for ${subject}`);
    await click(page, 'Delete');
  }

  await expect(page.getByText('No policies')).toBeVisible();
});
