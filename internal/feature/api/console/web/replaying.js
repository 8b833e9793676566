import { ApiError, request } from "./api.js";
import { fill, formValues, h } from "./dom.js";
import { counted, number, percent } from "./format.js";
import { live } from "./live.js";
import { failure, loading, notice } from "./ui.js";

// What the dialogs of a replay say before it starts, while it runs, and at its end.

/** A dry run stores no reason, but needs one. */
export const DRY_REASON = "dry run";

/** A dry run reads the whole range, so it waits until the typing has paused. */
const PAUSE_MS = 500;

/** @param {Api["Replay"]} r */
export const sentBy = (r) => r.counts.new + (r.counts.released ?? 0);

/** @param {Api["Replay"]} r */
export const stateOf = (r) => (r.shortfall ? "incomplete" : r.state);

/** @param {Api["Replay"]} r */
export const warnings = (r) => [r.error, r.shortfall, ...(r.notes ?? [])].filter(Boolean);

/** @param {Api["Replay"]} r */
export const progress = (r) => [
  h("progress", { max: r.total || 1, value: r.done, ariaLabel: `Progress of ${r.id}` }),
  h("small", {}, `${percent(r.done, r.total)} of ${number(r.total)} offsets`),
];

/** The server's notes are clauses, as a command prints them. @param {string} [text] */
const caution = (text) => text && notice("warn", h("span", "sentence", text));

/** A warning that keeps its dialog open. @param {...Child} text */
const objection = (...text) => Object.assign(notice("warn", text), { role: "alert" });

/** What a dry run has found. @param {Api["Replay"]} r */
export function expected(r) {
  if (r.repeated) {
    const done = objection(`Replay ${r.id} was done before, so nothing is sent. To send its records again, give it another ID.`);
    return [done, warnings(r).map(caution)];
  }
  const before = r.sentBefore ? ` Replay ${r.id} has sent ${number(r.sentBefore)} already.` : "";
  return [notice("info", `${counted(sentBy(r) - (r.sentBefore ?? 0), "record")} would be sent.${before}`), caution(r.overlap), warnings(r).map(caution)];
}

/** A replay can run although its dry run takes too long. @param {unknown} error */
const isTooWide = (error) => error instanceof ApiError && error.code === "query.too_wide";

/** Why a dry run has no count. @param {unknown} error */
export const uncounted = (error) => (isTooWide(error) ? notice("warn", "The range is too large to be counted first. You can still replay it.") : failure(error));

/** Where a started replay stands. @param {Api["Replay"]} r */
export function standing(r) {
  const sent = `${counted(sentBy(r), "record")} ${sentBy(r) === 1 ? "was" : "were"} sent`;
  const words = `Replay ${r.id} is ${stateOf(r)}: ${sent}`;
  if (r.state === "running") return [notice("info", `${words} so far. It goes on if you close this.`, h("div", {}, progress(r))), warnings(r).map(caution)];
  return [notice(r.state === "failed" ? "FAIL" : stateOf(r) === "done" ? "ok" : "warn", `${words}.`), warnings(r).map(caution)];
}

/** Shows a started replay until it has ended. @param {Api["Replay"]} started */
export function follow(started) {
  /** @type {Api["Replay"] | undefined} */
  let last;
  async function load() {
    if (last?.state === "running") last = await (await request(`/v1/replays/${encodeURIComponent(started.id)}`)).json();
    return (last ??= started);
  }
  return live(1, load, standing);
}

/**
 * Fills a new replay's form from a dry run of its own request, after each change.
 * @param {(values: Record<string, string>) => {topic?: string, id?: string, last?: string, since?: string, offsets?: string[]}} requestOf
 */
export function replayPreview(requestOf) {
  const element = h("div", { className: "result full forecast", ariaLive: "polite" });
  /** @type {{body: string, answer: Promise<Api["Replay"]>, end: AbortController} | undefined} */
  let current;
  /** The doubts of the last dry run that was shown. */
  let seen = "";
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let pause;

  /** @param {Api["Replay"]} r */
  const doubtsOf = (r) => [r.overlap, r.shortfall].filter(Boolean).join();

  /** @param {Record<string, string>} values */
  function dryRun(values) {
    const asked = requestOf(values);
    const reason = (!asked.id && values.reason) || DRY_REASON; // without an ID, the reason tells two replays apart
    const body = JSON.stringify({ ...asked, rate: undefined, reason, dryRun: true });
    if (current?.body === body) return current;
    current?.end.abort();
    const end = new AbortController();
    const answer = request("/v1/replays", {}, { method: "POST", headers: { "Content-Type": "application/json" }, body, signal: end.signal });
    return (current = { body, answer: answer.then((response) => response.json()), end });
  }

  function stop() {
    clearTimeout(pause);
    current?.end.abort();
    current = undefined;
    element.classList.remove("stale");
    fill(element);
  }

  /** @param {HTMLFormElement} form */
  async function show(form) {
    const values = formValues(form);
    const { topic, last, since, offsets } = requestOf(values);
    if (!topic || !(last ?? since ?? offsets)) return stop();

    const run = dryRun(values);
    fill(element, loading("Counting…"));
    const [content, doubts] = await run.answer.then((r) => [expected(r), doubtsOf(r)], (error) => [uncounted(error), ""]);
    if (run !== current || form.querySelector("fieldset:disabled")) return; // the form has changed, or was sent
    fill(element, content);
    seen = String(doubts);
  }

  /** Call it once the element is in its dialog. */
  function watch() {
    const form = element.closest("form");
    form?.closest("dialog")?.addEventListener("close", stop);
    form?.addEventListener("input", () => {
      clearTimeout(pause);
      element.classList.add("stale");
      pause = setTimeout(() => {
        element.classList.remove("stale");
        fill(form.querySelector(".result:not(.forecast)") ?? element); // it was about the last request
        show(form);
      }, PAUSE_MS);
    });
  }

  /** Returns what the user must read before the replay starts. @param {Record<string, string>} values */
  async function check(values) {
    stop(); // a colleague may have replayed the range since the last dry run
    try {
      const r = await dryRun(values).answer;
      if (r.repeated) return expected(r);
      if (["", seen].includes(doubtsOf(r))) return null;
      seen = doubtsOf(r);
      return [expected(r), objection("Nothing was sent yet. Start the replay again if this is what you want.")];
    } catch (error) {
      return isTooWide(error) ? null : failure(error);
    } finally {
      stop(); // another attempt asks again
    }
  }

  return { element, watch, check };
}
