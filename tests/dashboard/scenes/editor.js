// The folder table, and the dialogs that change many keys.
import { signIn } from '../support/fixtures.js';
import { storeOf } from '../support/store.js';

export default async function ({ page, cluster, capture }) {
  const click = (name) => page.getByRole('button', { name }).last().click();
  const fill = (name, text) => page.getByRole('textbox', { name }).fill(text);

  async function show(name, text) {
    await page.getByText(text).first().waitFor();
    await capture(`editor-${name}`);
  }

  await cluster.enableAuth({ alice: { prefix: 'shop/' }, deploy: { prefix: 'shop/' } });
  const store = storeOf(cluster, 'deploy');
  for (const stage of ['test', 'prod']) {
    await store.putAll(Object.fromEntries(Object.entries({
      banner: 'Maintenance on Sunday\nfrom 02:00 to 03:00 UTC', 'db/host': `db.${stage}.internal`,
      'db/password': stage, 'db/pool': '{"min":2,"max":20}', [`features/${stage}-checkout`]: 'on', 'log-level': 'info',
    }).map(([name, value]) => [`shop/${stage}/${name}`, value])));
  }

  await store.put('shop/test/workers/1', '10.0.0.7', await store.grant());
  await page.goto(`${cluster.nodes[0].url}/ui/#/keys?prefix=shop/test/`);
  await signIn(page, 'alice');
  await fill('log-level', 'debug');
  await click('Delete shop/test/banner');
  await fill('db/pool', '{"min":2,"max":50');
  await show('table', 'Invalid JSON');
  await fill('db/pool', '{"min":2,"max":50}');
  await store.put('shop/test/log-level', 'warn');
  await click('Review');
  await show('review', 'Select all');
  await click('Commit');
  await click('Import');
  await show('import', 'JSON file');
  const buffer = Buffer.from(JSON.stringify(
    { db: { host: 'db.test.internal ', pool: '{"min":2,}' }, 'log-level': 'warn\n', 'team/name': 'shop\u00a0eu' }));
  await page.getByLabel('JSON file').setInputFiles({ name: 'a.json', mimeType: '', buffer });
  await click('Preview');
  await show('warnings', 'Select all');
  await click('Cancel');
  await page.getByText('Select all').waitFor({ state: 'detached' });
  await click('Cancel');
  await click('Compare');
  await fill('Compare with', 'shop/prod');
  await click('Compare');
  await page.getByRole('checkbox', { name: 'db/host' }).check();
  await show('promote', 'Select all');
  await click('Promote');
  await click('Restore');
  await show('restore', 'Or pick a date');
  await click('Cancel');
  await click('Sign out');
  await click('Discard');
  await signIn(page, 'root');
  await storeOf(cluster).setPolicy({ prefix: 'shop/', keepHistorySeconds: 30 * 86_400, maxKeys: 100 });
  await page.getByRole('link', { name: 'Usage' }).click();
  await show('policies', 'Prefix limits');
  await click('Edit the policy');
  await show('policy', 'Max size');
}
