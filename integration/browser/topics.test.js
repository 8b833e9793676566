// TestFlowsLeadsWithTheTopics in ../api_flows_tools_test.go starts the server and runs this file.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { violations } from "./axe.js";
import { fixture, HUNG_MS, launch, settled } from "./chromium.js";
import { photograph } from "./screenshots.js";

const browser = await launch();
after(() => browser.close());

/** @param {string} token @param {string} path */
async function visit(token, path) {
  const page = await browser.newPage({ baseURL: fixture.server, extraHTTPHeaders: { Authorization: `Bearer ${token}` } });
  page.setDefaultTimeout(HUNG_MS);
  await page.goto(path);
  await settled(page);
  return page;
}

/** @param {import("playwright-core").Page} page */
const textOf = (page) => page.locator("main").innerText();

/** @param {import("playwright-core").Page} page @param {Record<string, string>} fields by label */
async function tryMessage(page, fields) {
  for (const [label, text] of Object.entries(fields)) await page.getByRole("textbox", { name: label }).fill(text);
  await page.getByRole("button", { name: "Try", exact: true }).click();
  await settled(page);
  return page.getByRole("region", { name: "Try a message" }).innerText();
}

test("each topic has its ID, tenant, window and clean topic, also before its first record", async () => {
  const page = await visit("operator", "/flows");
  const row = (/** @type {string} */ name) => page.getByRole("row").filter({ has: page.getByRole("link", { name, exact: true }) }).innerText();
  assert.match(await row(fixture.empty), /\/no,record-key.*header:tenant-id\s+12d\s+clean\./s);
  assert.match(await row(fixture.shop), /\/id.*tenant:flow\s+7d\s+clean\./s);
  assert.match(await row("acme:orders"), /\s7d\s*$/);
  assert.match(await row("beta:orders"), /\s30d\s*$/);
  assert.deepEqual(await photograph(page, "topics"), []);

  await page.getByRole("link", { name: fixture.empty }).click();
  assert.match(await tryMessage(page, { Value: '{"no":7}', Headers: "tenant-id: acme", "Record key": "door-1" }), /Its key is.*door-1.*Window\s+12d/s);
  assert.deepEqual([...(await violations(page)), ...(await photograph(page, "topic"))], []);
});

test("a flow's rules and trials follow its topic's entry", async () => {
  const page = await visit("acme", "/flows?scope=acme:orders");
  assert.match(await page.getByRole("region", { name: "Effective rules" }).innerText(), /window\s+7d.*json_pointers\s+\/id/s);
  assert.match(await tryMessage(page, { Value: '{"id":"A-17"}' }), /Its key is A-17/);
  assert.deepEqual(await photograph(page, "topic-flow"), []);

  const byHeader = await visit("operator", "/flows?scope=beta:orders");
  assert.match(await tryMessage(byHeader, { Value: "{}", Headers: "dedup-key: Müller/7" }), /Its key is Müller\/7/);
});

test("a flow with only dead letters follows its topic's entry", async () => {
  const list = await visit("operator", "/flows");
  assert.match(await list.getByRole("row").filter({ hasText: "globex:shop" }).innerText(), /\s7d\s*$/);
  const page = await visit("operator", "/flows?scope=globex:shop");
  assert.match(await tryMessage(page, { Value: '{"id":"A-17"}' }), /Its key is A-17/);
});

test("a trial names a bad record key, and blames no header for an ID in the value", async () => {
  const page = await visit("acme", "/flows?scope=acme:orders");
  assert.match(await tryMessage(page, { Value: "{}" }), /It would be INVALID/);
  assert.match(await tryMessage(page, { Value: '{"id":"A-17"}', "Record key": "nocolon" }), /It would be INVALID: scope.malformed/);
  assert.match(await tryMessage(page, { "Record key": "acme:orders" }), /Its key is A-17/);
});

test("a tenant learns of no other tenant's topic", async () => {
  const text = await textOf(await visit("acme", "/flows"));
  assert.ok(text.includes(fixture.shop));
  assert.doesNotMatch(text, /beta|gamma|empty/);
  assert.match(await textOf(await visit("acme", `/flows?scope=acme:orders&topic=${fixture.beta}`)), /names no raw topic that this client can see/);
});

test("a replay of all tenants is in the audit log of each that it has sent to", async () => {
  const log = async (/** @type {string} */ token, /** @type {string} */ path) => (await visit(token, path)).getByRole("region", { name: "Audit log" }).innerText();
  assert.match(await log("operator", "/actions?tenant=acme"), /for-gamma.*All tenants.*gamma lost/s);
  assert.doesNotMatch(await log("operator", "/actions?tenant=beta"), /for-gamma/);
  const own = await log("acme", "/actions");
  assert.match(own, /a replay of several tenants/);
  assert.doesNotMatch(own, /gamma/);
});

test("no page spells a missing tenant with question marks", async () => {
  const page = await visit("operator", "/review?queue=invalid");
  const dead = `${fixture.shop}/0/2`;
  for (const path of ["/", "/review?queue=invalid", `/review?place=${dead}`, `/search?q=${dead}`, "/flows", "/partners"]) {
    await page.goto(path);
    await settled(page);
    if (path.includes("place")) assert.deepEqual(await photograph(page, "no-tenant"), []);
    assert.doesNotMatch(await textOf(page), /\?:\?/, path);
  }
});
