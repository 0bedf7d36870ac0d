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

/** Calls `send` up to ten times a second while `use` runs. */
export async function whileRepeating(send, use) {
  let isDone = false;
  const repeat = async () => {
    while (!isDone) await Promise.all([send(), delay(100)]);
  };
  await Promise.all([repeat(), use().finally(() => (isDone = true))]);
}
