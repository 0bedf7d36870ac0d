import { mkdtemp, rename, rm } from 'node:fs/promises';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from '../support/cluster.js';
import { expect, expectAccessible, memberRow, open, test } from '../support/fixtures.js';
import { withSite } from '../support/site.js';

const verdict = (page) => page.getByRole('status').first();

test('the overview shows the members, their logs and this node\'s load', async ({ page, cluster }) => {
  const [node] = cluster.nodes;
  await page.goto(node.url);
  await expect(page).toHaveURL(`${node.url}/ui/`);
  await expect(verdict(page)).toHaveText('Healthy: tolerates 1 failure');

  await expect(async () => {
    await cluster.http('PUT', '/key/overview', 'x', node);
    for (const [chart, value] of Object.entries({
      'Request rate': /This node [\d.]*[1-9]/, 'Request latency': /p50 \d.*p99 \d/, 'WAL fsync': /p50 \d/,
      'Store size': /Size [1-9]/, Memory: /Resident [1-9][\d.,]* [MG]iB/,
    })) await expect(page.getByRole('region', { name: chart })).toContainText(value, { timeout: 300 });
  }).toPass({ intervals: [0] });
  await expect(async () => {
    for (const member of cluster.nodes) {
      const { role, term, version, applied, last } = await cluster.http('GET', '/status', undefined, member);
      await expect(memberRow(page, member.name).getByRole('cell')).toContainText(
        [member.name, new RegExp(role, 'i'), `${term}`, version, /^0$/,
          new RegExp(`applied ${applied.toLocaleString('en')} .* last ${last.toLocaleString('en')}`)],
        { timeout: 1500 });
    }
  }).toPass();

  await page.setViewportSize({ width: 360, height: 740 });
  await expect.poll(() => page.evaluate(() => document.documentElement.scrollWidth)).toBe(360);
});

test('the overview shows the last backup, and the failures of every member', async ({ page }) => {
  const folder = await mkdtemp(join(tmpdir(), 'quorate-backups-'));
  const cluster = await Cluster.start(
    {
      names: ['n1', 'n2'],
      args: ['--backup-dir', join(folder, 'backups'), '--backup-interval', '1s', '--backup-changes-interval', '1s'],
    });
  try {
    await open(page, cluster.nodes[0]);
    await expect(page.locator('.stat', { hasText: 'Last backup' })).toContainText(/s ago.*KiB at revision 1/);
    await expect(page.locator('.stat', { hasText: 'A restore would lose' })).toContainText(/s.*after revision 1/);

    await rename(join(folder, 'backups'), join(folder, 'gone'));

    await expect(page.getByText(/Scheduled backups are failing: /)).toBeVisible();
    await expect(page.getByText('backup_failing on n2')).toBeVisible();
  } finally {
    await cluster.stop();
    await rm(folder, { recursive: true });
  }
});

test('an alarm shows a command that clears it', async ({ page, cluster }) => {
  await open(page, cluster.nodes[0]);
  await cluster.http('POST', '/v3/maintenance/alarm', { action: 'ACTIVATE', alarm: 'NOSPACE' });
  try {
    await expect(verdict(page)).toHaveText('Alarm: out of space, so puts are rejected');
    await expectAccessible(page);

    const [program, ...args] = (await page.locator('.command').last().innerText()).trim().split(' ');
    expect([program, ...args.slice(0, 2)]).toEqual(['quorate', '--endpoints', cluster.nodes[0].url]);
    await cluster.cli(...args.slice(2));

    await expect(verdict(page)).toHaveText('Healthy: tolerates 1 failure');
  } finally {
    await cluster.http('DELETE', '/alarms');
  }
});

