// TestAClerkAnswersOnce in ../actions_feeds_console_tools_test.go runs this file. The tests run in order.
import assert from "node:assert/strict";
import { after, afterEach, test } from "node:test";
import { violations } from "./axe.js";
import { fixture, HUNG_MS, launch, settled } from "./chromium.js";
import { photograph } from "./screenshots.js";

const browser = await launch();
after(() => browser.close());
const page = await browser.newPage({ baseURL: fixture.server, extraHTTPHeaders: { Authorization: "Bearer maria" } });
page.setDefaultTimeout(HUNG_MS);

/** @type {string[]} */
const errors = [];
page.on("pageerror", (error) => errors.push(error.message));
afterEach(() => assert.deepEqual(errors.splice(0), []));

const dialog = page.locator("dialog");
const rows = page.locator("main tbody tr");

/** @param {string} path */
async function open(path) {
  await page.goto(path);
  await settled(page);
}

/** Opens the question about a sender's feed, and chooses options. @param {string} query @param {...string} options */
async function answer(query, ...options) {
  await open(`/review?${query}`);
  await page.getByRole("button", { name: "Answer once…" }).click();
  for (const option of options) await dialog.getByLabel(option).check();
}

/** Confirms the open dialog, and returns its result. */
async function confirm() {
  await settled(page);
  await dialog.locator("[name=reason]").fill("asked the partner");
  await dialog.locator(".primary").click();
  await dialog.locator(".result .notice").first().waitFor();
  return dialog.locator(".result").innerText();
}

test("a changed account comes first, and each feed is one row at the end", async () => {
  await open("/review");
  await rows.first().getByText("Bank account changed").waitFor();
  const texts = await rows.allInnerTexts();
  assert.deepEqual(texts.map((text) => /INV-\d|waiting/.exec(text)?.[0]), ["INV-7", "INV-6", ...Array(5).fill("waiting")]);
  assert.match(await rows.filter({ hasText: "12 files waiting" }).innerText(), /order\.csv\s+webshop/);
  assert.match(await rows.filter({ hasText: "kiosk" }).innerText(), /webshop/, "it equals another sender's");
  assert.match(await page.getByLabel("Queue").innerText(), /Documents\s+7\s+Dead letters\s+2/);

  await page.getByRole("link", { name: "Review 9" }).click();
  await page.locator(".field-change").nth(1).waitFor();
  assert.deepEqual([...(await photograph(page, "feed-queue")), ...(await violations(page))], []);
  await page.getByRole("link", { name: "12 files waiting" }).click();
  await page.getByText("12 rows").waitFor();
});

test("the dialog shows the recent files and both risks, and sends the newest list", async () => {
  await answer("partner=globex", "Each one counts", "dismiss the others");
  const text = await dialog.innerText();
  assert.match(text, /stock-11.csv\s+B\s+waiting.*stock-9.csv\s+B\s+delivered.*stock-8.csv\s+A\s+delivered/s);
  assert.match(text, /delivered again.*same lines is held.*earlier state/s);
  assert.doesNotMatch(text, /YAML|class|DRIFT|[0-9a-f]{16}/);
  assert.deepEqual([...(await photograph(page, "feed-dialog")), ...(await violations(page))], []);
  assert.match(await confirm(), /Saved.*Sent: 1 file.*Dismissed: 1 file/s);
});

test("all standing orders are sent, but no list behind a newer one", async () => {
  await answer("partner=canteen", "Each one counts", "Send all 2");
  assert.match(await confirm(), /Sent: 2 files/);
  await open("/review?partner=initech");
  await page.getByRole("link", { name: "2 files waiting" }).click();
  await page.getByText("2 rows").waitFor();
  await rows.first().getByRole("link", { name: "prices.csv" }).click();
  await page.getByRole("button", { name: "Answer once…" }).click();
  for (const option of ["Each one counts", "dismiss the others"]) await dialog.getByLabel(option).check();
  await photograph(page, "feed-outdated");
  assert.equal(await dialog.getByLabel("Send it anyway").isChecked(), false);
  assert.match(await confirm(), /Saved.*Not sent.*Left open.*1 file/s);
});

test("releasing all of a loop sends one copy, and its answer closes the others", async () => {
  await open("/review?partner=webshop&reason=drift.equal_file");
  await page.getByRole("button", { name: "Release all that match…" }).click();
  await dialog.waitFor();
  assert.match(await confirm(), /Left open.*11 × order.csv from webshop.*Done: 1 item/s);
  assert.equal(await dialog.locator("[name=confirmed]").count(), 0);
  await photograph(page, "feed-bulk");
  await answer("partner=webshop", "They are repeats");
  assert.match(await confirm(), /Dismissed: 11 files/);
});

test("an empty file and an archive are delivered", async () => {
  await answer("queue=invalid", "Each one counts");
  assert.match(await confirm(), /Sent: 1 file/);
  await open("/review?queue=invalid");
  await page.getByRole("link", { name: "scans.7z" }).click();
  await page.getByRole("button", { name: "Release as-is" }).click();
  await dialog.getByText("neither checked nor remembered").waitFor();
  await photograph(page, "as-is");
  await page.keyboard.type("the archive system reads it\n");
  await page.getByText("No open dead letters").waitFor();
});

test("the page of answers says who gave each, and forgets one", async () => {
  await open("/feeds");
  assert.equal(await rows.count(), 5);
  assert.match(await rows.filter({ hasText: "done.ok" }).innerText(), /<i>depot.*Each one counts.*\s1\s+maria/s);
  assert.deepEqual([...(await photograph(page, "feeds")), ...(await violations(page))], []);
  await page.getByRole("link", { name: "milk.csv" }).click();
  await page.getByText("Recent files").waitFor();
  await page.getByRole("button", { name: "Forget" }).click();
  assert.match(await confirm(), /Done/);
});
