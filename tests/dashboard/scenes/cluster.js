// The overview, the members and the login, from an empty cluster to one without a quorum.
import { setTimeout as delay } from 'node:timers/promises';
import { open, signIn } from '../support/fixtures.js';

/** Writes and reads at a varying rate, so that the charts have something to show. */
async function load(cluster, seconds) {
  const end = Date.now() + 1000 * seconds;
  await Promise.all(Array.from({ length: 8 }, async (_, client) => {
    for (let count = 0; Date.now() < end; count++) {
      await cluster.http('PUT', `/key/jobs/${client}/${count}`, 'x'.repeat(200));
      await cluster.http('GET', `/key/jobs/${client}/${count}`);
      await delay(50 + 30 * Math.sin(Date.now() / 2500));
    }
  }));
}

export default async function ({ page, cluster, capture }) {
  const [n1, n2, n3] = cluster.nodes;
  const show = async (route, text, name) => {
    await open(page, n1, route);
    await page.getByText(text).first().waitFor();
    await capture(name);
  };
  const dialog = async (button, name) => {
    await page.getByRole('button', { name: button }).first().click();
    await capture(name);
    await page.keyboard.press('Escape');
  };

  await show('overview', 'Healthy:', 'overview-empty');
  const loading = load(cluster, 62);
  await delay(55_000);
  await show('overview', 'Healthy:', 'overview');
  await loading;
  await show('members', 'quorum of', 'members');
  await dialog('Add member', 'members-add');
  await dialog('Remove', 'members-remove');

  await cluster.enableAuth({ alice: { prefix: 'app/' } });
  await show('members', 'Sign in to Quorate', 'login');
  await signIn(page, 'alice');
  await show('members', 'not change them', 'members-read-only');
  await cluster.disableAuth();

  await n3.kill();
  await cluster.leader();
  await load(cluster, 2);
  await show('overview', 'Degraded:', 'overview-degraded');
  await cluster.http('POST', '/v3/maintenance/alarm', { action: 'ACTIVATE', alarm: 'NOSPACE' });
  await show('overview', 'NOSPACE', 'overview-alarm');
  await cluster.http('DELETE', '/alarms');
  await n2.kill();
  await page.getByText('None', { exact: true }).waitFor();
  await show('overview', 'No quorum:', 'overview-no-quorum');
  await show('members', 'need a quorum', 'members-no-quorum');
  await n1.kill();
  await show('overview', 'Lost the connection', 'overview-disconnected');
}
