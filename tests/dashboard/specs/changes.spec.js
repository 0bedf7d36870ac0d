import { until } from '../support/cluster.js';
import { expect, expectAccessible, expectFitsPhone, expectNoDialog, open, signIn, test } from '../support/fixtures.js';
import { hexOf, storeOf } from '../support/store.js';

// An offset with minutes shows any confusion of local time and UTC.
test.use({ timezoneId: 'Asia/Kolkata' });

const markup = '<img src=x onerror=alert(1)>';
const rows = (page) => page.getByRole('list', { name: 'Timeline' }).locator('[aria-expanded]');
const dialog = (page) => page.getByRole('dialog');
const button = (page, name) => page.getByRole('button', { name, exact: true });
const click = (page, name) => button(page, name).click();

async function filter(page, fields) {
  for (const [label, text] of Object.entries(fields)) await page.getByLabel(label, { exact: true }).fill(text);
  await page.keyboard.press('Enter');
}

test('an administrator finds who deleted 1,000 keys before a compaction, and undoes it in one revision', async ({
  page, cluster, store,
}) => {
  const pairs = Array.from({ length: 1000 }, (_, at) => [`shop/items/${1000 + at}`, `item ${at}`]);
  await cluster.enableAuth({ alice: { prefix: 'shop/' }, bob: { prefix: 'shop/' } });
  await store.setPolicy({ prefix: 'shop/', keepHistorySeconds: 86_400 });
  await store.putAll(Object.fromEntries(pairs));
  const deleted = await storeOf(cluster, 'alice').removeAll('shop/items/');
  await storeOf(cluster, 'bob').put('shop/items/new', 'written later');
  const compacted = await store.put('elsewhere', 'x');
  await store.compact(compacted);
  await expect(cluster.http('POST', '/v3/kv/range', { key: btoa(pairs[0][0]), revision: deleted - 1 }))
    .rejects.toThrow('compacted');

  const watch = cluster.spawn('watch', '--prefix', 'shop/', '--rev', `${compacted + 1}`, '-w', 'json');
  try {
    await open(page, cluster.nodes[1], 'keys');
    await signIn(page, 'root');
    await page.getByRole('searchbox').fill('items/1500');
    await page.getByRole('link', { name: 'shop/items/1500 Deleted' }).click();
    await expect(page.getByRole('list', { name: 'History' }).getByRole('listitem'))
      .toHaveText([/Deleted.*\d\d:\d\d:\d\d\.\d{3}\+05:30alice$/, /Created.*item 500.*root$/]);
    await page.getByRole('link', { name: 'Show in the timeline' }).click();
    await expect(rows(page).first()).toHaveText(/aliceDeletedshop\/items\/\d+\+999 more/);
    await rows(page).first().click();
    await expect(page.locator('del')).toHaveText(Array(10).fill(/^item \d+$/));

    await click(page, 'Undo');
    await expect(dialog(page)).toContainText('Restore 1,000 keys');
    await click(page, 'Next page of the preview');
    await expect(dialog(page).locator('ins')).toHaveText(pairs.slice(10, 20).map(([, value]) => value));
    await expectAccessible(page);
    expect(await store.get(pairs[0][0])).toBeNull();
    await click(page, 'Undo 1,000 changes');
    await expectNoDialog(page);

    await click(page, 'Clear');
    await expect(rows(page).first()).toHaveText(/rootCreatedshop\/items\/\d+\+999 more/);
    const { kvs } = await cluster.http('GET', '/range?prefix=shop/&limit=2000');
    expect(kvs.map(({ key, value }) => [key, value])).toEqual([...pairs, ['shop/items/new', 'written later']]);

    // Once the watcher has this write, it has everything before it.
    const last = await store.put('shop/last');
    const seen = () => [...watch.output.matchAll(/"mod_revision":(\d+)/g)].map(([, revision]) => Number(revision));
    await expect.poll(seen).toEqual([...Array(1000).fill(compacted + 1), last]);
  } finally {
    await watch.stop();
  }
});

