// TestConsole in ../actions_console_tools_test.go starts the server and runs this file. The tests run in order.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { after, afterEach, test } from "node:test";
import { violations } from "./axe.js";
import { fixture, HUNG_MS, launch, settled } from "./chromium.js";

const browser = await launch();
const context = await browser.newContext({ baseURL: fixture.server });
context.setDefaultTimeout(HUNG_MS);
const page = await context.newPage();
after(() => browser.close());

/** @type {string[]} */
const errors = [];
page.on("pageerror", (error) => errors.push(error.message));
page.on("console", (message) => /Content Security Policy|Trusted/.test(message.text()) && errors.push(message.text()));
afterEach(() => assert.deepEqual(errors.splice(0), []));

/** The text of the open dialog, or else of the page, once it has loaded. */
async function text() {
  await settled(page);
  return page.locator("main, dialog[open]").last().innerText();
}

/** @param {string} path */
async function open(path) {
  await page.goto(path);
  return text();
}

/** @param {string} name @param {"button" | "link"} role */
async function click(name, role = "button") {
  await page.getByRole(role, { name: name === "Review" ? /^Review( \d+)?$/ : name, exact: true }).last().click();
  return text();
}

/** @param {string} name of the button */
async function download(name) {
  const [file] = await Promise.all([page.waitForEvent("download"), click(name)]);
  return readFile(await file.path());
}

/** Confirms the open dialog. @param {string} verb @param {string} reason */
async function submit(verb, reason = "INC-88") {
  await page.locator("dialog [name=reason]").fill(reason);
  return click(verb);
}

/** @param {string} token */
async function signIn(token) {
  await page.getByLabel("Token").fill(token);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Sign out" }).waitFor();
}

async function signOut() {
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByLabel("Token").waitFor();
}

async function backToOperator() {
  await page.setExtraHTTPHeaders({});
  await page.context().clearCookies();
  await open("/");
  await signIn("operator");
}

/** @param {string} content @param {number} times */
async function drop(content, times = 1) {
  await page.evaluate(({ content, times }) => {
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File([content.repeat(times)], "order.edi"));
    document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true }));
  }, { content, times });
  return text();
}

/** @param {string} place */
async function showPayload(place) {
  await open(`/review?place=${place}`);
  return click("Show payload");
}

test("a token signs in and stays hidden from scripts", async () => {
  await open("/");
  await page.getByLabel("Token").fill("wrong");
  await page.keyboard.press("Enter");
  await page.getByRole("alert").waitFor();
  await signIn("operator");
  assert.deepEqual(await page.evaluate(() => [document.cookie, localStorage.length, sessionStorage.length]), ["", 0, 0]);
});

test("the overview counts verdicts and finds the retry loop", async () => {
  assert.match(await text(), /acme:edifact\s+23\s+1\s+20\s+1\s+1\s/);
  assert.deepEqual(await page.locator(".tile > strong").allInnerTexts(), ["327", "302", "20", "4", "1"]);
  assert.match(await page.getByLabel("Retry loops").innerText(), /77001.*\s21\s/s);
  assert.match(await click("30 days", "link"), /Processed\s+327\s/);
});

test("search finds a number and says what it covered", async () => {
  await page.keyboard.type("/77001\n");
  assert.match(await text(), /acme:edifact/);
  assert.match(await open("/search?q=RE-404"), /Searched for .*RE-404.* from \d{4}.*Nothing found/s);
  assert.match(await open(`/search?q=${fixture.drift}`), /Record .* DRIFT/);
});

test("search names the months it left out", async () => {
  await page.route("**/v1/registrations?*", async (route) => {
    const json = await (await route.fetch()).json();
    Object.assign(json.searched, { notCovered: ["2020-01"], skippedMonths: [{ month: "2019-03", reason: "excluded" }] });
    await route.fulfill({ json });
  }, { times: 1 });
  assert.match(await open("/search?q=77001"), /did not finish 2020-01.*not searched: 2019-03/s);
  const [response] = await Promise.all([page.waitForResponse(/registrations.*archive=true/), click("Include the archive", "link")]);
  assert.equal(response.status(), 200);
});

