import { freePorts, startProcess, until } from '../support/cluster.js';
import { expect, expectAccessible, memberRow, open, signIn, test } from '../support/fixtures.js';
import { withProxy } from '../support/proxy.js';
import { withSite } from '../support/site.js';

test('with authentication, the page shows and changes only what its user may', async ({ page, cluster }) => {
  const leader = await cluster.leader();
  const [node, other] = cluster.nodes.filter((one) => one !== leader);
  const login = page.getByRole('heading', { name: 'Sign in to Quorate' });
  await open(page, node, 'members');
  await expect(memberRow(page, 'n2')).toBeVisible();

  await test.step('an open page asks for a login when authentication is enabled', async () => {
    await cluster.enableAuth({ alice: { prefix: 'app/' } });
    await expect(login).toBeVisible();
    await expect(page.getByRole('table')).toHaveCount(0);

    await page.getByLabel('User name').fill('alice');
    await page.getByLabel('Password').fill('wrong');
    await page.keyboard.press('Enter');
    await expect(page.getByRole('alert')).toHaveText('Invalid user name or password.');
    await expectAccessible(page);
  });

  await test.step('a user without the root role cannot change the members', async () => {
    await signIn(page, 'alice');
    await page.reload();
    await expect(page.getByText('this request requires the root role')).toBeVisible();
    await expect(page.getByRole('button', { name: /Add member|Remove|Make leader/ })).toHaveCount(0);

    const statuses = await page.evaluate(async (name) => {
      const { api } = await import('./lib/api.js');
      const calls = [api('ui/api/leader', { json: { to: name } }), api(`members/${name}`, { method: 'DELETE' })];
      return Promise.all(calls.map((call) => call.then(() => 200, (error) => error.status)));
    }, other.name);
    expect(statuses).toEqual([403, 403]);
  });

  await test.step('the session ends with its token', async () => {
    await cluster.http('POST', '/v3/auth/user/changepw', { name: 'alice', password: 'new' });
    await expect(page.getByText('Your session has expired.')).toBeVisible();
  });

  await test.step('root\'s token reaches the other members', async () => {
    await signIn(page, 'root');
    await page.getByRole('button', { name: `Make leader: ${other.name}` }).click();
    await page.getByRole('button', { name: 'Transfer leadership' }).click();
    await expect(page.getByText(`Transferred the leadership to ${other.name}.`)).toBeVisible();
    await page.getByRole('link', { name: 'Overview' }).click();
    await expect(memberRow(page, other.name)).toContainText('applied');
  });

  await test.step('signing out forgets the token', async () => {
    await page.getByRole('button', { name: 'Sign out' }).click();
    await expect(login).toBeVisible();
    expect(await page.evaluate(() => sessionStorage.length)).toBe(0);
  });
});

test('the login works behind a proxy that uses the Authorization header itself', async ({ page, cluster }) => {
  await cluster.enableAuth();
  for (const proxy of [{ demands: `Basic ${btoa('proxy:secret')}` }, { sends: 'Bearer of-the-proxy' }]) {
    await withProxy(cluster.nodes[0], proxy, async (url) => {
      // The browser gets the proxy's password only once, as from a user.
      await page.goto(`${url.replace('//', '//proxy:secret@')}/version`);
      await open(page, { url }, 'members');
      await signIn(page, 'root');

      await expect(memberRow(page, 'n2')).toBeVisible();
      const users = await page.evaluate(async () =>
        (await (await import('./lib/api.js')).api('v3/auth/user/list', { json: {} })).users);
      expect(users).toEqual(['root']);
    });
  }
});

test('a page of another origin cannot write', async ({ page, cluster }) => {
  const { url } = cluster.nodes[0];
  await cluster.http('PUT', '/key/origin/kept', 'x');
  const responses = [];
  page.on('response', (response) => response.url().startsWith(url) && responses.push(response.status()));

  await withSite((_, response) => response.setHeader('Content-Type', 'text/html').end(), async (site) => {
    await page.goto(site);
    const socket = await page.evaluate(async (node) => {
      const send = (path, body) =>
        fetch(node + path, { mode: 'no-cors', method: body ? 'POST' : 'GET', body }).catch(() => {});
      await send('/set?key=origin/get&value=1');
      await send('/remove?key=origin/kept');
      await send('/set', new URLSearchParams({ key: 'origin/form', value: '1' }));
      await send('/key', '{"origin/key":"1"}');
      await send('/txn', '{"writes":[{"op":"put","key":"origin/txn","value":"1"}]}');
      await send('/v3/kv/put', JSON.stringify({ key: btoa('origin/gateway') }));
      return new Promise((resolve) => Object.assign(new WebSocket(`${node.replace('http', 'ws')}/v3/watch`),
        { onopen: () => resolve('open'), onerror: () => resolve('rejected') }));
    }, url);

    expect(socket).toBe('rejected');
  });

  expect(responses).toEqual(Array(6).fill(403));
  expect((await cluster.http('GET', '/range?prefix=origin/&keys_only')).kvs).toEqual([{ key: 'origin/kept' }]);
});

test.describe('over HTTPS', () => {
  test.use({ ignoreHTTPSErrors: true });

  test('the page and its stream use HTTP/2, and a node without a cluster says so', async ({ page, cluster }) => {
    const [client, peer] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
    const node = startProcess([
      'serve', '--name', 'spare', '--data-dir', `${cluster.directory}/tls`, '--initial-cluster-state', 'existing',
      '--auto-tls', '--listen-client-urls', `https://${client}`, '--listen-peer-urls', `http://${peer}`]);
    try {
      await until('the node to start', () => node.output.includes('Serving clients'));
      await page.goto(`https://${client}`);

      await expect(page.getByText('Unconfigured: this node is waiting to be added to a cluster')).toBeVisible();
      expect(await page.evaluate(() => performance.getEntriesByType('navigation')[0].nextHopProtocol)).toBe('h2');
      await page.reload();
      await page.getByRole('link', { name: 'Members' }).click();
      await expect(page.getByText('This node belongs to no cluster')).toBeVisible();
    } finally {
      await node.stop();
    }
  });
});
