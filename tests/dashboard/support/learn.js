import { startProcess, until } from './cluster.js';

/** Starts `quorate learn` on a free port. */
export async function startLearn() {
  const process = startProcess(['learn', '--port', '0']);
  const url = await until('learn to start', () => /^Open (\S+) /m.exec(process.output)?.[1]);
  return { url, stop: () => process.stop('SIGTERM') };
}