test('a corrupt member without a leader shows the alarm, and no advice that erases it', async ({ page, cluster }) => {
  await page.addInitScript(() => {
    const { parse } = JSON;
    const corrupt = (event) => ({
      ...event,
      members: event.members.map((member) => ({ ...member, leader: false })),
      alarms: [{ alarm: 'CORRUPT', memberId: event.self.memberId }],
      health: { ...event.health, verdict: 'unwritable', label: 'Alarm', summary: 'data corruption was detected' },
    });
    JSON.parse = (text) => parse(text, (_, value) => (value?.self?.nodeState ? corrupt(value) : value));
  });
  await open(page, cluster.nodes[0]);

  await expect(verdict(page)).toHaveText('Alarm: data corruption was detected');
  await expect(page.getByText('Keep its data directory').first()).toBeVisible();
  await expect(page.getByText('member replace')).toHaveCount(0);
});

test('a stalled member is named with its cause, and does not count as up', async ({ page, cluster }) => {
  // The test cluster has no link that can be broken, so the report is added to each status that the page receives.
  await page.addInitScript(() => {
    const { parse } = JSON;
    const stalled = [{ id: 'n3', cause: 'link', description: 'receives no <b>data</b>' }];
    const problems = [{ code: 'member_stalled', severity: 'degraded', text: 'n3 receives no <b>data</b>.' }];
    const health = { verdict: 'degraded', label: 'Degraded', summary: 'n3 is stalled', down: [], problems };
    JSON.parse = (text) => parse(text, (key, value) => ({ stalled, health })[key] ?? value);
  });
  await open(page, cluster.nodes[0]);

  await expect(verdict(page)).toHaveText('Degraded: n3 is stalled');
  await expect(memberRow(page, 'n3')).toContainText('Stalled');
  await expect(page.locator('.notice')).toHaveText('member_stalledn3 receives no <b>data</b>.');
  await expectAccessible(page);
});

test('the page follows failures, and points to another member when its node dies @slow', async ({ page, cluster }) => {
  const [n1, n2, n3] = cluster.nodes;
  await open(page, n1);
  await expect(verdict(page)).toHaveText('Healthy: tolerates 1 failure');

  await n3.kill();
  await expect(verdict(page)).toHaveText('Degraded: n3 is unreachable; tolerates no failures');
  await expect(memberRow(page, 'n3')).toContainText('Unreachable');

  await n1.kill();
  await expect(page.getByRole('alert')).toContainText('Lost the connection to n1');
  await expect(verdict(page)).toHaveText('Unknown: n1 is not responding');
  await expectAccessible(page);

  await page.getByRole('link', { name: 'n2' }).click();
  await expect(page).toHaveURL(`${n2.url}/ui/#/`);
  await expect(verdict(page)).toHaveText('No quorum: 1 of 3 voters reachable, 2 needed');

  await cluster.heal();
  await expect(verdict(page)).toHaveText('Healthy: tolerates 1 failure');
});

test('the page works under a path prefix, reconnects, and keeps its theme', async ({ page, cluster }) => {
  let stream;
  const proxy = (incoming, outgoing) => {
    if (!incoming.url.startsWith('/db/')) return outgoing.writeHead(404).end();
    if (incoming.url.includes('/events')) stream = outgoing;
    const { method, headers } = incoming;
    const forwarded = request(cluster.nodes[0].url + incoming.url.slice(3), { method, headers }, (response) =>
      response.pipe(outgoing.writeHead(response.statusCode, response.headers)));
    outgoing.on('close', () => forwarded.destroy());
    incoming.pipe(forwarded.on('error', () => outgoing.destroy()));
  };

  await withSite(proxy, async (url) => {
    await page.goto(`${url}/db/ui`);
    await expect(verdict(page)).toHaveText('Healthy: tolerates 1 failure');

    const first = stream;
    first.destroy();
    await expect.poll(() => stream !== first).toBe(true);
    await expect(verdict(page)).toHaveText('Healthy: tolerates 1 failure');

    await page.getByRole('button', { name: 'Switch theme' }).click();
    await page.reload();
    await expect(page.locator('html')).toHaveCSS('color-scheme', 'dark');
  });
});