test('the timeline is live, pages, and keeps its filters in the URL', async ({ page, cluster, store }) => {
  const revisions = [];
  await open(page, cluster.nodes[0], 'changes');
  await filter(page, { Prefix: 'a+b &é/' });
  await expect(page.getByText('No matching changes')).toBeVisible();
  for (let at = 0; at < 30; at++) revisions.push(await store.put(`a+b &é/${at}.`));
  await store.put('outside');

  await expect(rows(page).first()).toContainText('127.0.0.1Createda+b &é/29.');
  await expect(rows(page)).toHaveCount(25);
  const time = rows(page).first().locator('time');
  const [shown, exact] = [await time.textContent(), await time.getAttribute('datetime')];
  expect(Date.parse(shown)).toBe(Date.parse(exact));
  await click(page, 'Next page of the timeline');
  await expect(rows(page)).toHaveText([/\/4\./, /\/3\./, /\/2\./, /\/1\./, /\/0\./]);

  await filter(page, { Since: shown, Until: shown });
  await expect(rows(page).first()).toContainText('/29.');
  await filter(page, { Since: `${revisions[7]}`, Until: `${revisions[8]}`, Author: '127.0.0.1' });
  await expect(rows(page)).toHaveText([/\/8\./, /\/7\./]);
  await page.reload();
  await expect(rows(page)).toHaveText([/\/8\./, /\/7\./]);
  await filter(page, { Author: 'nobody' });
  await expect(page.getByText('No matching changes')).toBeVisible();
  await filter(page, { Author: '', Since: 'soon' });
  await expect(page.locator('.notice')).toContainText('soon');
  await filter(page, { Since: '2h' });
  await expect(rows(page)).toHaveCount(9);
});

test('undo writes nothing if the keys have changed, and a prefix can still be reverted', async ({
  page, cluster, store,
}) => {
  await store.put('race/a', 'good');
  await store.put('race/a', 'bad');
  await open(page, cluster.nodes[0], 'changes?prefix=race/');
  await rows(page).first().press('Enter');
  await expect(page.locator('del, ins')).toHaveText(['good', 'bad']);
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await expect(dialog(page).locator('del, ins')).toHaveText(['bad', 'good']);
  await store.putAll({ 'race/a': 'theirs', 'race/b': 'new', unrelated: 'stays' });

  await click(page, 'Undo 1 change');
  await expect(dialog(page)).toContainText('Conflict: the keys changed after the preview');
  await click(page, 'Preview again');
  await expect(dialog(page)).toContainText('Conflict: the keys changed after this revision');
  await page.keyboard.press('Escape');
  await expect(button(page, 'Undo')).toBeFocused();
  await expect(button(page, 'Undo')).not.toHaveAttribute('aria-busy');
  expect(await store.text('race/a')).toBe('theirs');

  await click(page, 'Revert prefix to before this');
  await expect(dialog(page)).toContainText('Delete 1 keyUpdate 1 key');
  await store.put('race/c', 'not previewed');
  await click(page, 'Revert 2 changes');
  await click(page, 'Preview again');
  await click(page, 'Revert 3 changes');

  await expect(rows(page)).toHaveCount(5);
  await expect(rows(page).first()).toBeFocused();
  expect(await Promise.all(['race/a', 'race/b', 'race/c', 'unrelated'].map(store.text)))
    .toEqual(['good', null, null, 'stays']);
});

