// The timeline, Undo and usage: empty, after a user has deleted a prefix, and for a user who is not an administrator.
import { open, signIn } from '../support/fixtures.js';
import { whileRepeating } from '../support/load.js';
import { storeOf } from '../support/store.js';

export default async function ({ page, cluster, capture }) {
  const [store, alice, deploy, cache] = ['root', 'alice', 'deploy', 'cache'].map((user) => storeOf(cluster, user));
  const click = (name) => page.getByRole('button', { name }).last().click();
  const many = (length, pair) => Object.fromEntries(Array.from({ length }, (_, at) => pair(at)));

  async function show(name, route, text) {
    if (route) await open(page, cluster.nodes[0], route);
    await page.getByText(text).first().waitFor();
    await page.getByText('Loading…').first().waitFor({ state: 'detached' });
    await capture(name);
  }

  await show('changes-empty', 'changes', 'No changes');
  await show('usage-empty', 'usage', 'No policies');

  await store.setPolicy({ prefix: 'app/', keepHistorySeconds: 30 * 86_400, maxBytes: 65_536 });
  await store.setPolicy({ prefix: 'cache/', maxKeys: 200, maxBytes: 24_000 });
  await store.setPolicy({ user: 'cache', maxRequestsPerSecond: 2, maxLeases: 4 });
  await store.put('app/database', JSON.stringify({ host: 'db-1.internal', port: 5432 }));
  await store.put('app/workers/1', 'ready', await store.grant(5));
  await cluster.enableAuth({ alice: { prefix: 'app/' }, deploy: { prefix: 'app/' }, cache: { prefix: 'cache/' } });
  await signIn(page, 'root');
  await deploy.putAll(many(1000, (at) => [`app/routes/${1000 + at}`, `10.0.0.${at % 250}:8080`]));
  await alice.removeAll('app/routes/');
  await cache.grant();
  await store.putAll(many(200, (at) => [`cache/${at}`, 'x'.repeat(100)]));
  await store.compact(await deploy.put('app/database', JSON.stringify({ host: 'db-2.internal', port: 5432 })));

  await show('history-authors', 'keys?key=app/database', 'deploy');
  await page.getByRole('searchbox').fill('routes/150');
  await page.getByRole('link', { name: 'app/routes/1500' }).click();
  await show('search-deleted', null, 'This key was deleted');
  await show('changes', 'changes', 'Expired lease');
  await click(/alice/);
  await click('Undo');
  await show('undo-preview', null, 'Restore 1,000 keys');
  await click('Undo 1,000 changes');
  await show('undo-done', null, 'Reverted 1,000 keys');

  await open(page, cluster.nodes[0], 'changes?prefix=app/');
  await click(/Updated/);
  await show('changes-diff', null, 'db-2.internal');
  await click('Undo');
  await page.getByRole('dialog').waitFor();
  await deploy.put('app/database', '{}');
  await click('Undo 1 change');
  await show('undo-conflict', null, 'after the preview');
  await click('Preview again');
  await show('undo-outdated', null, 'after this revision');
  await show('changes-error', 'changes?since=soon', 'soon');

  const requests = () => Promise.allSettled([deploy.get('app/database'), cache.get('cache/1'), cache.get('cache/2')]);
  await whileRepeating(requests, async () => {
    await open(page, cluster.nodes[0], 'usage');
    await page.getByRole('table', { name: 'Top clients' }).locator('.badge').waitFor();
    await show('usage', null, 'At limit');
  });
  await click('Sign out');
  await signIn(page, 'alice');
  await show('usage-denied', null, 'Only administrators');
}
