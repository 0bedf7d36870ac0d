import { setTimeout as delay } from 'node:timers/promises';

/** Writes and reads at a varying rate, so that the charts have something to show. */
export async function load(cluster, seconds) {
  const end = Date.now() + 1000 * seconds;
  await Promise.all(Array.from({ length: 8 }, async (_, client) => {
    for (let count = 0; Date.now() < end; count++) {
      await cluster.http('PUT', `/key/jobs/${client}/${count}`, 'x'.repeat(200));
      await cluster.http('GET', `/key/jobs/${client}/${count}`);
      await delay(50 + 30 * Math.sin(Date.now() / 2500));
    }
  }));
}
