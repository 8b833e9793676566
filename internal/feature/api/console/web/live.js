import { fill, h } from "./dom.js";
import { refresh } from "./navigation.js";
import { button, failure, loading, notice, time } from "./ui.js";

/** A refresh that is this late makes the data stale. */
const LATE_MS = 8000;
const FOCUSABLE = "a, button, input, [tabindex]";

/**
 * A part of a page that refreshes itself while it is shown. After a failure it keeps its last
 * data, greyed out, and says how old that is.
 * @template Data
 * @param {number} seconds between refreshes @param {() => Promise<Data>} load @param {(data: Data) => Child | Promise<Child>} draw
 */
export function live(seconds, load, draw) {
  const [note, content] = [h("div", "slot"), h("div", "slot fresh", loading())];
  let shown = "";
  const slot = h("div", "slot", note, content);

  /** @param {Data} data */
  async function show(data) {
    const state = JSON.stringify(data, (name, value) => (name === "next" || name === "until" ? Boolean(value) : value)); // both contain the time
    content.className = "slot fresh";
    if (state !== shown && content.querySelector("[data-held]")) {
      return note.querySelector(".info") || fill(note, notice("info", "There is newer data. ", button("Refresh", refresh, "small")));
    }
    fill(note);
    if (state !== shown) replace(content, await draw(data));
    shown = state;
  }

  poll(slot, seconds, () => load().then(show), (why, since) => {
    if (!since) return fill(content, failure(why));
    content.className = "slot stale";
    fill(note, notice("warn", h("strong", {}, "Out of date. "), "Last updated ", time(since.toISOString()), `. ${why}`));
  });
  return slot;
}

/**
 * Repeats `update` while the element is on the page and the tab is visible.
 * @param {Element} element @param {number} seconds @param {() => Promise<unknown>} update
 * @param {(why: string, since: Date | undefined) => void} stale told of a failed or late update, and of the last good one
 * @param {boolean} [hidden] go on in a hidden tab
 */
export async function poll(element, seconds, update, stale, hidden) {
  /** @type {Date | undefined} */
  let since;
  do {
    const due = since ? Math.max(1000, since.getTime() + seconds * 1000 + LATE_MS - Date.now()) : 0;
    const late = since && setTimeout(stale, due, "The server has not answered yet.", since);
    try {
      await update();
      since = new Date();
    } catch (error) {
      stale(error instanceof Error ? error.message : String(error), since);
    }
    clearTimeout(late);
    await pause(seconds);
    if (!hidden) await new Promise(requestAnimationFrame); // a hidden tab gets no frames
  } while (element.isConnected);
}

/** Lets parts that refresh together make one request. @template Data @param {() => Promise<Data>} load */
export function shared(load) {
  /** @type {Promise<Data> | undefined} */
  let pending;
  return () => (pending ??= load().finally(() => (pending = undefined)));
}

/** Ends early after a navigation or an action. @param {number} seconds */
async function pause(seconds) {
  const over = new AbortController();
  await new Promise((resolve) => {
    setTimeout(resolve, seconds * 1000);
    addEventListener("popstate", resolve, { signal: over.signal });
  });
  over.abort();
}

/** Replaces children and keeps the keyboard's place. @param {Element} element @param {Child} children */
function replace(element, children) {
  const focusable = () => [...element.querySelectorAll(FOCUSABLE)];
  const at = focusable().findIndex((one) => one === document.activeElement);
  fill(element, children);
  const next = at < 0 ? null : (element.querySelector("tr.current a") ?? focusable()[at]);
  if (next instanceof HTMLElement) next.focus({ preventScroll: true });
}
