// TestPagesSayWhatHappened in ../actions_pages_tools_test.go runs this file. The tests run in order.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, afterEach, test } from "node:test";
import { fixture, HUNG_MS, launch, settled, withSecret } from "./chromium.js";
import { photograph } from "./screenshots.js";

const browser = await launch();
after(() => browser.close());
const page = await browser.newPage(withSecret);
page.setDefaultTimeout(HUNG_MS);

/** @type {string[]} */
const errors = [];
page.on("pageerror", (error) => errors.push(error.message));
afterEach(() => assert.deepEqual(errors.splice(0), []));

/** @param {string} path */
async function textOf(path) {
  await page.goto(path);
  await settled(page);
  return page.locator("main").innerText();
}

/** @param {string} card */
async function csvOf(card) {
  const download = page.waitForEvent("download");
  await page.getByRole("region", { name: card }).getByRole("button", { name: "CSV" }).click();
  return readFile(await (await download).path(), "utf8");
}

/** Fills in a replay of the last hour. @param {string} flow */
async function replay(flow) {
  await page.goto("/actions");
  await page.getByRole("button", { name: "New replay" }).click();
  await page.getByRole("button", { name: "Last hour" }).click();
  await page.locator("dialog select").selectOption("acme");
  for (const [name, value] of Object.entries({ topic: fixture.topic, flow, id: `of-${flow}`, reason: "lost" })) {
    await page.locator(`dialog input[name=${name}]`).fill(value);
  }
}

test("a dead letter says where its ID was expected, and what a redrive made of it", async () => {
  assert.match(await textOf("/review?queue=invalid"), /The ID was missing.*shop now expects it in .*dedup-key/);
  assert.deepEqual(await photograph(page, "missing-id"), []);

  assert.match(await textOf(`/review?place=${fixture.redriven}`), /checked again as \S+\/0\/\d/);
  assert.deepEqual(await photograph(page, "redriven"), []);
  await page.getByRole("link", { name: "Show the timeline" }).click();
  await page.getByText("Accepted as the first copy").waitFor();
});

test("reasons with one title are one group", async () => {
  const summary = "Same key or number, different content";
  const reasons = ["hash.body/4", "hash.body/4-943e"].map((reason) => ({ reason, count: 2, summary, advice: "Compare them." }));
  await page.route(/review\/counts.*groups=true/, (route) => route.fulfill({ json: { drifts: 4, deadLetters: 0, gaps: 0, partnerCount: 1, reasons } }));
  await page.goto("/review?queue=invalid"); // the buttons need an open item
  await page.getByRole("button", { name: "Dismiss all that match" }).click();
  assert.match(await page.getByRole("list", { name: "Reasons" }).innerText(), /^Same key[^\n]*\s*4$/);
  await page.keyboard.press("Escape");

  await page.getByLabel("By reason").getByRole("link", { name: summary }).click();
  assert.equal(new URL(page.url()).searchParams.get("reason"), "hash.body/4,hash.body/4-943e");
  await page.unrouteAll({ behavior: "wait" });
});

test("a search shows IDs as they were written, the exact one first", async () => {
  assert.match(await textOf(`/search?q=${encodeURIComponent("Bestellung Müller/7")}`), /Searched for the ID Bestellung Müller\/7;.*Müller\/7\n.*Müller\/7\/b\nNot the ID/s);
  assert.deepEqual(await photograph(page, "search-ids"), []);
  assert.match(await csvOf("Results"), /"Bestellung Müller\/7"/);
  assert.match(await textOf("/search?q=evt-1"), /Resends and dead letters.*evt-1.*SEEN/s);
  assert.match(await csvOf("Resends and dead letters"), /,"evt-1","[^"]*"\r/);
});

test("a replay that matches nothing says so, and is in its tenant's audit log", async () => {
  await replay("odrers");
  await page.locator("dialog").getByText("no record in the range matches").waitFor();
  assert.deepEqual(await photograph(page, "replay-dialog"), []);
  await page.getByRole("button", { name: "Start replay" }).click();
  await page.getByText("Replay of-odrers is incomplete").waitFor();

  await page.goto("/actions?tenant=acme");
  await page.getByText("no record in the range matches").waitFor();
  await page.getByRole("region", { name: "Audit log" }).getByText("0 sent").waitFor();
  assert.match(await csvOf("Audit log"), /"incomplete","of-odrers"/);
  assert.deepEqual(await photograph(page, "replay-list"), []);
  assert.match(await csvOf("Audit log"), /"replay".*"acme".*"of-odrers"/);
  assert.match(await csvOf("Replays"), /"of-odrers".*"acme".*"incomplete"/);
});

test("Flows recovers from an outage", async () => {
  await page.clock.install();
  await page.route("**/v1/flows/topics", (route) => route.fulfill({ status: 503, json: { detail: "PostgreSQL is unavailable." } }), { times: 1 });
  await page.goto("/flows");
  await page.getByText("PostgreSQL is unavailable.").waitFor();
  await page.clock.fastForward("01:00");
  await page.getByText("PostgreSQL is unavailable.").waitFor({ state: "detached" });
});
