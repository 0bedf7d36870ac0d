import { readFile, writeFile } from 'node:fs/promises';
import { Cluster } from '../support/cluster.js';
import { expect, expectAccessible, expectFitsPhone, expectNoDialog, open, signIn, test } from '../support/fixtures.js';
import { hexOf, storeOf } from '../support/store.js';

test.use({ timezoneId: 'America/St_Johns' });

const markup = '<img src=x onerror=alert(1)>';
const rows = (page) => page.getByRole('table', { name: 'Keys in this folder' }).locator('tbody tr');
const bar = (page) => page.getByRole('region', { name: 'Your changes' });
const dialog = (page) => page.getByRole('dialog').last();
const button = (page, name) => page.getByRole('button', { name, exact: true }).last();
const input = (page, name) => page.getByRole('textbox', { name, exact: true });
const checkbox = (page, name) => page.getByRole('checkbox', { name, exact: true });
const click = (page, name) => button(page, name).click();
const go = (page, route) => page.evaluate((hash) => (location.hash = hash), `#/${route}`);

async function goToFolder(page, prefix) {
  await go(page, `keys?prefix=${prefix}`);
  await expect(page.getByRole('region', { name: 'Folder' }).getByRole('heading')).toHaveText(`All keys${prefix}`);
}

async function submit(page, name) {
  await click(page, name);
  await expectNoDialog(page);
}

/** The text of a folder's keys, by their names in it. */
async function contents(cluster, prefix) {
  const { kvs } = await cluster.http('GET', `/range?prefix=${prefix}`);
  return Object.fromEntries(kvs.map(({ key, value }) => [key.slice(prefix.length), value]));
}

/** Reaches an element with Tab or Shift+Tab, and presses a key there. */
async function tabTo(target, key = 'Enter') {
  const { keyboard } = target.page();
  const element = await target.elementHandle();
  for (let presses = 0; presses < 60; presses++) {
    const step = await element.evaluate((one) => one !== document.activeElement
      && (document.activeElement.compareDocumentPosition(one) & one.DOCUMENT_POSITION_FOLLOWING ? 'Tab' : 'Shift+Tab'));
    await keyboard.press(step || key);
    if (!step) return;
  }

  throw new Error(`The keyboard does not reach ${target}.`);
}

async function importFile(page, content) {
  await page.getByLabel('JSON file').setInputFiles({ name: 'a.json', mimeType: '', buffer: Buffer.from(content) });
  await click(page, 'Preview');
}

async function exportFile(page, format) {
  await click(page, 'Export');
  await page.getByLabel('Format').selectOption(format);
  const [download] = await Promise.all([page.waitForEvent('download'), submit(page, 'Download')]);
  return readFile(await download.path(), 'utf8');
}

