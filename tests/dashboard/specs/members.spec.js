import { expect, expectAccessible, memberRow, open, test } from '../support/fixtures.js';

const side = (page, name) => page.getByRole('dialog').getByRole('region', { name });

test('the page of a follower transfers the leadership, by keyboard', async ({ page, cluster }) => {
  const leader = await cluster.leader();
  const [follower, target] = cluster.nodes.filter((node) => node !== leader);
  await open(page, follower, 'members');

  await page.getByRole('button', { name: `Make leader: ${target.name}`, disabled: false }).focus();
  await page.keyboard.press('Enter');
  await expect(side(page, 'After')).toContainText(`led by ${target.name}`);
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');

  await expect(page.getByText(`Transferred the leadership to ${target.name}.`)).toBeVisible();
  await expect(memberRow(page, target.name).getByText('Leader', { exact: true })).toBeVisible();
  expect((await cluster.leader()).name).toBe(target.name);
});

test('priorities and round trips are shown', async ({ page, cluster }) => {
  await open(page, cluster.nodes[0], 'members');

  await expect(memberRow(page, 'n2').getByRole('cell').nth(2)).toHaveText('0');
  await expect(page.getByRole('table', { name: 'Round trips' }).getByText(/^[\d.]+ ms$/)).toHaveCount(6);
});

test('a member with markup in its name is added, promoted and removed', async ({ page, cluster }) => {
  const name = '<img src=x onerror=alert(1)>';
  const starting = cluster.startSpare(name);
  const stateOf = async () => (await cluster.http('GET', '/members')).members.find((one) => one.name === name)?.state;
  const dialog = page.getByRole('dialog');
  try {
    await open(page, cluster.nodes[0], 'members');
    await page.getByRole('button', { name: 'Add member' }).click();
    await expect(side(page, 'Before')).toContainText('3 voters, quorum of 2');
    await expect(side(page, 'After')).toContainText('4 voters, quorum of 3');
    await dialog.getByLabel('Keep it a learner').check();
    await expect(side(page, 'After')).toContainText('3 voters, quorum of 2');

    await dialog.getByLabel('Name').fill(name);
    await dialog.getByLabel('Peer URL').fill('not a URL');
    await dialog.getByRole('button', { name: 'Add member' }).click();
    await expect(dialog.getByRole('alert')).toContainText('not a URL');
    await expectAccessible(page);

    await dialog.getByLabel('Peer URL').fill((await starting).peerUrl);
    await dialog.getByRole('button', { name: 'Add member' }).click();
    await expect(memberRow(page, name)).toContainText('Caught up');
    expect(await stateOf()).toBe('learner');

    await page.getByRole('button', { name: `Promote: ${name}` }).click();
    await expect(side(page, 'After')).toContainText('4 voters, quorum of 3');
    await dialog.getByRole('button', { name: 'Promote' }).click();
    await expect(memberRow(page, name)).toContainText('Follower');
    expect(await stateOf()).toBe('voter');
    await expectAccessible(page);

    await page.getByRole('link', { name: 'Overview' }).click();
    await expect(memberRow(page, name)).toContainText('applied');
    await page.goBack();
    await page.getByRole('button', { name: `Remove: ${name}` }).click();
    await expect(dialog.getByRole('heading', { level: 2 })).toHaveText(`Remove ${name}?`);
    await expect(side(page, 'After')).toContainText('3 voters, quorum of 2');
    await expect(page.locator('img[src=x]')).toHaveCount(0);
    await dialog.getByRole('button', { name: 'Remove' }).click();
    await expect(memberRow(page, name)).toHaveCount(0);
    expect(await stateOf()).toBeUndefined();
  } finally {
    const spare = await starting;
    if (await stateOf()) await cluster.http('DELETE', `/members/${encodeURIComponent(name)}?force`);
    await cluster.discard(spare);
  }
});
