import { join } from "node:path";
import { settled } from "./chromium.js";

const sizes = { wide: { width: 1366, height: 900 }, narrow: { width: 390, height: 844 } };

/**
 * Shows the open page in both widths and colour schemes, and saves pictures if
 * DEDUP_TEST_SCREENSHOTS names a folder.
 * @param {import("playwright-core").Page} page @param {string} name
 * @returns {Promise<string[]>} the widths in which the page scrolls sideways
 */
export async function photograph(page, name) {
  const folder = process.env.DEDUP_TEST_SCREENSHOTS;
  const tooWide = [];
  for (const [size, viewport] of Object.entries(sizes).reverse()) {
    await page.setViewportSize(viewport);
    await settled(page);
    if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth)) tooWide.push(`${name} ${size}`);
    for (const colorScheme of folder ? /** @type {const} */ (["dark", "light"]) : []) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: join(folder ?? "", `${name}-${size}-${colorScheme}.png`) });
    }
  }
  return tooWide;
}