test('by keyboard, a limited user edits three settings, promotes two, meets a conflict and undoes @slow', async ({
  page, cluster, store,
}) => {
  const { keyboard } = page;
  const initial = { color: 'red', retries: '3', timeout: '10s' };
  await cluster.enableAuth({ alice: { prefix: 'shop/' }, bob: { prefix: 'shop/' } });
  await store.putAll(Object.fromEntries(['test', 'prod'].flatMap((stage) =>
    Object.entries(initial).map(([name, value]) => [`shop/${stage}/${name}`, value]))));
  const start = await store.put('shop/prod/extra', 'stays');
  await open(page, cluster.nodes[1], 'keys');
  await expect(page.getByLabel('User name')).toBeFocused();
  await keyboard.type('alice');
  await keyboard.press('Tab');
  await keyboard.type('alice-password\n');
  await tabTo(page.getByRole('link', { name: 'shop/ 7 keys' }));
  await tabTo(page.getByRole('link', { name: 'test/ 3 keys' }));
  await expect(rows(page)).toHaveText([/^colorroot\d{4}-/, /^retriesroot/, /^timeoutroot/]);

  await tabTo(input(page, 'shop/test/color'), 'ControlOrMeta+a');
  await keyboard.type('green\n5\n30s');
  await expect(bar(page)).toContainText('3 unsaved changes');
  await expectAccessible(page);
  await expectFitsPhone(page);
  await keyboard.press('Control+Enter');
  await expect(dialog(page).locator('del, ins')).toHaveText(['red', 'green', '3', '5', '10s', '30s']);
  expect(await contents(cluster, 'shop/test/')).toEqual(initial);
  await tabTo(button(page, 'Commit 3 changes'));
  await expect(rows(page)).toHaveText([/^coloralice/, /^retriesalice/, /^timeoutalice/]);

  await tabTo(button(page, 'Compare'));
  await keyboard.type('prod\n');
  await tabTo(checkbox(page, 'shop/prod/color'), 'Space');
  await tabTo(checkbox(page, 'shop/prod/timeout'), 'Space');
  await expectAccessible(page);
  expect(await storeOf(cluster, 'bob').put('shop/prod/color', 'blue')).toBe(start + 2);
  await tabTo(button(page, 'Promote 2 changes'));
  await expect(dialog(page)).toContainText('Conflict: the keys changed after the preview');
  const unpromoted = { ...initial, color: 'blue', extra: 'stays' };
  expect(await contents(cluster, 'shop/prod/')).toEqual(unpromoted);
  await tabTo(button(page, 'Preview again'));
  await expect(dialog(page).locator('del')).toHaveText(['stays', 'blue', '3', '10s']);
  await tabTo(button(page, 'Promote 2 changes'));
  await expect(bar(page)).toBeFocused();
  expect(await contents(cluster, 'shop/prod/')).toEqual({ ...unpromoted, color: 'green', timeout: '30s' });

  await tabTo(button(page, 'Undo'));
  await tabTo(button(page, 'Undo 2 changes'));
  await expect(bar(page)).toContainText(`Changed 2 keys in revision ${(start + 4).toLocaleString('en')}.`);
  expect(await contents(cluster, 'shop/prod/')).toEqual(unpromoted);
  expect(await contents(cluster, 'shop/test/')).toEqual({ color: 'green', retries: '5', timeout: '30s' });
});

