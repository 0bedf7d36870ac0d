// The overview, the members and the login, from an empty cluster to one without a quorum.
import { open, signIn } from '../support/fixtures.js';
import { load } from '../support/load.js';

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
  await load(cluster, 20);
  await show('overview', 'Healthy:', 'overview');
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
