// TestFlowsLeadsWithTheTopics in ../api_flows_tools_test.go starts the server and runs this file.
import assert from "node:assert/strict";
import { after, afterEach, test } from "node:test";
import { violations } from "./axe.js";
import { fixture, HUNG_MS, launch, settled } from "./chromium.js";
import { photograph } from "./screenshots.js";

/** @typedef {import("playwright-core").Page} Page */

const browser = await launch();
after(() => browser.close());

/** @type {string[]} */
const errors = [];
afterEach(async () => {
  await Promise.all(browser.contexts().map((context) => context.close()));
  assert.deepEqual(errors.splice(0), []);
});

/** The tokens for all tenants, and for one. */
const tokens = ["operator", "acme"];

/** @param {string} token @param {string} path */
async function visit(token, path) {
  const page = await browser.newPage({ baseURL: fixture.server, extraHTTPHeaders: { Authorization: `Bearer ${token}` } });
  page.setDefaultTimeout(HUNG_MS);
  page.on("pageerror", (error) => errors.push(error.message));
  await page.goto(path);
  await settled(page);
  return page;
}

/** @param {Page} page */
async function textOf(page) {
  await settled(page);
  return page.locator("main, dialog[open]").last().innerText();
}

/** @param {Page} page */
const queryOf = (page) => Object.fromEntries(new URL(page.url()).searchParams);

/** @param {Page} page @param {Record<string, string>} fields by label */
async function tryMessage(page, fields) {
  for (const [label, text] of Object.entries(fields)) await page.getByRole("textbox", { name: label }).fill(text);
  await page.getByRole("button", { name: "Try", exact: true }).click();
  await settled(page);
  return page.getByRole("region", { name: "Try a message" }).innerText();
}

/** Fills in a replay of the last hour. @param {Page} page @param {Record<string, string>} fields by name */
async function fillReplay(page, fields) {
  await page.getByRole("button", { name: "New replay" }).click();
  await page.getByRole("button", { name: "Last hour" }).click();
  await page.locator("dialog select").selectOption("acme");
  for (const [name, value] of Object.entries({ topic: fixture.shop, reason: "lost", ...fields })) {
    await page.locator(`dialog input[name=${name}]`).fill(value);
  }
  return page.locator("dialog");
}

