import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const folder = fileURLToPath(new URL('../../../artifacts/dashboard/screenshots/', import.meta.url));

/** Saves the page as NAME-light.png, NAME-dark.png and NAME-phone.png. */
export async function capture(page, name, desktopHeight = 800) {
  await mkdir(folder, { recursive: true });
  const fullPage = await page.locator('dialog').count() === 0;
  for (const [variant, colorScheme, width, height] of [
    ['phone', 'light', 390, 844], ['dark', 'dark', 1280, desktopHeight], ['light', 'light', 1280, desktopHeight]]) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height });
    await page.screenshot({ path: join(folder, `${name}-${variant}.png`), fullPage });
  }
}
