// TestWhatAClerkConfirmsHappens in ../actions_confirm_tools_test.go runs this file. A colleague decides over the API
// while a clerk looks at a page or a dialog. Maria has all tenants, and Anna has one. The tests run in order.
import assert from "node:assert/strict";
import { after, afterEach, describe, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { violations } from "./axe.js";
import { fixture, HUNG_MS, launch, settled } from "./chromium.js";
import { photograph } from "./screenshots.js";

const browser = await launch();
after(() => browser.close());

/** @type {string[]} */
const errors = [];
afterEach(() => assert.deepEqual(errors.splice(0), []));

for (const [clerk, colleague] of [["maria", "anna"], ["anna", "maria"]]) {
  const page = await browser.newPage({ baseURL: fixture.server, viewport: { width: 1366, height: 900 }, extraHTTPHeaders: { Authorization: `Bearer ${clerk}` } });
  page.setDefaultTimeout(HUNG_MS);
  page.on("pageerror", (error) => errors.push(error.message));
  const dialog = page.locator("dialog");
  const place = (/** @type {string} */ name) => fixture[`${clerk} ${name}`];
  const byColleague = (/** @type {string} */ did) => new RegExp(`${colleague} has ${did}.*was faster`, "s");

  /** Calls the API as the colleague. @param {string} path @param {object} [body] */
  async function call(path, body) {
    const init = body && { method: "POST", body: JSON.stringify({ reason: "was faster", ...body }) };
    const response = await fetch(fixture.server + path, { ...init, headers: { Authorization: `Bearer ${colleague}`, "Content-Type": "application/json" } });
    const text = await response.text();
    assert.ok(response.ok && !text.includes('"problem"'), text);
    return JSON.parse(text);
  }

  /** @param {string} path */
  async function open(path) {
    await page.goto(path);
    await settled(page);
  }

  /** Opens a dialog, and returns its text. @param {string | RegExp} name of its button */
  async function press(name) {
    await page.getByRole("button", { name, exact: true }).last().click();
    await dialog.waitFor();
    await settled(page);
    return dialog.innerText();
  }

  /** Confirms the open dialog, and returns its result. */
  async function confirm() {
    await dialog.locator("[name=reason]").fill("looked at it");
    await dialog.locator(".primary").click();
    await dialog.locator(".result .notice").first().waitFor();
    return dialog.locator(".result").innerText();
  }

  /** Opens the question about a feed, and chooses options. @param {string} feed @param {...string} options */
  async function answer(feed, ...options) {
    await open(`/review?partner=${clerk}-${feed}`);
    assert.match(await press("Answer once…"), /\(acme\)/);
    for (const option of options) await dialog.getByLabel(option).check();
  }

  /** @param {string} feed */
  async function answersOf(feed) {
    /** @type {{items: {sender: string, feed: string}[]}} */
    const { items } = await call("/v1/feeds?show=all");
    return items.filter((a) => a.sender === `${clerk}-${feed}`);
  }

  /** Checks the layout for one of the clerks. @param {string} name */
  async function look(name) {
    if (clerk !== "anna") return;
    assert.deepEqual(await photograph(page, `changed-${name}`), []);
    await page.setViewportSize({ width: 390, height: 844 });
    for (const open of await dialog.all()) assert.ok(await open.evaluate((d) => d.scrollWidth <= d.clientWidth), name);
    await page.setViewportSize({ width: 1366, height: 900 });
  }

  const offersOnlyClose = async () => assert.deepEqual(await dialog.locator(":is(button, input):visible").allInnerTexts(), ["Close"]);

  describe(`as ${clerk}`, () => {
    test("no answer holds the copies of a file that was released meanwhile", async () => {
      await answer("released", "Hold the copies");
      await call("/v1/release", { places: [place("released 2")] });
      assert.match(await confirm(), byColleague("released"));
      assert.deepEqual(await answersOf("released"), []);
      await offersOnlyClose();
      await look("answer");
    });

    test("no answer delivers the copies of a file that was dismissed meanwhile", async () => {
      await answer("dismissed", "Deliver each copy", "Send all 2");
      await call("/v1/dismiss", { places: [place("dismissed 2")] });
      assert.match(await confirm(), byColleague("dismissed"));
      assert.deepEqual(await answersOf("dismissed"), []);
    });

    test("the same answer is refused too, and so is forgetting one that has changed", async () => {
      await answer("same", "Deliver each copy", "Send all 2");
      const given = { place: place("same 2"), answer: "counts", thisContent: true };
      const { feed } = await call("/v1/feeds/answer", given);
      await call("/v1/release", { places: [place("same 2")] });
      await call("/v1/dismiss", { places: [place("same 1")] });
      assert.match(await confirm(), byColleague("answered"));

      await open(`/feeds?feed=${feed}`);
      await press("Forget");
      await call("/v1/feeds/forget", { feed });
      await call("/v1/feeds/answer", given);
      assert.match(await confirm(), byColleague("answered"));
      assert.equal((await answersOf("same")).length, 1);
    });

    test("an answer counts the files that it has dismissed, and one of them is released once", async () => {
      await answer("loop", "Hold the copies");
      assert.match(await confirm(), /Dismissed: 2 files/);
      await open(`/feeds?feed=${(await answersOf("loop"))[0].feed}`);
      assert.equal(await page.locator('[data-label="Files decided"]').innerText(), "2");
      await look("feed");

      await page.getByLabel(`Select ${place("loop 1")}`, { exact: true }).check();
      await call("/v1/release", { places: [place("loop 2")] });
      assert.match(await press("Release the selected…"), byColleague("released"));
      await offersOnlyClose();
    });

    test("the queue follows a release, and the older copy's dialog warns at once", async () => {
      await open(`/review?flow=${clerk}`);
      await page.getByRole("button", { name: "Show changes" }).click();
      await page.locator(".field-change", { hasText: /100 → 120/ }).waitFor();
      await page.getByLabel(`Select ${place("120")}`, { exact: true }).check();
      assert.match(await press("Release"), new RegExp(`order-x+ in acme:${clerk}`));
      await call("/v1/release", { places: [place("150")] });
      assert.match(await confirm(), byColleague("released"));
      await page.keyboard.press("Escape");
      await page.locator(".field-change", { hasText: /150 → 120/ }).waitFor();
      await look("queue");

      const text = await press("Release");
      assert.match(text, /A newer version.*would replace/);
      assert.doesNotMatch(text, /--again/);
      assert.equal(await dialog.locator("[name=again]:invalid").count(), 1);
      assert.deepEqual(await violations(page), []);
      await look("older");
    });

    test("two clerks do not both release a copy again", async () => {
      await open(`/review?place=${place("150")}`);
      await look("record");
      await press("Release again");
      await dialog.getByLabel("Send it even if").check();
      await call("/v1/release", { places: [place("150")], again: true, reason: "was faster again" });
      assert.match(await confirm(), byColleague("released"));
    });

    test("a reopen and a rejection rest on the timeline that was shown", async () => {
      await open(`/review?place=${place("150")}`);
      await page.getByRole("link", { name: "Show the timeline" }).click();
      await page.getByLabel("Timeline").waitFor();
      assert.doesNotMatch(await page.locator("main").innerText(), /failed/);
      await look("timeline");
      assert.match(await press("Reopen"), /order-x+ \(acme\).*held until/s);
      await look("reopen");
      await call("/v1/reject", { place: place("150") });
      assert.match(await confirm(), byColleague("rejected"));

      await open(`/review?place=${place("parcel")}`);
      assert.match(await press("Reject"), new RegExp(`parcel in acme:${clerk}`));
      await look("reject");
      await call("/v1/reject", { place: place("parcel") });
      await call("/v1/release", { places: [place("parcel")] });
      assert.match(await confirm(), byColleague("rejected"));
    });

    test("a bulk dismissal names the rejected deliveries, and a bulk release the changed account", async () => {
      await call("/v1/reject", { place: place("resent") });
      await open(`/review?flow=${clerk}`);
      assert.match(await press("Dismiss all that match…"), /gives up.*rejected deliver.*resent in acme/s);
      assert.match(await dialog.locator(".selection").innerText(), clerk === "anna" ? /^Tenant acme/ : /^All tenants/);
      await look("dismiss-all");

      await open("/review");
      for (const one of [place("account"), fixture.overVAN]) await page.getByLabel(`Select ${one}`, { exact: true }).check();
      await press("Release");
      assert.match(await dialog.locator(".notice.FAIL").innerText(), /has changed in 1 item.*refund in acme/s);
      await look("account");
    });

    test("a dismissal does not close a rejected delivery that has taken its item's place", async () => {
      await open(`/review?place=${place("account")}`);
      await press("Dismiss");
      await call("/v1/release", { places: [place("account")] });
      await call("/v1/reject", { place: place("account") });
      assert.match(await confirm(), byColleague("rejected"));
      assert.equal((await call(`/v1/explain?place=${place("account")}`)).place.sighting.rejection.item, "open");
    });

    test("an answer names the files that came while its dialog was open", async () => {
      await answer("late", "Deliver each copy", "Send all 2");
      await fetch(`${fixture.partner}/file/${clerk}`);
      while ((await call(`/v1/review?partner=${clerk}-late`)).items.length < 3) await setTimeout(100);
      assert.match(await confirm(), /Sent: 2 files.*Left open.*dialog was open: 1 file/s);
    });

    test("after the partner's resend, Send again says so and offers nothing", async () => {
      await open(`/review?place=${place("resent")}`);
      await page.route("**/v1/explain*", (route) => route.fulfill({ status: 503 })); // the page must not notice it first
      await fetch(`${fixture.partner}/resend/${clerk}`);
      while (!/delivered again/.test((await call(`/v1/explain?place=${place("resent")}`)).standing.words)) await setTimeout(100);
      assert.match(await press("Send again"), /closed.*went to clean again/);
      await offersOnlyClose();
      await look("send-again");
    });
  });
}
