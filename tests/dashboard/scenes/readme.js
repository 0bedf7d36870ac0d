// The overview under load, for docs/images/dashboard.png.
import { setTimeout as delay } from 'node:timers/promises';
import { open } from '../support/fixtures.js';
import { load } from '../support/load.js';

export default async function ({ page, cluster, capture }) {
  // The first requests wait for the JIT compiler, and would dominate the charts.
  await load(cluster, 10);
  await open(page, cluster.nodes[0]);
  await page.getByText('Healthy:').waitFor();
  await Promise.all([load(cluster, 68), delay(60_000).then(() => capture('readme', 976))]);
}
