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
  const shown = await text("timeline");
  assert.ok(shown.includes(`Rejected by maria: ${why}. Waiting for a resend.`), shown);
  assert.doesNotMatch(shown, /committed|NEW|DRIFT|[0-9a-f]{64}|document:|\/0\/0/);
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

/** Confirms the open dialog, and returns its text. @param {string} verb @param {string} name of its screenshot */
async function confirm(verb, name) {
  await settled(page);
  await page.locator("dialog [name=reason]").fill("checked");
  await button(verb).last().click();
  await page.getByText(/^Done/).waitFor();
  const result = await text(name);
  await button("Close").click();
  return result;
}

test("the invoice's page sends it again", async () => {
  await page.goto(`/review?place=${fixture.first}`);
  assert.match(await text("own-item"), /^Rejected delivery.*Waiting for a resend/s);
  assert.deepEqual(await violations(page), []);
  await page.getByRole("link", { name: "Show the timeline" }).click();
  await page.locator(".standing button", { hasText: "Send again" }).click();
  await confirm("Send again", "send-again");
  await page.getByText("Delivered again, after maria had rejected it.").waitFor();
  await button("Reject").click();
  await confirm("Reject", "once-more");
});

test("a clerk rejects a file, and sends all again but the rejected release", async () => {
  await page.goto("/search");
  await page.locator("main input[type=file]").setInputFiles(fixture.order);
  await button("Reject this file").click();
  await confirm("Reject", "file");

  await page.goto("/review?reason=drift.rejected");
  await page.getByRole("combobox", { name: "Tenant" }).selectOption("acme");
  await page.waitForURL(/tenant=acme/);
  await text("rejections");
  await button("Send all again…").click();
  assert.match(await confirm("Send again", "all"), /Left open.*1 item.*Done: 1 item/s);
});

test("a cut-off file's main button is not Redrive", async () => {
  await page.goto(`/review?place=${fixture.cutOff}`);
  await text("cut-off");
  assert.match(await page.locator(".actionbar .primary").innerText(), /^Dismiss/);
});
