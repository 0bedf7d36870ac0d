import { readFile } from 'node:fs/promises';
import { expect, expectAccessible, expectNoDialog, open, signIn, test } from '../support/fixtures.js';
import { hexOf } from '../support/store.js';

const markup = '<img src=x onerror=alert(1)>';
const tree = (page) => page.getByRole('navigation', { name: 'Key tree' });
const feed = (page) => page.getByRole('list', { name: 'Live changes' });
const value = (page) => page.getByRole('group', { name: 'Value' });
const editor = (page) => page.getByRole('textbox', { name: 'Value' });
const click = (page, name) => page.getByRole('button', { name, exact: true }).last().click();
const go = (page, route) => page.evaluate((hash) => (location.hash = hash), `#/${route}`);

async function submit(page, name) {
  await click(page, name);
  await expectNoDialog(page);
}

test('the tree counts, pages and searches keys, and a link to a key survives a reload', async ({
  page, cluster, store,
}) => {
  const hosts = Array.from({ length: 150 }, (_, at) => [`app/hosts/h${String(at).padStart(3, '0')}`, `address ${at}`]);
  await store.putAll({ ...Object.fromEntries(hosts), 'app/a+b &c': 'odd name', top: '1' });
  await open(page, cluster.nodes[0], 'keys');

  await tree(page).getByRole('link', { name: 'app/ 151 keys' }).click();
  await tree(page).getByRole('link', { name: 'hosts/ 150 keys' }).click();
  await expect(tree(page).getByRole('link', { name: /^h\d/ })).toHaveCount(100);
  await click(page, 'Next page of app/hosts/');
  await expect(tree(page).getByRole('link', { name: /^h\d/ })).toHaveCount(50);
  await tree(page).getByRole('link', { name: 'h149' }).click();
  await page.reload();

  await expect(value(page)).toHaveText('address 149');
  await expect(tree(page).locator('[aria-current]')).toContainText('h149');

  await page.getByRole('searchbox').fill('ODD');
  await page.getByLabel('Deleted keys').uncheck();
  await expect(page.getByText('No matches in 152 keys')).toBeVisible();
  await page.getByLabel('Values too').check();
  await page.getByRole('navigation', { name: 'Search results' }).getByRole('link', { name: 'app/a+b &c' }).click();
  await expect(value(page)).toHaveText('odd name');
});

test('changes on the page appear in quorate watch, and other changes on the page', async ({ page, cluster, store }) => {
  const first = await store.put('live/first', 'start');
  const watch = cluster.spawn('watch', '--prefix', 'live/', '--rev', `${first}`);
  try {
    await open(page, cluster.nodes[1], 'keys?prefix=live/');
    await expect(feed(page)).toContainText('live/first');
    await store.put('outside', 'x');
    await store.put('live/second', 'from a client');
    await expect(feed(page).getByRole('listitem').first()).toHaveText(/Created.*live\/second.*from a client/);
    await expect(feed(page)).not.toContainText('outside');
    await expect(tree(page).getByRole('link', { name: 'live/ 2 keys' })).toBeVisible();
    await expectAccessible(page);

    await click(page, 'New key');
    await page.getByRole('textbox', { name: 'Key' }).fill('live/page');
    await editor(page).fill('created here');
    await submit(page, 'Create');
    await click(page, 'Edit');
    await editor(page).fill('edited here');
    await submit(page, 'Save');
    await expect(value(page)).toHaveText('edited here');
    await click(page, 'Delete');
    await submit(page, 'Delete');

    await expect(page.getByText('This key was deleted')).toBeVisible();
    await expect.poll(() => watch.output).toMatch(/live\/page\s+created here[^]*edited here\s+DELETE\s+live\/page/);

    await go(page, 'keys?prefix=live/');
    await store.putAll(Object.fromEntries(Array.from({ length: 500 }, (_, at) => [`live/burst/${at}`, ''])));
    await expect(feed(page)).toContainText('Too many writes');
    await expect(feed(page).getByRole('link', { name: 'live/burst/' })).toHaveCount(50);
  } finally {
    await watch.stop();
  }
});

test('a conflict is shown, and nothing is overwritten until the user chooses to', async ({ page, cluster, store }) => {
  await store.put('shared', 'original');
  await open(page, cluster.nodes[0], 'keys?key=shared');
  await click(page, 'Edit');
  await editor(page).fill('mine');
  const theirs = await store.put('shared', 'theirs');

  await click(page, 'Save');

  const dialog = page.getByRole('dialog');
  await expect(dialog).toContainText('Conflict: this key has changed');
  await expect(dialog.locator('del, ins')).toHaveText(['theirs', 'mine']);
  expect(await store.text('shared')).toBe('theirs');
  await expectAccessible(page);
  await submit(page, `Overwrite revision ${theirs.toLocaleString('en')}`);
  await expect(value(page)).toHaveText('mine');

  await click(page, 'Delete');
  await store.put('shared', 'newer');
  await click(page, 'Delete');
  await expect(dialog).toContainText('Conflict: this key has changed');
  await click(page, 'Cancel');
  await click(page, 'New key');
  await page.getByRole('textbox', { name: 'Key' }).fill('shared');
  await click(page, 'Create');
  await expect(dialog).toContainText('Conflict: this key already exists');
  expect(await store.text('shared')).toBe('newer');
});