test("search says what became of each copy, and when it was received", async () => {
  await open(`/search?q=${fixture.key}`);
  assert.match(await page.getByLabel("Results").innerText(), /2026-01-02 03:04:05\s+processed \d{4}/);
  // Their order depends on which copies shared a batch.
  const copies = await page.getByLabel("Resends and dead letters").innerText();
  assert.equal(copies.match(/SEEN\s+Held as a duplicate/g)?.length, 20);
  assert.equal(copies.match(/DRIFT\s+Waiting for review/g)?.length, 1);
  assert.match(String(await download("CSV")), /"Key","Scope","Tenant","Partner".*77001","acme:edifact","acme","4098765000014:14"/s);
  assert.match(await drop(fixture.cut), /Same bytes as your file.*INVALID\s+Dead letter/s);
});

test("the partners page leads from the worst partner to its loop", async () => {
  assert.match(await open("/partners"), /4098765000014:14\s+acme\s+20\s+1\s+1\s+1\s.*Unnamed on rest/s);
  await click("4098765000014:14", "link");
  await page.getByLabel("Loops").getByRole("link", { name: "77001" }).click();
  assert.match(await text(), /Accepted as the first copy/);
  const [evidence] = await Promise.all([context.waitForEvent("page"), click("Evidence", "link")]);
  await evidence.getByText("4098765000014").first().waitFor();
  await evidence.close();
});

test("fields suggest names, and an unknown address gets a page", async () => {
  await open("/partners");
  await page.getByLabel("Flow", { exact: true }).focus();
  await page.locator("#known-topic option").waitFor({ state: "attached" });
  assert.deepEqual(await page.locator("datalist:not(#known-scope) option").evaluateAll((all) => all.map((o) => o.getAttribute("value"))), ["bulk", "edifact", "rest", fixture.raw]);
  await page.getByRole("combobox", { name: "Tenant" }).selectOption("acme");
  assert.equal((await page.goto("/no/such/page"))?.status(), 404);
  assert.match(await click("Open the overview", "link"), /Outcomes/);
});

test("axe-core finds nothing serious, in light or dark", async () => {
  const paths = ["/", "/search?q=77001", `/m?scope=acme:edifact&key=${fixture.key}`, `/review?place=${fixture.drift}`, "/partners", "/partners?partner=4098765000014:14", "/actions", "/flows?scope=acme:edifact", "/health", "/nowhere", "/review"];
  /** @type {string[]} */
  const found = [];
  for (const path of paths) {
    await open(path);
    if (path.includes("place=")) await click("Show payload");
    found.push(...(await violations(page)));
  }
  await click("Dismiss all that match…");
  assert.deepEqual([...found, ...(await violations(page))], []);
  await click("Close");
});

test("a second tenant sees nothing", async (t) => {
  t.after(backToOperator);
  await signOut();
  await signIn("beta");
  for (const name of ["Overview", "Review", "Actions", "Flows", "Health"]) {
    assert.doesNotMatch(await click(name, "link"), /acme|77001|raw-ingest/);
    assert.equal(await page.getByRole("alert").count(), 0);
  }
  assert.equal(await page.getByRole("link", { name: "Partners", exact: true }).count(), 0, "only acme has a sender");
  assert.equal(await page.locator("aside .count").isHidden(), true);
  assert.match(await drop(fixture.corrected), /Nothing found/);
  assert.doesNotMatch(await open("/partners"), /acme|77001|raw-ingest/);
  assert.equal(await page.getByRole("alert").count(), 0);
  assert.match(await open(`/review?place=${fixture.drift}`), /can see no record/);
  assert.match(await open("/m?scope=acme:edifact&key=77001"), /no access/);
});

test("a trusted proxy signs in a user with that user's roles", async (t) => {
  t.after(backToOperator);
  await signOut();
  await page.setExtraHTTPHeaders({ "X-Forwarded-User": "auditor" });
  assert.match(await open(`/review?place=${fixture.drift}`), /requires the role payload/);
  assert.deepEqual(await page.getByRole("button").allInnerTexts(), ["Review queue\nu"]);
});

test("a form of another origin cannot use the session", async (t) => {
  const html = `<form method="post" action="${fixture.server}/v1/doctor"><button>Send</button></form>`;
  const other = createServer((_, response) => response.setHeader("Content-Type", "text/html").end(html)).listen(0, "127.0.0.1");
  t.after(() => other.close());
  await once(other, "listening");
  await page.goto(`http://127.0.0.1:${Object(other.address()).port}`);
  const [response] = await Promise.all([page.waitForResponse(/doctor/), page.click("button"), page.waitForURL(/doctor/)]);
  assert.equal(response.status(), 401);
});

test("drop a file, open the diff, release", async () => {
  const second = await page.context().newPage();
  await second.goto(`/review?place=${fixture.drift}`);
  await second.getByRole("button", { name: "Release" }).click();
  assert.equal(await second.evaluate(() => document.activeElement?.getAttribute("name")), "reason");
  await open("/");
  assert.match(await drop(fixture.corrected), /Same key as your file, different bytes/);
  await page.getByLabel("Results").getByRole("link", { name: "77001" }).click();
  await click("Compare", "link");
  assert.deepEqual(await page.locator("del, ins").allInnerTexts(), ["5", "6"]);
  assert.doesNotMatch(await click("Release"), /For administrators/);
  assert.doesNotMatch((await page.locator("dialog").textContent()) ?? "", /dedup |--reason/);
  assert.match(await click("Dry run"), /1 item passed. Nothing was changed/);
  assert.match(await submit("Release"), new RegExp(`Done.*${fixture.clean}/0/\\d`, "s"));
  await click("Close");
  await page.locator("h1 .released").waitFor();
  await second.fill("dialog [name=reason]", "in another tab");
  await second.locator("dialog").getByRole("button", { name: "Release" }).click();
  await second.getByText(/Changed since you looked, so nothing was done/).waitFor();
  await second.close();
  await click("Release again");
  await page.getByLabel("even if this content has been delivered").check();
  assert.match(await click("Dry run"), /1 item passed/);
  await click("Close");
});

test("markup in keys and payloads stays text", async () => {
  assert.ok((await showPayload(fixture.markupDrift)).includes(fixture.markup));
  assert.equal(await page.locator("main :is(img, b)").count(), 0);
  assert.match(await open(`/search?q=${encodeURIComponent(fixture.markup)}`), /onerror.*acme:rest/s);
  assert.equal(await page.locator("main :is(img, b)").count(), 0);
});

test("bad input gets a clear message", async () => {
  assert.match(await drop("a", 30 << 20), /order.edi could not be uploaded.*http.max_body/);
  assert.match(await showPayload(fixture.binaryDrift), /The copy is binary/);
  assert.match(await showPayload(fixture.largeDrift), /too large to show \(30.0 MiB/);
  assert.match(await open(`/review?place=${fixture.raw}/0/999`), /no record/);
  assert.match(await open("/search?q=1&from=2020-02-01&to=2020-01-01"), /first day is after the last/);
});

test("a bulk dismissal is audited, and its reason stays text in the page and the CSV", async () => {
  await click("Review", "link");
  await page.getByLabel("Select all").check();
  await click("Dismiss");
  assert.match(await submit("Dismiss", `=1+1 ${fixture.markup}`), /Done: 3 items/);
  await click("Close");
  await page.getByText("No documents to decide").waitFor();
  assert.ok((await click("Actions", "link")).includes(fixture.markup));
  assert.match(String(await download("CSV")), /"maria","dismiss".*"'=1\+1 <img/);
});

test("a replay rejects bad ranges and shows its progress", async () => {
  /** @param {string} offsets */
  async function replay(offsets) {
    await open("/actions");
    await click("New replay");
    for (const [name, value] of Object.entries({ topic: fixture.raw, id: "first", offsets })) await page.fill(`dialog [name=${name}]`, value);
    await submit("Start replay");
    return (await page.getByRole("alert").allInnerTexts()).join();
  }
  assert.match(await replay("0:2-0"), /reversed/);
  assert.equal(await replay("0:0-2"), "");
  assert.match(await replay("0:0-3"), /other arguments/);
  await click("Close");
  await page.getByLabel("Replays").locator("tr:has(.done)", { hasText: "100.0% of 3 offsets" }).waitFor();
});

test("a running replay can be cancelled and resumed", async () => {
  await open("/actions");
  await click("New replay");
  const form = { topic: fixture.raw, id: "slow", offsets: fixture.bulk, toTopic: fixture.scratch, rate: "1" };
  for (const [name, value] of Object.entries(form)) await page.fill(`dialog [name=${name}]`, value);
  await submit("Start replay");
  await click("Close");
  const row = page.getByLabel("Replays").locator("tr", { hasText: "slow" });
  await row.locator("progress:not([value='0'])").waitFor();
  await row.getByRole("button", { name: "Cancel" }).click();
  assert.match(await submit("Cancel replay"), /The replay is cancelled/);
  await click("Close");
  await row.locator(".cancelled").waitFor();
  await row.getByRole("button", { name: "Resume" }).click();
  await page.fill("dialog [name=rate]", "10000");
  await submit("Resume replay");
  await click("Close");
  await row.locator(".done").waitFor();
  assert.match(await row.innerText(), /100.0% of 300 offsets\s+300\s/);
});

test("a payload downloads byte for byte", async () => {
  await showPayload(fixture.binaryDrift);
  assert.deepEqual([...(await download("Download"))], [0x1f, 0x8b, 8, 0]);
});

test("a long list loads more rows, and its CSV has all of them", async () => {
  await open("/search?q=bulk-*&thorough=true");
  const keys = (/** @type {string} */ text) => [...text.matchAll(/bulk-(\d+)/g)].map((match) => Number(match[1]));
  const all = [...Array(300).keys()];
  const { length } = keys(await text());
  assert.deepEqual(keys(await click("Load more")), all.slice(0, 2 * length));
  assert.deepEqual(keys(String(await download("CSV"))), all.flatMap((n) => [n, n]), "in the key and the ID");
});

test("the flows page shows windows and lag", async () => {
  assert.match(await open("/flows"), /acme:bulk\s+300\s.*\s36h\s/);
  assert.match(await page.getByLabel("Lag").innerText(), new RegExp(`${fixture.raw}\\s+0\\s+none`));
});

test("redrive by reason code, and reopen", async () => {
  await open("/review?queue=invalid");
  await page.getByLabel("By reason").getByRole("link", { name: "edifact.no_unz" }).click();
  await click("Redrive all with this code");
  assert.match(await submit("Redrive"), /INVALID/);
  await open(`/m?scope=acme:rest&key=${encodeURIComponent(fixture.markup)}`);
  await click("Reopen");
  assert.match(await submit("Reopen"), /Done/);
  await click("Close");
  await page.locator(".standing", { hasText: "It was reopened" }).waitFor();
});

test("a flow tries a file, and health runs the doctor", async () => {
  assert.match(await open("/flows?scope=acme:edifact"), /window/);
  assert.match(await drop(fixture.corrected), /Its key is edifact:.*77001/);
  assert.match(await click("Health", "link"), /PostgreSQL\s+Connected/);
  assert.match(await click("Run checks"), /ok\s+kafka/);
});
