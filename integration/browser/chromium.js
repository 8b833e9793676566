import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { chromium } from "playwright-core";

/** What the Go test has set up. @type {Record<string, string>} */
export const fixture = JSON.parse(process.env.FIXTURE ?? "");

/** Options of a page that calls a server without a tokens file. */
export const withSecret = { baseURL: fixture.server, extraHTTPHeaders: { Authorization: `Bearer ${process.env.SECRET}` } };

/** Ends a wait that hangs. It is no limit on speed: a loaded machine can take half a minute for a page. */
export const HUNG_MS = 180_000;

/** Starts DEDUP_TEST_CHROMIUM, or a browser on PATH: the headless shell takes the least CPU. It can reach only loopback. */
export async function launch() {
  const folders = process.env.PATH?.split(delimiter) ?? [];
  const candidates = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"].flatMap((name) => folders.map((folder) => join(folder, name)));
  const executablePath = process.env.DEDUP_TEST_CHROMIUM ?? candidates.find(existsSync);
  if (!executablePath) throw new Error("Chromium is not on PATH: run make services, or set DEDUP_TEST_CHROMIUM");
  const offline = ["--disable-background-networking", "--disable-component-update", "--disable-sync", "--disable-quic", "--no-proxy-server"];
  const browser = await chromium.launch({
    executablePath,
    args: [...offline, "--no-first-run", "--disable-gpu", "--host-resolver-rules=MAP localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
  });
  browser.on("context", (context) => context.on("requestfailed", reportFailure));
  return browser;
}

/** A lost script shows only as a wait that hangs, so its cause is printed. @param {import("playwright-core").Request} request */
function reportFailure(request) {
  const cause = request.failure()?.errorText;
  const leftThePage = cause === "net::ERR_ABORTED";
  if (!leftThePage) console.error(`${request.url()}: ${cause}`);
}

/** Waits until every part of the page has loaded. @param {import("playwright-core").Page} page */
export const settled = (page) => page.locator("body:has(main):not(:has([aria-busy]))").waitFor();