test('an edit changes only the bytes that were edited', async ({ page, cluster, store }) => {
  const binaryKey = Buffer.from([0x6b, 0xff, 0x00]);
  const json = '\ufeff{"id":12345678901234567890,"id":1.10}';
  const utf16 = Buffer.from('\ufeffa\r\n', 'utf16le');
  const large = Buffer.alloc(700_000, 'é');
  await store.putAll({ crlf: 'a\r\nb\r\n', mixed: 'a\r\nb\n', json, large: large.toString(), file: 'old' });
  await store.put(binaryKey, Buffer.from([0x80, 0x00]));
  await open(page, cluster.nodes[0], 'keys?key=crlf');

  async function append(route, shown, text) {
    await go(page, `keys?${route}`);
    await expect(value(page)).toContainText(shown);
    await click(page, 'Edit');
    if (text) await editor(page).fill(await editor(page).inputValue() + text);
  }

  await append('key=crlf', 'b', 'c\n');
  await submit(page, 'Save');
  await append('key=json', '"id": 12345678901234567890');
  await click(page, 'Indent');
  await submit(page, 'Save');
  await append('key=mixed', 'a\\x0d', ' 63');
  await click(page, 'Text');
  await expect(page.getByRole('dialog')).toContainText('mixed line endings');
  await submit(page, 'Save');
  await append('key=large', 'ééé');
  await submit(page, 'Save');
  const [download] = await Promise.all([page.waitForEvent('download'), click(page, 'Download')]);
  expect((await readFile(await download.path())).equals(large)).toBe(true);
  await append('key=file', 'old');
  await page.locator('input[type=file]').setInputFiles({ name: 'file', mimeType: 'text/plain', buffer: utf16 });
  await expect(editor(page)).toHaveValue(/^ff fe/);
  await submit(page, 'Save');
  await append('key64=a_8A', '80 00', ' ff');
  await submit(page, 'Save');

  await expect(tree(page).locator('[aria-current]')).toContainText('k\\xff\\x00');
  expect(await store.text('crlf')).toBe('a\r\nb\r\nc\r\n');
  expect(await store.text('json')).toBe('\ufeff{\n  "id": 12345678901234567890,\n  "id": 1.10\n}');
  expect(await store.text('mixed')).toBe('a\r\nb\nc');
  expect((await store.get('large')).bytes.equals(large)).toBe(true);
  expect((await store.get('file')).bytes).toEqual(utf16);
  expect([...(await store.get(binaryKey)).bytes]).toEqual([0x80, 0x00, 0xff]);
});

test('history crosses a delete, ends at the compaction, and restores a version', async ({ page, cluster, store }) => {
  await store.put('doc', 'forgotten');
  const kept = await store.put('doc', 'one\ntwo\nthree');
  await store.put('doc', 'one\n2\nthree');
  await store.remove('doc');
  await store.compact(kept);
  await open(page, cluster.nodes[0], 'keys?key=doc');

  const history = page.getByRole('list', { name: 'History' });
  await expect(history.getByRole('listitem')).toHaveText([/Deleted/, /Updated.*one 2/, /Updated.*one two/]);
  await expect(page.getByText(`History before revision ${kept.toLocaleString('en')} has been`)).toBeVisible();
  await history.getByRole('button', { name: 'one 2' }).click();
  await expect(history.locator('del, ins')).toHaveText(['two', '2']);
  await click(page, 'Restore this version');
  await submit(page, 'Restore');

  await expect(value(page)).toHaveText('one 2 three');
  await expect(history.getByRole('listitem').first()).toContainText('Current');
  expect(await store.text('doc')).toBe('one\n2\nthree');
  await expectAccessible(page);
});