for (const token of tokens) {
  test(`${token}: a trial makes a dead letter of what the filter does`, async () => {
    const page = await visit(token, `/flows?topic=${fixture.refunds}`);
    assert.match(await tryMessage(page, { Value: '{"id":"A"}', Headers: "" }), /INVALID: tenant\.missing/);
    assert.match(await tryMessage(page, { Headers: "tenant: acme" }), /INVALID: tenant\.missing/);
    assert.deepEqual(await photograph(page, `trial-refused-${token}`), []);

    await page.goto(`/flows?topic=${fixture.stock}`);
    assert.match(await tryMessage(page, { Value: '{"id":"A"}' }), /INVALID: tenant\.missing/);
    assert.match(await tryMessage(page, { Value: '{"id":"A","shop":"acme"}' }), /Its key is A.*acme:stock/s);

    await page.goto("/flows?scope=acme:orders");
    assert.match(await tryMessage(page, { Value: '{"id":"A"}' }), /Its key is A/, "the form has the flow's record key");
    assert.match(await tryMessage(page, { "Record key": "" }), /INVALID: scope\.malformed/);
  });

  test(`${token}: a trial has the window and the link of the record's own tenant`, async () => {
    const page = await visit(token, `/flows?topic=${fixture.refunds}`);
    assert.match(await tryMessage(page, { Value: '{"id":"RE/2027/42"}', Headers: "tenant-id: acme" }), /acme:refunds.*Window\s+3d/s);
    assert.deepEqual([...(await violations(page)), ...(await photograph(page, `trial-${token}`))], []);

    await page.goto("/flows?scope=acme:refunds");
    const other = await tryMessage(page, { Value: '{"id":"B"}', Headers: "tenant-id: beta" });
    if (token === "acme") return assert.match(other, /no access to this record's tenant/);
    assert.match(other, /belongs to beta:refunds.*Window\s+12d/s);
    assert.match(String(await page.getByRole("link", { name: "B", exact: true }).getAttribute("href")), /scope=beta%3Arefunds/);
  });

  test(`${token}: a mistyped flow is named as unknown, beside the tenant's flows`, async () => {
    const page = await visit(token, "/flows?scope=acme:odrers");
    const text = await textOf(page);
    assert.match(text, /No message has had this flow/);
    assert.doesNotMatch(text, /Effective rules/);
    assert.equal(await page.getByRole("link", { name: "acme:orders" }).count(), 1);
    assert.deepEqual([...(await violations(page)), ...(await photograph(page, `unknown-flow-${token}`))], []);

    await page.getByRole("link", { name: "rules that it would get" }).click();
    assert.match(await textOf(page), /No message has had this flow.*Effective rules/s);
  });

  test(`${token}: a click after typing in a filter counts, with the typed value`, async () => {
    const page = await visit(token, "/");
    await page.getByLabel("Flow", { exact: true }).fill("loops");
    await page.getByRole("navigation", { name: "Range" }).getByRole("link").last().click({ delay: 100 });
    assert.deepEqual(queryOf(page), { flow: "loops", range: "30d" });

    await page.goto("/review?queue=invalid");
    await settled(page);
    await page.getByLabel("Flow", { exact: true }).fill("broken");
    await page.getByRole("button", { name: "Dismiss all that match" }).click({ delay: 100 });
    assert.match(await page.locator("dialog .selection").innerText(), /broken/);
  });

  test(`${token}: tenant:flow in the flow field selects that flow`, async () => {
    const page = await visit(token, "/");
    await page.getByLabel("Flow", { exact: true }).fill("acme:loops");
    await page.keyboard.press("Enter");
    assert.match(await textOf(page), /Processed\s+141\s/);
    assert.equal(queryOf(page).flow, "loops");
  });

  test(`${token}: Retry loops begins with the largest, and names its producer`, async () => {
    const page = await visit(token, "/");
    const loops = page.getByRole("region", { name: "Retry loops" });
    assert.match(await loops.locator("tbody tr").first().innerText(), /loop-0.*billing.*\s30\s/s);
    await loops.scrollIntoViewIfNeeded();
    assert.deepEqual(await photograph(page, `loops-${token}`), []);
    await loops.getByRole("button", { name: "Load more" }).click();
    await loops.getByText("6 rows").waitFor();
  });

  test(`${token}: an ID that looks like a record address is found without a complaint`, async () => {
    const page = await visit(token, "/search?q=RE/2027/42");
    assert.match(await textOf(page), /Results.*RE\/2027\/42/s);
    assert.doesNotMatch(await textOf(page), /As a record address/);
    assert.deepEqual(await photograph(page, `search-slashes-${token}`), []);
    await page.goto(`/search?q=${fixture.shop}/0/999`);
    assert.match(await textOf(page), /Nothing found.*As a record address/s);
    await page.goto(`/search?q=${fixture.shop}/0/0`);
    assert.doesNotMatch(await textOf(page), /Nothing found/);
  });
}

test("each listed topic opens for each token, without an invented flow", async () => {
  for (const token of [...tokens, "two"]) {
    const page = await visit(token, "/flows");
    for (const topic of [fixture.shop, fixture.refunds]) {
      await page.getByRole("link", { name: topic, exact: true }).click();
      const text = await textOf(page);
      assert.match(text, /Effective rules/, `${token} ${topic}`);
      assert.doesNotMatch(text, /:any|any:/, `${token} ${topic}`);
      await page.goBack();
    }
  }
});

test("a flow without its tenant leads to the tenants that have it", async () => {
  const page = await visit("operator", "/flows?scope=orders");
  assert.doesNotMatch(await textOf(page), /query\.scope|default_tenant/);
  assert.equal(await page.getByRole("link", { name: "acme:orders" }).count(), 1);
});

test("the arrow keys keep the focus in the list of tenants", async () => {
  const page = await visit("operator", "/");
  const tenants = page.getByRole("combobox", { name: "Tenant" });
  await tenants.locator("option", { hasText: "beta" }).waitFor({ state: "attached" });
  await tenants.focus();
  for (const tenant of ["acme", "beta"]) {
    await page.keyboard.press("ArrowDown");
    await page.waitForURL((url) => url.searchParams.get("tenant") === tenant);
    await page.locator("select:focus").waitFor();
  }
});

test("By partner keeps the period", async () => {
  const page = await visit("operator", "/flows");
  await page.route("**/v1/names", async (route) => route.fulfill({ json: { ...(await (await route.fetch()).json()), senders: true } }));
  await page.goto("/?range=30d");
  await page.getByRole("link", { name: "By partner" }).click();
  assert.match(await textOf(page), /Held messages of the last 30 days/);
  await page.unrouteAll({ behavior: "wait" });
});

test("a replay's dialog counts first, ends with the result, and knows the same replay later", async () => {
  const page = await visit("operator", "/actions");
  const dialog = await fillReplay(page, { flow: "loops" });
  await dialog.getByText("6 records would be sent").waitFor();
  assert.match(await textOf(page), /Replay for-gamma .* has already sent/, "that one had all tenants");
  assert.deepEqual([...(await violations(page)), ...(await photograph(page, "replay-preview"))], []);
  await dialog.getByRole("button", { name: "Start replay" }).click();
  await dialog.getByText("6 records were sent").waitFor();
  assert.doesNotMatch(await textOf(page), /Waiting/);
  assert.deepEqual(await photograph(page, "replay-result"), []);

  await page.clock.setSystemTime(Date.now() + 120_000);
  await page.goto("/actions");
  await fillReplay(page, { flow: "loops" });
  await dialog.getByRole("button", { name: "Start replay" }).click();
  assert.match(await dialog.getByRole("alert").innerText(), /was done before, so nothing is sent/);
  assert.deepEqual(await photograph(page, "replay-repeated"), []);

  await dialog.locator("[name=reason]").fill("another incident");
  await dialog.getByText("would be sent").waitFor();
  assert.match(await textOf(page), /has already sent/);

  const theirs = { id: "colleague", topic: fixture.shop, last: "1h", tenant: "acme", flow: "loops", reason: "the same incident" };
  assert.ok((await page.request.post("/v1/replays", { data: theirs })).ok());
  await page.locator("main tr", { hasText: "colleague" }).getByText("done", { exact: true }).first().waitFor();
  await dialog.getByRole("button", { name: "Start replay" }).click();
  await dialog.getByText("Nothing was sent yet").waitFor();
  assert.match(await textOf(page), /Replay colleague .* has already sent/);

  const { items } = await (await page.request.get("/v1/replays")).json();
  assert.equal(items.length, 3, "for-gamma, the first of this test, and the colleague's");
});

test("a replay's dialog explains a mistyped flow and a used ID without flags or JSON", async () => {
  const page = await visit("operator", "/actions");
  const dialog = await fillReplay(page, { flow: "odrers" });
  await dialog.getByText("no record in the range matches").waitFor();
  assert.doesNotMatch(await textOf(page), /--|Waiting/);

  await dialog.locator("[name=id]").fill("for-gamma");
  await dialog.getByText("other arguments").waitFor();
  assert.doesNotMatch(await textOf(page), /--|[{}]/);
  assert.deepEqual(await photograph(page, "replay-conflict"), []);
});

test("a failed replay is in its tenant's audit log, without the names of others", async () => {
  const operator = await visit("operator", "/actions");
  const data = { id: "for-gamma", topic: fixture.shop, offsets: ["0:0-1"], tenant: "acme", reason: "a used ID" };
  assert.equal((await operator.request.post("/v1/replays", { data })).status(), 409);
  await operator.goto("/actions?tenant=acme");
  assert.match(await textOf(operator), /a used ID.*other arguments.*failed/is);

  const own = await textOf(await visit("acme", "/actions"));
  assert.match(own, /a used ID\s+failed/i);
  assert.doesNotMatch(own, /gamma|New replay/);
});
