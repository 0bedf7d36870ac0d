// Saves screenshots for review. Each file in scenes/ gets a new cluster. Usage: npm run screenshots [-- SCENE...]
import { readdir } from 'node:fs/promises';
import { chromium } from '@playwright/test';
import { launchOptions, serveFromDiskIfAsked } from './support/browser.js';
import { capture, folder } from './support/camera.js';
import { Cluster } from './support/cluster.js';

const all = (await readdir(new URL('scenes', import.meta.url))).map((file) => file.replace(/\.js$/, ''));
const browser = await chromium.launch(launchOptions);
try {
  for (const name of process.argv.length > 2 ? process.argv.slice(2) : all) {
    const scene = await import(`./scenes/${name}.js`);
    const cluster = scene.needsCluster === false ? null : await Cluster.start();
    const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
    try {
      page.setDefaultTimeout(120_000);
      page.on('pageerror', (error) => console.error(error));
      await serveFromDiskIfAsked(page.context());
      await scene.default({ page, cluster, capture: (...args) => capture(page, ...args) });
    } finally {
      await page.close();
      await cluster?.stop();
    }
  }
} finally {
  await browser.close();
}

console.log(`The screenshots are in ${folder}`);
