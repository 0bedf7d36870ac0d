import { until } from '../support/cluster.js';
import { raftView, startDev } from '../support/dev.js';
import { test as base, expect, expectAccessible, open, signIn } from '../support/fixtures.js';

const test = base.extend({
  dev: [async ({}, use) => {
    const dev = await startDev();
    await use(dev);
    await dev.stop();
  }, { scope: 'worker', timeout: 180_000 }],

  /** The Raft view of a healthy cluster. Reduced motion makes it show changes at once. */
  view: async ({ page, dev }, use) => {
    await page.emulateMedia({ reducedMotion: 'reduce' });
    await page.goto(dev.url);
    const view = raftView(page);
    await expect(view.verdict).toContainText('tolerates 1 failure');
    await use(view);
    for (const name of names) {
      for (const verb of ['resume', 'reconnect', 'start']) {
        await fetch(new URL(`api/dev/nodes/${name}/${verb}`, dev.url), { method: 'POST' });
      }
    }
  },
});

const names = ['n1', 'n2', 'n3'];
const statusOf = async (dev, name) => (await fetch(`${dev.nodeUrl(name)}/status`)).json();

/** Writes from the page. An election on an overloaded machine can fail an attempt. */
async function write(page, key) {
  await page.getByLabel('Key', { exact: true }).fill(key);
  await until('a write', async () => {
    await page.getByRole('button', { name: 'Write a key' }).click();
    return (await page.locator('.raft-write-result :is(.tone-ok, .tone-danger)').innerText()).startsWith('Wrote');
  });
}

test('the view shows the real messages and log of a write', async ({ page, dev, view }) => {
  const key = '<img src=x onerror=alert(1)>';
  await expect(page.getByLabel('Slow motion')).not.toBeChecked();
  await expect(page.locator('.raft-message[data-kind="heartbeat"]').first()).toBeAttached();
  expect(await page.evaluate(() => document.getAnimations().length)).toBe(0);

  await page.getByLabel('Slow motion').check();
  await page.evaluate(() => new MutationObserver((changes) => {
    const moving = changes.flatMap((change) => [...change.addedNodes]).filter((one) => one.getAnimations?.().length);
    window.seen = [...window.seen ?? [], ...moving.map((one) => one.textContent)];
  }).observe(document.querySelector('.raft-stage'), { childList: true, subtree: true }));
  await write(page, key);

  await expect.poll(() => page.evaluate(() => window.seen)).toEqual(expect.arrayContaining(['append', 'stored']));
  const stored = await fetch(`${dev.nodeUrl('n2')}/key/${encodeURIComponent(key)}?wait=30s`);
  expect(await stored.json()).toEqual({ [key]: 'green' });
  await expect(page.locator('.raft-write-result')).toContainText(key);
  await expect(async () => {
    const { commit } = await statusOf(dev, 'n3');
    expect(await view.row('n3').getByRole('img').getAttribute('aria-label')).toMatch(RegExp(`up to ${commit}$`));
    expect(await view.timeline.innerText()).toMatch(RegExp(`commits entr(y|ies \\d+ to) ${commit}\\.`));
  }).toPass();
  await page.getByLabel('Slow motion').uncheck();
  await expectAccessible(page);
});

test('killing the leader moves leadership, also on its own page, and it restarts', async ({ page, dev, view }) => {
  const first = await view.leader();
  await page.goto(`${dev.nodeUrl(first)}/ui/`);
  await page.getByRole('link', { name: 'Raft' }).click();
  await expect(page).toHaveURL(dev.url);

  await view.node(first).press('Enter');
  await page.getByRole('button', { name: `Kill ${first}` }).press('Enter');
  const second = await view.leader(first);

  await expect(fetch(`${dev.nodeUrl(first)}/version`)).rejects.toThrow();
  await expect.poll(async () => (await statusOf(dev, await view.leader(first))).role).toBe('leader');
  await expect(view.timeline).toContainText(`${first} is killed.`);
  await expect(view.timeline).toContainText(`votes for ${second} in term`);
  await expect(page.locator('.raft-legend [data-kind="vote"] strong')).not.toHaveText('0');
  await write(page, 'after-kill');

  await view.act('Start', first);
  await expect(view.verdict).toContainText('tolerates 1 failure');
  await until('the key', async () => (await fetch(`${dev.nodeUrl(first)}/key/after-kill`)).ok);
});

test('a paused or isolated leader is replaced, and then follows @slow', async ({ page, dev, view }) => {
  for (const [fault, shown, repair] of [['Pause', 'Paused', 'Resume'], ['Isolate', 'Isolated', 'Reconnect']]) {
    const first = await view.leader();
    await view.node(first).press('Enter');
    await page.getByRole('button', { name: `${fault} ${first}` }).press('Enter');
    await expect(view.row(first)).toContainText(shown);
    await expect(view.node(first)).toBeFocused();
    const second = await view.leader(first);
    await write(page, fault);

    const { term } = await statusOf(dev, second);
    if (fault === 'Isolate') {
      await expect(page.getByRole('group', { name: `${first}: Pre-candidate` })).toBeVisible();
      expect((await statusOf(dev, first)).term).toBeLessThan(term);
    }

    await view.act(repair, first);
    await expect.poll(async () => (await statusOf(dev, first)).term).toBeGreaterThanOrEqual(term);
    await expect(view.row(first)).toContainText('Follower');
  }
});