test('undo warns if a policy has kept only a part of the revision', async ({ page, cluster, store }) => {
  await store.setPolicy({ prefix: 'part/kept/', keepHistorySeconds: 3600 });
  await store.putAll({ 'part/kept/a': '1', 'part/kept/b': '2', 'part/lost': '3' });
  const deleted = await store.removeAll('part/');
  await store.compact(await store.put('later'));
  await open(page, cluster.nodes[0], `changes?prefix=part/&until=${deleted}`);
  await rows(page).first().click();

  await click(page, 'Undo');
  await expect(dialog(page)).toContainText(/Only a part of this revision can be undone.*under part\/kept\//);
  await click(page, 'Undo 2 changes');

  await expectNoDialog(page);
  expect(await Promise.all(['part/kept/a', 'part/kept/b', 'part/lost'].map(store.text))).toEqual(['1', '2', null]);
});

test('an undo whose response was lost can be repeated', async ({ page, cluster, store }) => {
  const created = await store.put('lost/a', 'x');
  await page.route(/\/revert\?.*preview=/, (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await open(page, cluster.nodes[0], 'changes?prefix=lost/');
  await rows(page).click();
  await click(page, 'Undo');

  await click(page, 'Undo 1 change');
  await expect(dialog(page)).toContainText('The change may have been applied');
  await click(page, 'Undo 1 change');

  await expect(rows(page)).toHaveText([/Deleted/, /Created/]);
  await expectNoDialog(page);
  expect(await store.put('next')).toBe(created + 2);
});

test('an expired lease is an author, and neither its keys nor compacted ones are restored', async ({
  page, cluster, store,
}) => {
  await store.put('gone/old', 'first');
  await store.compact(await store.put('gone/old', 'second'));
  const lease = await until('a put before its lease expires', async () => {
    const id = await store.grant(2);
    return await store.put('gone/session', 'x', id) && id;
  });
  await open(page, cluster.nodes[0], 'changes?prefix=gone/');
  await expect(page.getByText(/These keys can be restored back to .*\(revision [\d,]+\)/)).toBeVisible();

  await rows(page).filter({ hasText: `Expired lease ${hexOf(lease).padStart(16, '0')}` }).click();
  await click(page, 'Undo');
  await expect(dialog(page)).toContainText(/1 key will not be restored.*gone\/session/);
  await expect(dialog(page).getByRole('button')).toHaveText(['Close']);
  await click(page, 'Close');

  await rows(page).filter({ hasText: 'gone/old' }).click();
  await expect(page.getByText('The previous version was compacted.')).toBeVisible();
  await click(page, 'Undo');
  await expect(dialog(page)).toContainText('The preview failed');
});

test('a reader sees only their own range and cannot undo, and markup stays text', async ({ page, cluster, store }) => {
  const key = `team/mine/${markup}${'x'.repeat(200)}`;
  await cluster.enableAuth({ reader: { prefix: 'team/mine/', access: 'READ' }, [markup]: { prefix: 'team/' } });
  await store.putAll({ 'team/hidden/a': 'classified', 'team/mine/a': 'visible' });
  await store.removeAll('team/');
  await storeOf(cluster, markup).putAll({ [key]: markup, 'team/hidden/b': 'classified' });
  const revision = await store.put('team/hidden/c', 'classified') - 1;
  await open(page, cluster.nodes[0], 'changes');
  await signIn(page, 'reader');

  await expect(rows(page)).toHaveCount(3);
  await rows(page).filter({ hasText: `${markup}Created${key}` }).click();
  await expect(page.locator('ins')).toHaveText([markup]);
  await expect(page.getByRole('main')).not.toContainText(/hidden|classified|more/);
  await expect(page.getByRole('main').locator('img')).toHaveCount(0);
  await expectAccessible(page);
  await expectFitsPhone(page);
  await expect(page.getByRole('button', { name: 'Undo', exact: true })).toBeDisabled();
  await expect(cluster.http('POST', `/revert?revision=${revision}&dry_run`, undefined, undefined, 'reader'))
    .rejects.toThrow(/permission denied/i);

  await page.getByRole('link', { name: key }).click();
  await expect(page.getByRole('list', { name: 'History' }).getByTitle(`User ${markup}`)).toHaveText(markup);
  await page.getByRole('searchbox').fill('/a');
  await expect(page.getByRole('navigation', { name: 'Search results' }).getByRole('link'))
    .toHaveText(['team/mine/aDeleted']);
  await page.getByLabel('Deleted keys').uncheck();
  await expect(page.getByText('No matches in 1 key')).toBeVisible();
});

test('without a quorum, changes can be read but not undone', async ({ page, cluster, store }) => {
  await store.put('alone/a', 'still here');
  await open(page, cluster.nodes[0], 'changes?prefix=alone/');
  await expect(rows(page)).toHaveCount(1);

  await Promise.all(cluster.nodes.slice(1).map((node) => node.kill()));

  await expect(page.getByText('This member cannot reach a leader')).toBeVisible();
  await rows(page).click();
  await expect(page.locator('ins')).toHaveText('still here');
  await expect(button(page, 'Undo')).toBeDisabled();
  await cluster.heal();
  await expect(button(page, 'Undo')).toBeEnabled();
});
