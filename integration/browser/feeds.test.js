// TestAClerkAnswersOnce in ../actions_feeds_console_tools_test.go runs this file. The tests run in order.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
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
  assert.deepEqual(texts.map((text) => /INV-\d|ENTRY-1|waiting/.exec(text)?.[0]), ["INV-7", "INV-6", "ENTRY-1", ...Array(7).fill("waiting")]);
  assert.match(await rows.filter({ hasText: "12 files waiting" }).innerText(), /order\.csv\s+webshop/);
  assert.match(await rows.filter({ hasText: "kiosk" }).innerText(), /webshop/, "it equals another sender's");
  assert.match(await page.getByLabel("Queue").innerText(), /Documents\s+10\s+Dead letters\s+2/);

  await page.getByRole("link", { name: "Review 12" }).click();
  await page.locator(".field-change").nth(2).waitFor();
  const longLine = rows.filter({ hasText: "ENTRY-1" }).locator(".field-change");
  assert.match(await longLine.innerText(), /…\d+1 → …\d+2/);
  assert.ok(await longLine.evaluate((line) => line.scrollHeight <= line.clientHeight), "the difference is not cut off");
  assert.deepEqual([...(await photograph(page, "feed-queue")), ...(await violations(page))], []);
  const share = await rows.first().evaluate((row) => (row.querySelector(".time")?.clientWidth ?? 0) / row.clientWidth);
  assert.ok(share > 0 && share < 0.2, `the times take ${share} of the width`);
  await page.getByRole("link", { name: "12 files waiting" }).click();
  await page.getByText("12 rows").waitFor();
});

test("the dialog shows the file, what each answer covers and risks, and sends the newest list", async () => {
  await answer("partner=globex", "Each one counts", "dismiss its copy");
  const text = await dialog.innerText();
  assert.match(text, /item;stock\nA-100;5.*stock-11.csv.*the same\s+waiting.*stock-8.csv.*other\s+delivered/s);
  assert.match(text, /Deliver each copy.*Hold the copies.*stock-#.csv with the first line item;stock.*Each one counts/s);
  assert.match(text, /delivered again.*same lines is held.*earlier state/s);
  assert.doesNotMatch(text, /YAML|class|DRIFT|[0-9a-f]{16}/);
  assert.deepEqual([...(await photograph(page, "feed-dialog")), ...(await violations(page))], []);
  assert.match(await confirm(), /Saved.*Sent: 1 file.*Dismissed: 1 file/s);
});

test("all standing orders are sent, but no list behind a newer one", async () => {
  await answer("partner=canteen", "Deliver each copy", "Send all 2");
  assert.match(await confirm(), /Sent: 2 files/);
  await open("/review?partner=initech");
  await page.getByRole("link", { name: "2 files waiting" }).click();
  await page.getByText("2 rows").waitFor();
  await rows.first().getByRole("link", { name: "prices.csv" }).click();
  await page.getByRole("button", { name: "Answer once…" }).click();
  for (const option of ["Each one counts", "decide on the others later"]) await dialog.getByLabel(option).check();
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
  await answer("partner=webshop", "Hold the copies");
  assert.match(await confirm(), /Dismissed: 11 files/);
});

test("a copy after a pause may be a new order, and cannot be held again", async () => {
  await answer("partner=looper");
  await dialog.getByText("This may be a new order").waitFor();
  assert.equal(await dialog.getByLabel("Hold the copies").isDisabled(), true);
  assert.deepEqual([...(await photograph(page, "feed-after-pause")), ...(await violations(page))], []);
  await page.keyboard.press("Escape");

  assert.match(await rows.innerText(), /PO-103.csv.*new order/s);
  await page.getByRole("button", { name: /^Release\s*r?$/ }).click();
  await dialog.waitFor();
  await settled(page);
  await dialog.locator("[name=reason]").fill("a new order");
  await dialog.locator(".primary").click();
  await rows.waitFor({ state: "detached" });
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

test("a loop that a wide answer delivers is shown, and its copies can be held", async () => {
  const longNames = "partner=purchasing.central-warehouse@northern-food-wholesale.example";
  await open(`/review?${longNames}`);
  assert.deepEqual(await photograph(page, "feed-long-names"), []);
  await answer(longNames, "Each one counts");
  assert.match(await dialog.innerText(), /binary.*a price list and an order alike/s);
  assert.deepEqual(await photograph(page, "feed-binary"), []);

  await open("/");
  await page.getByText("Each copy is delivered").scrollIntoViewIfNeeded();
  assert.deepEqual([...(await photograph(page, "feed-loop")), ...(await violations(page))], []);
  const server = new EventEmitter();
  const answered = once(server, "answer");
  await page.route("**/v1/feeds/preview*", (route) => answered.then(() => route.continue()), { times: 1 });
  await page.getByRole("button", { name: "Hold its copies…" }).click();
  await dialog.getByLabel("Hold the copies").check();
  const spinners = await dialog.locator("[aria-busy]").count();
  server.emit("answer");
  assert.equal(spinners, 1, "the dialog cannot save before it shows the file, and says that it is loading");
  assert.match(await confirm(), /Saved: Hold the copies/);
});

test("the page of answers says who gave each, and forgets one", async () => {
  await open("/feeds");
  assert.equal(await rows.count(), 8);
  assert.match(await rows.filter({ hasText: "done.ok" }).innerText(), /<i>depot.*Each one counts.*\s1\s+\d{4}-.*maria/s);
  assert.deepEqual([...(await photograph(page, "feeds")), ...(await violations(page))], []);
  assert.ok(await page.locator(".scroll").evaluate((list) => list.scrollWidth <= list.clientWidth), "each Forget is in sight");
  await page.getByRole("link", { name: /^Purchase_Orders/ }).first().click();
  await page.getByText("Recent files").waitFor();
  assert.deepEqual(await photograph(page, "feed-page-long-names"), []);
  const lines = await page.locator("td code").evaluateAll((hashes) => hashes.map((hash) => hash.getClientRects().length));
  assert.deepEqual([...new Set(lines)], [1], "no hash is wrapped");

  await open("/feeds");
  await page.getByRole("link", { name: "milk.csv" }).click();
  await page.getByText("Recent files").waitFor();
  await page.getByRole("button", { name: "Forget" }).click();
  assert.match(await confirm(), /Done/);
  await open("/feeds?show=forgotten");
  assert.match(await rows.innerText(), /milk.csv.*Deliver each copy/s);
});

test("a feed's page lists all held files, and releases a selection", async () => {
  await open("/feeds");
  await page.getByRole("link", { name: "order.csv" }).click();
  const boxes = page.getByLabel("Held files").locator("tbody input");
  await boxes.first().waitFor();
  assert.equal(await boxes.count(), 11);
  for (const i of [0, 10]) await boxes.nth(i).check();
  assert.deepEqual([...(await photograph(page, "feed-page")), ...(await violations(page))], []);
  await page.getByRole("button", { name: "Release the selected…" }).click();
  await dialog.getByLabel("Send them anyway").check();
  assert.match(await confirm(), /Done: 2 items/);
});
