// TestAClerkRejectsADelivery in ../actions_reject_tools_test.go runs this file.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { violations } from "./axe.js";
import { fixture, HUNG_MS, launch, settled } from "./chromium.js";

const browser = await launch();
after(() => browser.close());
const page = await browser.newPage({ baseURL: fixture.server, viewport: { width: 1360, height: 900 }, extraHTTPHeaders: { Authorization: "Bearer maria" } });
page.setDefaultTimeout(HUNG_MS);
const why = "Unknown <b>supplier</b>";

/** @param {string} name */
const button = (name) => page.getByRole("button", { name, exact: true });

/** @param {string} name of its screenshot */
async function text(name) {
  await settled(page);
  if (process.env.DEDUP_TEST_SCREENSHOTS) await page.screenshot({ path: `${process.env.DEDUP_TEST_SCREENSHOTS}/reject-${name}.png` });
  return page.locator("main, dialog[open]").last().innerText();
}

test("a clerk finds an invoice and rejects its delivery", async () => {
  await page.goto("/search?q=INV-7");
  await page.locator('main a[href*="/m?"]').first().click();
  await button("Reject").click(); // the held copy has none
  await page.locator("dialog [name=reason]").fill(why);
  await button("Reject").last().click();
  assert.match(await text("dialog"), /Done/);
  await button("Close").click();
  await page.getByRole("cell", { name: `delivered, then rejected: ${why}` }).waitFor();
  assert.match(await text("timeline"), /delivered once more/);
  assert.equal(await button("Reject").count(), 0);
  assert.deepEqual(await violations(page), []);
  await button("Reopen").click();
  assert.match(await text("reopen"), /another bank account/);
});

test("the search and the changed invoice's item show the reason", async () => {
  for (const [name, path] of [["search", "/search?q=INV-7"], ["queue", "/review"], ["item", `/review?place=${fixture.forged}`]]) {
    await page.goto(path);
    assert.match(await text(name), new RegExp(why));
  }
  assert.match(await page.locator(".advice").innerText(), /bank account or payee differs/);
});
