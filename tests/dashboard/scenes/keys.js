// Keys, leases and locks: empty, with data, and without a quorum.
import { hexOf, storeOf } from '../support/store.js';

export default async function ({ page, cluster, capture }) {
  const store = storeOf(cluster);
  const click = (name) => page.getByRole('button', { name }).last().click();

  async function show(name, route, text) {
    if (route) await page.goto(`${cluster.nodes[0].url}/ui/#/${route}`);
    await page.getByText(text).first().waitFor();
    await page.getByText('Loading…').first().waitFor({ state: 'detached' });
    await capture(name);
  }

  await show('keys-empty', 'keys', 'No recent changes');
  await show('leases-empty', 'leases', 'No leases');
  await show('locks-empty', 'locks', 'No locks');

  const config = { host: 'db-1.internal', port: 5432, pool: { min: 2, max: 20 }, tls: false };
  await store.putAll(Object.fromEntries(Array.from({ length: 2500 }, (_, at) => [`users/${1000 + at}`, `user ${at}`])));
  await store.put('config/api/database', JSON.stringify(config));
  await store.put('config/api/database', JSON.stringify({ ...config, tls: true }));
  await store.put('config/api/log-level', 'info');
  await store.put('config/api/old-flag', 'on');
  await store.put('config/api/favicon', Buffer.from(Array.from({ length: 200 }, (_, at) => (at * 37) % 256)));
  await store.put('config/web/banner', 'Maintenance on Sunday\nfrom 02:00 to 03:00 UTC\n');
  await store.remove('config/api/old-flag');
  await store.put('config/api/database', JSON.stringify({ ...config, host: 'db-2.internal', tls: true }));
  await store.put(Buffer.from('raw\xff\x00', 'latin1'), 'x');
  const leases = [await store.grant(600), await store.grant(900), await store.grant(3600), await store.grant(86400)];
  for (const [at, lease] of leases.slice(0, 3).entries()) {
    await store.put(`services/api/node-${at + 1}`, `10.0.0.${at + 1}:8080`, lease);
    await store.enqueue('elections/scheduler', lease, `node-${at + 1}`);
    if (at > 0) await store.enqueue('locks/migration', lease);
  }

  await show('keys-folder', 'keys?prefix=config/api/', 'old-flag');
  await page.goto(`${cluster.nodes[0].url}/ui/#/keys?key=config/api/database`);
  await page.getByRole('list', { name: 'History' }).getByRole('button').nth(1).click();
  await show('keys-json', null, 'Restore this version');
  await click('Edit');
  await click('Indent');
  await store.put('config/api/database', JSON.stringify({ ...config, port: 6432, host: 'db-2.internal', tls: true }));
  await click('Save');
  await show('keys-conflict', null, 'Conflict');
  await click('Cancel');
  await click('Discard');
  await click('New key');
  await show('keys-new', null, 'TTL in seconds');
  await click('Cancel');
  await show('keys-hex', 'keys?key=config/api/favicon', '000010');
  await show('keys-paged', 'keys?prefix=users/', 'Next');
  await page.getByRole('searchbox').fill('api');
  await show('keys-search', null, 'matches in');
  await show('leases', 'leases', '4 leases');
  await show('lease', `leases?id=${hexOf(leases[1])}`, 'All leases');
  await show('locks', 'locks', 'Waiter 2');

  await Promise.all(cluster.nodes.slice(1).map((node) => node.kill()));
  await show('locks-no-quorum', null, 'This member cannot reach a leader');
  await show('keys-no-quorum', 'keys?key=services/api/node-1', '10.0.0.1');
}