test('a key with a TTL counts down, keeps its lease when edited, and goes with it', async ({
  page, cluster, store,
}) => {
  await open(page, cluster.nodes[0], 'keys');
  await click(page, 'New key');
  await page.getByRole('textbox', { name: 'Key' }).fill('session');
  await page.getByLabel('TTL in seconds').fill('3000');
  await submit(page, 'Create');
  const { lease } = await store.get('session');
  const before = await page.getByRole('timer').textContent();

  await click(page, 'Edit');
  await editor(page).fill('changed');
  await submit(page, 'Save');

  expect(await store.get('session')).toEqual({ bytes: Buffer.from('changed'), lease });
  await expect(page.getByRole('timer')).not.toHaveText(before);
  await expect(page.getByRole('timer')).toHaveText(/^4\dm/);

  await page.getByRole('link', { name: hexOf(lease) }).click();
  await expect(page.getByRole('heading', { name: hexOf(lease) })).toBeVisible();
  await expect(page.getByRole('link', { name: 'session' })).toBeVisible();
  await click(page, `Revoke lease ${hexOf(lease)}`);
  await submit(page, 'Revoke');
  await expect(page.getByText('No leases')).toBeVisible();
  expect(await store.get('session')).toBeNull();
});

test('locks and elections show their holders and waiters, and markup stays text', async ({ page, cluster, store }) => {
  const [first, second] = [await store.grant(), await store.grant()];
  await store.put(markup, markup, first);
  await store.lock(`lock ${markup}`, second);
  await store.enqueue(`lock ${markup}`, first);
  await store.campaign('primary', first, markup);
  await store.enqueue('primary', second, 'standby');
  const expectNoImage = () => expect(page.getByRole('main').locator('img')).toHaveCount(0);
  await open(page, cluster.nodes[0], 'locks');

  const queue = (name) => page.locator('section', { has: page.getByRole('heading', { name }) }).locator('tbody tr');
  await expect(queue(`lock ${markup}`)).toHaveText([
    new RegExp(`^Holder.*${hexOf(second)}`), new RegExp(`^Waiter 1.*${hexOf(first)}`)]);
  await expect(queue('primary')).toContainText([`Leader${markup}`, 'Waiter 1standby']);
  await expectNoImage();
  await expectAccessible(page);

  await go(page, 'leases');
  await expect(page.getByRole('heading', { name: '2 leases' })).toBeVisible();
  await expectNoImage();
  await expectAccessible(page);

  await page.getByRole('link', { name: markup, exact: true }).click();
  await expect(value(page)).toHaveText(markup);
  await expect(tree(page).locator('[aria-current]')).toContainText(markup);
  await page.getByRole('list', { name: 'History' }).getByRole('button').first().click();
  await expect(page.locator('ins')).toHaveText(markup);
  await expectNoImage();
  await page.getByRole('link', { name: 'All keys' }).click();
  await expect(feed(page)).toContainText(`${markup}${markup}`);
  await expectNoImage();
});

test('a user sees and changes nothing outside their range', async ({ page, cluster, store }) => {
  await store.putAll({ 'org/mine/a': 'visible', 'org/hidden/a': 'classified', hidden: 'classified' });
  await store.lock('org/hidden/lock', await store.grant());
  await cluster.enableAuth({ alice: { prefix: 'org/mine/' } });
  await open(page, cluster.nodes[0], 'keys');
  await signIn(page, 'alice');

  await click(page, 'Contents of org/');
  await expect(tree(page).getByRole('link')).toHaveText(['org/1 keys', 'mine/1 keys']);
  await store.put('org/hidden/b', 'classified');
  await store.put('org/mine/b', 'visible');
  await expect(feed(page)).toContainText('org/mine/b');
  await page.getByRole('searchbox').fill('/');
  await expect(page.getByText('2 matches in 2 keys')).toBeVisible();
  await expect(page.getByRole('main')).not.toContainText(/hidden|classified/);

  await click(page, 'New key');
  await page.getByRole('textbox', { name: 'Key' }).fill('org/hidden/new');
  await click(page, 'Create');
  await expect(page.getByRole('dialog')).toContainText(/permission denied/i);
  expect(await store.get('org/hidden/new')).toBeNull();
  await page.getByRole('textbox', { name: 'Key' }).fill('org/mine/new');
  await page.getByLabel('TTL in seconds').fill('3000');
  await submit(page, 'Create');

  await go(page, 'keys?key=hidden');
  await expect(page.getByRole('region', { name: 'Key' })).toContainText(/permission denied/i);
  await go(page, 'leases');
  await expect(page.getByRole('table').locator('tbody tr')).toHaveText([/org\/mine\/new/]);
  await go(page, 'locks');
  await expect(page.getByText('No locks or elections')).toBeVisible();
});

test('without a quorum, keys can be read but not changed', async ({ page, cluster, store }) => {
  await store.put('kept', 'still here');
  await open(page, cluster.nodes[0], 'keys?key=kept');
  await expect(value(page)).toHaveText('still here');

  await Promise.all(cluster.nodes.slice(1).map((node) => node.kill()));

  await expect(page.getByText('This member cannot reach a leader')).toBeVisible();
  await expect(value(page)).toHaveText('still here');
  await expect(page.getByRole('button', { name: 'Edit' })).toBeDisabled();
  await cluster.heal();
  await expect(page.getByRole('button', { name: 'Edit' })).toBeEnabled();
});
