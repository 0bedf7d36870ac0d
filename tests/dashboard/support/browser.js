import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const sources = fileURLToPath(new URL('../../../src/web/', import.meta.url));

function findChromium() {
  const found = process.env.CHROMIUM ?? process.env.PATH.split(delimiter)
    .flatMap((folder) => ['chromium', 'chromium-browser', 'google-chrome'].map((name) => join(folder, name)))
    .find(existsSync);
  if (!found) throw new Error('Chromium is not on PATH. Install it, or set CHROMIUM to its path.');
  return found;
}

export const launchOptions = {
  executablePath: findChromium(),
  args: [
    '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
    '--disable-component-update', '--disable-sync',
  ],
};

/** With UI_FROM_DISK=1, the page's files come from the source folder, so that a change needs no build. */
export async function serveFromDiskIfAsked(context) {
  if (!process.env.UI_FROM_DISK) return;

  // `quorate dev` generates lib/dev.js.
  await context.route(/\/ui\/(?!lib\/dev\.js)[^?]*\.(js|css|svg)$/, (route) =>
    route.fulfill({ path: join(sources, new URL(route.request().url()).pathname.split('/ui/')[1]) }));
}
