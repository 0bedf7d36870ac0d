import { expect, expectAccessible, open, signIn, test } from '../support/fixtures.js';

test('a browser that opens the root sees the dashboard', async ({ page, cluster }) => {
  await page.goto(cluster.nodes[0].url);

  await expect(page).toHaveURL(`${cluster.nodes[0].url}/ui/`);
  await expect(page.getByText('Healthy: tolerates 1 failure')).toBeVisible();
  await expectAccessible(page);
});

test('login', async ({ page, cluster }) => {
  await cluster.enableAuth({ alice: { prefix: 'app/' } });
  await open(page, cluster.nodes[0]);
  await signIn(page, 'alice');
  await expect(page.getByText('Healthy: tolerates 1 failure')).toBeVisible();
  expect(await cluster.cli('member', 'list')).toContain('n2');
});
