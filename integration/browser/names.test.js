// TestAClerkSeesChannelsAndNames in ../actions_names_tools_test.go runs this file.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { violations } from "./axe.js";
import { fixture, HUNG_MS, launch, settled } from "./chromium.js";

const browser = await launch();
after(() => browser.close());
const page = await browser.newPage({ baseURL: fixture.server, viewport: { width: 1360, height: 900 }, extraHTTPHeaders: { Authorization: "Bearer maria" } });
page.setDefaultTimeout(HUNG_MS);

/** @param {string} name of its screenshot @param {string} path @param {RegExp} wanted */
async function shows(name, path, wanted) {
  await page.goto(path);
  await settled(page);
  if (process.env.DEDUP_TEST_SCREENSHOTS) await page.screenshot({ path: `${process.env.DEDUP_TEST_SCREENSHOTS}/names-${name}.png` });
  const text = (await page.locator("main").textContent()) ?? "";
  assert.match(text, wanted);
  assert.doesNotMatch(text, /_documents/);
}

test("the queue and its items show each copy's channel and name", async () => {
  await shows("queue", "/review", /INV-7.*77@partner.*acme:rest/);
  await shows("item", `/review?place=${fixture.forged}`, /Flowacme:restCame as77@partner/);
  await shows("dead", "/review?queue=invalid", /=<b>.*U\+202E.*cut\.edi/);
  await shows("letter", `/review?place=${fixture.cut}`, /Dead letter.*cut\.edi from /);
  await shows("overview", "/", /acme:rest/);
  assert.equal(await page.getByRole("columnheader", { name: "Window" }).count(), 0);
});

test("a file's name leads to its invoice", async () => {
  await shows("search", "/search?q=März 1.edi", /Deliveredin\/März 1\.ediacme:edi/);
  await shows("message", (await page.locator('main a[href*="/m?"]').getAttribute("href")) ?? "", /März 1\.edi.*again\.edi.*77@partner.*rest/);
  assert.match(await page.locator("h1").innerText(), /^INV-7 from /);
  assert.deepEqual(await violations(page), []);
});
