// TestTheFlowsPageShowsDocumentsThatAreKeptApart in ../api_apart_tools_test.go starts the server and runs this file.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fixture, HUNG_MS, launch, settled } from "./chromium.js";
import { photograph } from "./screenshots.js";

test("each user sees the warnings of their tenants", async (t) => {
  const browser = await launch();
  t.after(() => browser.close());
  /** @param {string} token @param {string} path */
  async function warnings(token, path) {
    const page = await browser.newPage({ baseURL: fixture.server, extraHTTPHeaders: { Authorization: `Bearer ${token}` } });
    page.setDefaultTimeout(HUNG_MS);
    await page.goto(path);
    await settled(page);
    if (token === "operator" && path === "/flows") assert.deepEqual(await photograph(page, "flows-apart"), []);
    return (await page.locator("main .notice").allInnerTexts()).join("\n");
  }
  assert.match(await warnings("operator", "/flows"), /acme:edi, beta:edi.*aliases: \[document].*separate_flows/s);
  assert.match(await warnings("operator", "/flows?scope=acme:edi"), /acme:edi: /);
  const own = await warnings("beta", "/flows");
  assert.match(own, /beta:edi/);
  assert.doesNotMatch(own, /acme/);
});
