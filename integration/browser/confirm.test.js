// TestWhatAClerkConfirmsHappens in ../actions_confirm_tools_test.go runs this file. The tests run in order.
import assert from "node:assert/strict";
import { after, afterEach, test } from "node:test";
import { fixture, HUNG_MS, launch, settled } from "./chromium.js";
import { photograph } from "./screenshots.js";

const browser = await launch();
after(() => browser.close());

/** @type {string[]} */
const errors = [];
afterEach(() => assert.deepEqual(errors.splice(0), []));

/** @param {string} token */
async function clerk(token) {
  const page = await browser.newPage({ baseURL: fixture.server, extraHTTPHeaders: { Authorization: `Bearer ${token}` } });
  page.setDefaultTimeout(HUNG_MS);
  page.on("pageerror", (error) => errors.push(error.message));
  return page;
}

const page = await clerk("maria");
const dialog = page.locator("dialog");

/** Opens an item's page, and its dialog for a release. @param {string} place */
async function release(place) {
  await page.goto(`/review?place=${place}`);
  await page.getByRole("button", { name: "Release" }).click();
  await settled(page);
}

/** Confirms the open dialog, and returns its result. */
async function confirm(at = page) {
  await settled(at);
  await at.locator("dialog [name=reason]").fill("checked");
  await at.locator("dialog .primary").click();
  await at.locator("dialog .result .notice").first().waitFor();
  return at.locator("dialog .result").innerText();
}

test("a document from another flow is not called changed, and is released only alone", async () => {
  await page.goto("/review");
  for (const place of [fixture.overVAN, fixture.payments]) await page.getByLabel(`Select ${place}`, { exact: true }).check();
  await page.getByRole("button", { name: /^Release/ }).click();
  await dialog.getByText(/INV-7.*another flow/).waitFor();
  await dialog.getByText("No item of this selection is left").waitFor();
  assert.equal(await dialog.locator(".primary").isVisible(), false);

  await release(fixture.overVAN);
  await dialog.getByText("may get it twice").waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("heading", { name: "over another flow" }).waitFor();
  assert.doesNotMatch(await page.locator(".advice").innerText(), /this one reviews/);
  await page.getByRole("link", { name: "Show the timeline" }).click();
  await page.getByText(/The same document over another flow/).first().waitFor();
});

test("a bulk release leaves a changed payment file open, and its own needs a tick", async () => {
  await page.goto("/review");
  for (const place of [fixture.payments, fixture.other]) await page.getByLabel(`Select ${place}`, { exact: true }).check();
  await page.getByRole("button", { name: /^Release/ }).click();
  await dialog.getByText(/RUN-1.*payment file/).waitFor();
  assert.match(await confirm(), /Left open.*RUN-1.*Done: 1 item/s);

  await release(fixture.payments);
  await dialog.getByText("paid twice").waitFor();
  assert.deepEqual(await photograph(page, "payment-dialog"), []);
  await dialog.locator("[name=reason]").fill("checked");
  assert.equal(await dialog.locator("form:invalid").count(), 1);
  await dialog.getByLabel("has not executed the earlier file").check();
  assert.match(await confirm(), /Done: 1 item/);
});

test("an older copy is compared with the delivered one, and sent only after a confirmation", async () => {
  await release(fixture.newer);
  assert.match(await confirm(), /Done: 1 item/);
  await page.goto("/m?scope=acme:shop&key=hdr:order-9");
  await page.getByText("An older copy still waits").waitFor();

  await page.getByRole("link", { name: "Decide" }).click();
  assert.match(await page.locator(".changes").innerText(), /150.*120/s);
  await page.getByRole("button", { name: "Release" }).click();
  await dialog.getByText(/newer version.*would replace/).waitFor();
  await dialog.getByLabel("replaces a newer version").check();
  assert.match(await confirm(), /Done: 1 item/);
});

test("the choice of a tenant applies at once, and the dialog names it", async () => {
  await page.goto("/review");
  await page.getByRole("button", { name: "Dismiss all that match" }).click();
  assert.equal(await dialog.locator(".selection").innerText(), "All tenants");
  await page.keyboard.press("Escape");

  await page.getByLabel("Flow", { exact: true }).fill("typed");
  await page.getByRole("button", { name: "Dismiss all that match" }).focus();
  await page.waitForURL(/flow=typed/);
  await page.goto("/review");

  await page.getByRole("combobox", { name: "Tenant" }).selectOption("beta");
  await page.getByRole("button", { name: "Dismiss all that match" }).click();
  assert.equal(await dialog.locator(".selection").innerText(), "Tenant beta");
  assert.deepEqual(await photograph(page, "dismiss-all"), []);
  assert.match(await confirm(), /Done: 1 item/);
});

test("a copy that was dismissed by mistake can be released", async () => {
  await release(fixture.beta);
  await dialog.getByText("was dismissed").waitFor();
  assert.match(await confirm(), /Done: 1 item/);
});

test("the second of two opposite answers is refused, and names the first", async () => {
  const other = await clerk("anna");
  for (const at of [page, other]) {
    await at.goto("/review");
    await at.getByRole("button", { name: "Answer once…" }).click();
    await at.getByLabel(at === page ? "They are repeats" : "Each one counts").check();
  }
  await other.getByLabel("Send all 3").check();
  assert.match(await confirm(page), /Dismissed: 3 files/);
  const refusal = await confirm(other);
  assert.match(refusal, /maria.*They are repeats.*checked/);
  assert.doesNotMatch(refusal, /Saved/);
});