test('after two kills, a node is brought back without scrolling @slow', async ({ page, view }) => {
  await view.act('Kill', 'n2');
  await view.act('Kill', 'n3');
  await expect(view.verdict).toContainText('click a node and bring it back');

  for (const [name, width, height] of [['n2', 1366, 660], ['n3', 390, 844]]) {
    await page.setViewportSize({ width, height });
    await page.evaluate(() => scrollTo(0, 0));
    await expect(view.node(name)).toBeInViewport({ ratio: 1 });
    await view.node(name).click();
    await expect(page.getByRole('button', { name: `Start ${name}` })).toBeInViewport({ ratio: 1 });
    await expect(page.getByRole('button', { name: `Pause ${name}` })).toBeDisabled();
    await expectAccessible(page);

    await view.press(`Start ${name}`);
    await expect(page.getByRole('dialog')).toBeHidden();
    await view.leader();
  }

  await expect(view.verdict).toContainText('tolerates 1 failure');
});

test('a role has the same color in every view', async ({ page, view }) => {
  const colorOf = (element) => element.first().evaluate((one) => getComputedStyle(one).color);
  const colorsOf = (selector) => Promise.all(
    ['Leader', 'Follower'].map((hasText) => colorOf(page.locator(selector, { hasText }))));
  await view.leader();
  const [leader, follower] = await colorsOf('.raft-node');

  expect(leader).not.toBe(follower);
  expect(await colorsOf('.raft-row .badge')).toEqual([leader, follower]);
  for (const name of ['Overview', 'Members']) {
    await page.getByRole('link', { name }).click();
    await expect(page).toHaveTitle(RegExp(name));
    await expect.poll(() => colorsOf('td .badge')).toEqual([leader, follower]);
  }

  const seatColors = () => page.locator('.seat').evaluateAll((all) => all.map((one) => getComputedStyle(one).color));
  await expect.poll(async () => (await seatColors()).sort()).toEqual([leader, follower, follower].sort());
});

test('the view loads and recovers the cluster while no node responds @slow', async ({ page, dev, view }) => {
  for (const name of names) await view.act('Pause', name);
  await expect(view.verdict).toContainText('0 of 3 voters');

  await page.reload();
  await expect(view.verdict).toContainText('No quorum');
  await view.press('Write');
  await expect(page.locator('.raft-write-result')).toContainText('Nothing was written');
  await expectAccessible(page);

  // Other views need a node, and appear when one responds.
  await page.getByRole('link', { name: 'Overview' }).click();
  await expect(page.locator('.connection-warning')).toContainText('Lost the connection');
  await fetch(new URL('api/dev/nodes/n2/resume', dev.url), { method: 'POST' });
  await expect(page.locator('.verdict-sentence')).toContainText('No quorum');

  await page.getByRole('link', { name: 'Raft' }).click();
  await view.act('Resume', 'n3');
  await view.leader();
  await expect(page.locator('.topbar')).toContainText(/Connected to n[23]/);
});

test('with TLS and another size, the page works and a login is still required', async ({ page }) => {
  const dev = await startDev('--tls', '--nodes', '1');
  try {
    await page.goto(dev.url);
    await expect(raftView(page).verdict).toContainText('1 of 1 voter');
    await write(page, 'tls');

    // The user has the name in the certificate that dev presents to the node.
    for (const name of ['root', 'quorate-node']) {
      await dev.postAsRoot('/v3/auth/user/add', { name, password: `${name}-password` });
      await dev.postAsRoot('/v3/auth/user/grant', { user: name, role: 'root' });
    }

    await dev.postAsRoot('/v3/auth/enable', {});
    const anonymous = await fetch(new URL('/key/tls', dev.url), { headers: { 'Quorate-Dashboard': '1' } });
    expect(anonymous.status).toBe(401);
    await signIn(page, 'root');
    await write(page, 'signed-in');
  } finally {
    await dev.stop();
  }
});

test('serve has neither the view nor the controls, and neither has a node of dev', async ({ page, cluster, dev }) => {
  await open(page, cluster.nodes[0], 'raft');

  await expect(page.getByText('Page not found')).toBeVisible();
  await expect(page.getByRole('link', { name: 'Raft' })).toHaveCount(0);
  for (const url of [cluster.nodes[0].url, dev.nodeUrl('n1')]) {
    expect((await fetch(`${url}/ui/api/dev/events`)).status).toBe(404);
    expect([404, 405]).toContain((await fetch(`${url}/ui/api/dev/nodes/n1/kill`, { method: 'POST' })).status);
  }
});