test('a commit keeps bytes and leases, and holds back conflicts and broken JSON', async ({ page, cluster, store }) => {
  const [lease, long] = [await store.grant(), 'é'.repeat(2000)];
  await store.putAll({ 'c/json': '{"id":12345678901234567890}', 'c/long': long, 'c/old': '', 'c/shared': '1' });
  await store.put('c/binary', Buffer.from([0x80, 0]));
  await store.put('c/leased', 'a', lease);
  await open(page, cluster.nodes[0], 'keys?prefix=c/');

  for (const [key, more] of [['c/binary', ' ff'], ['c/long', '!']]) {
    await click(page, `Edit ${key}`);
    await input(page, 'Value').fill(await input(page, 'Value').inputValue() + more);
    await submit(page, 'Add to changes');
  }

  await click(page, 'Add row');
  await input(page, 'Name').fill(markup);
  await input(page, 'Value').fill('{"a":');
  await expect(dialog(page)).toContainText('Invalid JSON');
  await input(page, 'Value').fill(markup);
  await submit(page, 'Add to changes');
  await click(page, 'Delete c/old');
  await input(page, 'c/leased').fill('b');
  await input(page, 'c/shared').fill('mine');
  await input(page, 'c/json').fill('{"id":12345678901234567891');
  await expect(page.getByText('Invalid JSON')).toBeVisible();
  await click(page, 'Review');
  await expect(dialog(page)).toContainText('no longer valid JSON');
  const theirs = await store.put('c/shared', 'theirs');
  await click(page, 'Commit 6 changes');
  await click(page, 'Preview again');
  await expect(dialog(page)).toContainText('this key was changed after you began to edit it');
  await expect(page.locator('main img, dialog img')).toHaveCount(0);
  await click(page, 'Select all');
  await submit(page, 'Commit 5 changes');

  expect([...(await store.get('c/binary')).bytes]).toEqual([0x80, 0, 0xff]);
  expect(await store.get('c/leased')).toEqual({ bytes: Buffer.from('b'), lease });
  expect(await Promise.all(['c/long', 'c/old', 'c/shared', `c/${markup}`].map(store.text)))
    .toEqual([`${long}!`, null, 'theirs', markup]);

  await input(page, 'c/json').fill('{"id":12345678901234567891}');
  await click(page, 'Review');
  await checkbox(page, 'c/shared').check();
  await page.route(/\/txn\?/, (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await click(page, 'Commit 2 changes');
  await expect(dialog(page)).toContainText('The change may have been applied');
  await submit(page, 'Commit 2 changes');
  expect(await Promise.all(['c/json', 'c/shared'].map(store.text))).toEqual(['{"id":12345678901234567891}', 'mine']);
  expect(await store.put('next')).toBe(theirs + 3);
});

test('unsaved edits survive Esc, navigation and an expired session, but only for their user', async ({
  page, cluster, store,
}) => {
  const blocksUnload = () => page.evaluate(() => !dispatchEvent(new Event('beforeunload', { cancelable: true })));
  const expire = () => cluster.http('POST', '/v3/auth/user/changepw', { name: 'alice', password: 'alice-password' });
  await store.putAll({ 'u/a': '1', 'u/b': '2' });
  await cluster.enableAuth({ alice: { prefix: 'u/' }, reader: { prefix: 'u/', access: 'READ' } });
  await open(page, cluster.nodes[0], 'keys?prefix=u/');
  await signIn(page, 'alice');
  expect(await blocksUnload()).toBe(false);
  await input(page, 'u/a').fill('in the table');
  expect(await blocksUnload()).toBe(true);
  await click(page, 'Sign out');
  await submit(page, 'Keep editing');

  await go(page, 'keys?key=u/b');
  await click(page, 'Edit');
  await input(page, 'Value').fill('in a dialog');
  for (const count of [2, 1, 2, 1]) {
    await page.keyboard.press('Escape');
    await expect(page.locator('dialog')).toHaveCount(count);
  }

  await go(page, 'leases');
  await expire();
  await signIn(page, 'alice');
  await expect(input(page, 'Value')).toHaveValue('in a dialog');
  await click(page, 'Cancel');
  await submit(page, 'Discard');
  await goToFolder(page, 'u/');
  await expect(input(page, 'u/a')).toHaveValue('in the table');

  await expire();
  await signIn(page, 'reader');
  await expect(rows(page)).toHaveText([/^a1/, /^b2/]);
  await expect(rows(page).locator('input, button')).toHaveCount(0);
  expect(await blocksUnload()).toBe(false);
});

test('secrets are masked wherever a value is shown', async ({ page, cluster, store }) => {
  async function expectMasked(place) {
    await expect(place).toContainText('••••');
    expect(await page.content()).not.toContain('hunter');
  }

  await store.putAll({
    's/DB_PASSWORD': 'hunter1', 's/stripeKey': 'hunter', 's/db': '{"password":"hunter"}', 's/keyboard': 'qwerty',
    's/url': 'postgres://app:hunter@db/app',
  });
  await store.put('s/DB_PASSWORD', 'hunter2');
  await open(page, cluster.nodes[0], 'keys?prefix=s/');
  await expect(input(page, 's/keyboard')).toHaveValue('qwerty');
  await expectMasked(page.getByRole('list', { name: 'Live changes' }));
  await click(rows(page), 'Show s/DB_PASSWORD');
  await expect(input(page, 's/DB_PASSWORD')).toHaveValue('hunter2');
  await click(page, 'Hide s/DB_PASSWORD');
  await click(page, 'Edit s/db');
  await expectMasked(dialog(page));
  await submit(page, 'Cancel');

  await go(page, 'keys?key=s/DB_PASSWORD');
  await page.getByRole('list', { name: 'History' }).getByRole('button').last().click();
  await click(page, 'Restore this version');
  await expectMasked(dialog(page));
  await click(page, 'Show s/DB_PASSWORD');
  await expect(dialog(page).locator('del, ins')).toHaveText(['hunter2', 'hunter1']);

  await go(page, 'changes?prefix=s/');
  await page.getByRole('list', { name: 'Timeline' }).getByRole('button').first().click();
  await click(page, 'Undo');
  await expectMasked(dialog(page));
});

test('a folder is copied, renamed, deleted and restored without its locks', async ({ page, cluster, store }) => {
  await store.put('f/lock', 'held', await store.grant());
  await store.putAll({ 'f/a': '1', 'f/sub/b': '2', 'f-other/a': 'stays' });
  await open(page, cluster.nodes[0], 'keys?prefix=f/');
  const shown = await rows(page).first().locator('time').textContent();

  await click(page, 'Copy');
  await input(page, 'Destination').fill('g');
  await click(page, 'Preview');
  await expect(dialog(page)).toContainText(/Add 2 keys.*1 key will be skipped/);
  await submit(page, 'Apply 2 changes');
  await click(page, 'Delete folder');
  await submit(page, 'Apply 2 changes');
  expect(await contents(cluster, 'f')).toEqual({ '/lock': 'held', '-other/a': 'stays' });
  expect(await cluster.cli('get', 'f/a', '--at', shown)).toBe('f/a\n1\n');

  await click(page, 'Restore');
  await page.getByLabel('Or pick a date').fill('2020-07-01T12:30');
  await expect(input(page, 'Restore to')).toHaveValue('2020-07-01 12:30:00.000-02:30');
  await input(page, 'Restore to').fill(shown);
  await click(page, 'Preview');
  await expect(dialog(page).locator('time')).toHaveText(shown);
  await checkbox(page, 'f/sub/b').uncheck();
  await submit(page, 'Revert 1 change');
  expect(await contents(cluster, 'f/')).toEqual({ a: '1', lock: 'held' });

  await goToFolder(page, 'g/');
  await click(page, 'Rename');
  await input(page, 'Destination').fill('f-other/');
  await click(page, 'Preview');
  await expect(dialog(page)).toContainText('exists');
  await checkbox(page, 'Overwrite existing keys').check();
  await click(page, 'Preview');
  await submit(page, 'Apply 4 changes');
  await expect(page.getByRole('region', { name: 'Folder' }).getByRole('heading')).toHaveText('All keysf-other/');
  await expect(button(page, 'Undo')).toBeVisible();
  expect(await contents(cluster, 'f-other/')).toEqual({ a: '1', 'sub/b': '2' });
});

test('import and export keep every byte, and share their formats with the command line', async ({
  page, cluster, store,
}, info) => {
  await store.put('i/lock', 'held', await store.grant());
  await store.putAll({ 'i/old': 'pruned', 'i/clusters/c/version': '1', 'i/clusters/c/silos/10.0.0.1:1@2': 'up' });
  await open(page, cluster.nodes[0], 'keys?prefix=i/');
  await click(page, 'Import');
  await checkbox(page, 'Delete keys that are not in the file').check();
  await importFile(page, '{"a":{"b":1},"a/b":2}');
  await expect(dialog(page)).toContainText('two different values');
  await importFile(page, `\ufeff{"id": 12345678901234567890, // a comment
    "__proto__": {"hosts": ["http://é,]", 1.10,]}, "none": null}`);
  await expect(dialog(page)).toContainText(/Delete 1 keyAdd 3 keys.*Nulls.*i\/lock/);
  await submit(page, 'Import 4 changes');
  expect(await Promise.all(['i/lock', 'i/clusters/c/version'].map(store.text))).toEqual(['held', '1']);
  await store.removeAll('i/clusters/');
  expect((await exportFile(page, 'settings')).replace(/\s/g, ''))
    .toBe('{"__proto__":{"hosts":["http://é,]","1.10"]},"id":"12345678901234567890"}');

  await store.put(Buffer.from('i/\0\xff', 'latin1'), Buffer.alloc(1_000_000, Buffer.from([0x80, 0, 1])));
  await store.put('i/text', '\ufeffa\r\nb\n');
  const records = await exportFile(page, 'records');
  await writeFile(info.outputPath('i.json'), records);
  await cluster.cli('import', info.outputPath('i.json'), '--strip-prefix', 'i/', '--prefix', 'j/');
  const lease = await store.grant();
  await store.put('j/lock', 'held', lease);
  await cluster.cli('export', info.outputPath('j.json'), '--prefix', 'j/');
  await goToFolder(page, 'k/');
  await click(page, 'Import');
  await input(page, 'Prefix to remove').fill('j/');
  await importFile(page, await readFile(info.outputPath('j.json')));
  await expect(dialog(page)).toContainText(`k/lock: it belongs to lease ${hexOf(lease).padStart(16, '0')}`);
  await submit(page, 'Import 5 changes');

  await store.remove('i/lock');
  const dump = async (prefix) => (await cluster.http('GET', `/range?prefix=${prefix}&encoding=base64`)).kvs
    .map(({ key, value }) => [atob(key).slice(2), value]);
  expect(await dump('k/')).toEqual(await dump('i/'));
});

test('the server, the command line and the dashboard make the same plan', async ({ page, cluster, store }, info) => {
  const [table, lease, file] = ['clusters/c/', await store.grant(), info.outputPath('test.json')];
  await store.putAll({
    'test/added': '1', 'test/changed': 'new', 'test/same': '1', 'test/taken': 'new', 'test-eu/a': 'neighbor',
    [`test/${table}silos/10.0.0.1:1@2`]: 'up', [`test/${table}version`]: '2',
    'prod/changed': 'old', 'prod/same': '1', 'prod/pruned': '1', 'prod-eu/a': 'neighbor',
  });
  for (const key of ['test/lock', 'prod/held', 'prod/taken']) await store.put(key, 'held', lease);
  await cluster.cli('export', file, '--prefix', 'test/');

  // A copy names a skipped key by its source.
  const skip = (key, message) => `${key.replace('test/', 'prod/')}: ${message}`;
  const server = await cluster.http('POST', '/copy?source=test/&destination=prod/&prefix&overwrite&prune&dry_run');
  const expected = [
    ...server.diffs.map(({ key, before, after }) => `${after ? before ? 'change' : 'add' : 'delete'} ${key}`),
    ...server.skipped.map(({ key, message }) => skip(key, message))].sort();
  expect(expected).toHaveLength(8);

  const cli = JSON.parse(
    await cluster.cli('import', file, '--strip-prefix=test/', '--prefix=prod/', '--prune', '--dry-run', '--json'));
  expect([...cli.changes.map(({ op, key }) => `${op} ${atob(key)}`),
    ...cli.skipped_keys.map(({ key, message }) => skip(atob(key), message))].sort()).toEqual(expected);

  async function shown() {
    await expect(dialog(page)).toContainText('will be skipped');
    const steps = await dialog(page).locator('.change-summary').allTextContents();
    const skipped = await dialog(page).locator('.notice .paged bdi').locator('..').allTextContents();
    return [...steps.map((text) => text.replace(/^(Add|Update|Delete)/, (op) => `${op.toLowerCase()} `)
      .replace('update', 'change')), ...skipped.map((text) => text.replace('test/', 'prod/'))].sort();
  }

  await open(page, cluster.nodes[0], 'keys?prefix=test/');
  await click(page, 'Compare');
  await input(page, 'Compare with').fill('prod');
  await click(page, 'Compare');
  expect(await shown()).toEqual(expected);
  await click(page, 'Cancel');
  await expect(page.locator('dialog')).toHaveCount(1);
  await submit(page, 'Cancel');
  await goToFolder(page, 'prod/');
  await click(page, 'Import');
  await input(page, 'Prefix to remove').fill('test/');
  await checkbox(page, 'Delete keys that are not in the file').check();
  await importFile(page, await readFile(file));
  expect(await shown()).toEqual(expected);
});

test('a reader compares folders, and cannot start a change', async ({ page, cluster, store }) => {
  await store.putAll({ 'r/test/color': 'green', 'r/prod/color': 'crimson' });
  await cluster.enableAuth({ reader: { prefix: 'r/', access: 'READ' } });
  await page.setViewportSize({ width: 900, height: 600 });
  await open(page, cluster.nodes[0], 'keys?prefix=r/test/');
  await signIn(page, 'reader');
  await expect(rows(page)).toBeInViewport();
  for (const name of ['New key', 'Add row', 'Restore', 'Import', 'Copy', 'Rename', 'Delete folder']) {
    await expect(button(page, name)).toBeDisabled();
  }

  await click(page, 'Compare');
  await input(page, 'Compare with').fill('r/prdo');
  await click(page, 'Compare');
  await expect(dialog(page)).toContainText('The folder r/prdo/ has no keys');
  await input(page, 'Compare with').fill('r/prod');
  await click(page, 'Compare');
  await expect(dialog(page).locator('del, ins')).toHaveText(['crimson', 'green']);
  await expect(dialog(page).locator('button, input')).toHaveText(['Close']);
});

test('a review shows what is easy to miss, and what an import leaves behind', async ({ page, cluster, store }) => {
  await store.putAll({ 'v/admins/0': 'ada', 'v/admins/1': 'bob', 'v/hosts/0/name': 'a', 'v/other/0': 'stays' });
  await store.putAll({ 'v/debug': 'true', 'v/host': 'db', 'v/name': 'a b', 'v/password': 'x', 'v/port': '25' });
  await open(page, cluster.nodes[0], 'keys?prefix=v/');
  await click(page, 'Import');
  await importFile(page, JSON.stringify({
    admins: ['ada'], hosts: [], debug: 'ture', host: ' db ', name: 'a\u00a0b', password: 'x ', port: '25\n', 'z/os': 1,
  }));

  await expect(dialog(page)).toContainText('Check 5 values');
  await expect(dialog(page)).toContainText(/lack: v\/admins\/1, v\/hosts\/0\/name\..*such as "z\/os"/);
  await expect(dialog(page).locator('ins')).toHaveText(['ture', '·db·', 'a\\xc2\\xa0b', '↵', '1']);
  await expect(dialog(page).getByRole('listitem').filter({ hasText: 'v/password' })).toContainText('ends with white');
  await expectAccessible(page);

  // The command line's tests read the same file.
  const cases = JSON.parse(await readFile(new URL('value-reviews.json', import.meta.url), 'utf8'));
  expect(await page.evaluate(async (all) => {
    const [{ reviewValue }, { fromText }] = await Promise.all(
      ['value-review', 'bytes'].map((name) => import(`/ui/dashboard/views/keys/${name}.js`)));
    return all.map(([before, after]) => reviewValue(fromText(before), fromText(after)));
  }, cases)).toEqual(cases.map((one) => one[2]?.replace('the ', '') ?? null));
});

test('a folder of 100,000 keys is paged, filtered and edited without loading it @slow', async ({ page }) => {
  const cluster = await Cluster.start({ names: ['n1'] });
  try {
    const store = storeOf(cluster);
    for (let from = 100_000; from < 200_000; from += 10_000) {
      await store.putAll(Object.fromEntries(Array.from({ length: 10_000 }, (_, at) => [`big/${from + at}`, 'v'])));
    }

    await open(page, cluster.nodes[0], 'keys?prefix=big/');
    await expect(page.getByText('100,000 keys at revision')).toBeVisible();
    await click(page, 'Next page of the table');
    await input(page, 'big/100025').fill('first');
    expect(await page.locator('*').count()).toBeLessThan(3000);
    await input(page, 'Name starts with').fill('19999');
    await input(page, 'big/199999').fill('last');
    await click(page, 'Review');
    await submit(page, 'Commit 2 changes');

    expect(await Promise.all(['big/100025', 'big/199999'].map(store.text))).toEqual(['first', 'last']);
    const sizes = await page.evaluate(() => performance.getEntriesByType('resource').map((one) => one.decodedBodySize));
    expect(Math.max(...sizes)).toBeLessThan(100_000);
  } finally {
    await cluster.stop();
  }
});
