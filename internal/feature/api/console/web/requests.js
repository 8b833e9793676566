import { describe, post } from "./api.js";
import { h } from "./dom.js";
import { counted, decoded, idOf, messageName, number, tenantName } from "./format.js";
import { badge, code, loading, notice } from "./ui.js";

/** @typedef {{place: string, state?: string, to?: string, verdict?: string, repeated?: boolean, deliveredAt?: string, caution?: string, cautionCode?: string, bankAccount?: string, problem?: Api["Problem"]}} Outcome */
/** @typedef {import("./dialog.js").Attempt} Attempt */
/** @typedef {import("./operations.js").Item} Item */
/** @typedef {import("./operations.js").Operation} Operation */

/** @typedef {{expectState?: string, expectSha256?: string, unchangedSince?: string}} Expected what the page has shown */

const BATCH = 100; // the API's limit
const TRIED_AT_ONCE = 25;

/** An item with its tenant. @param {Item} item */
export function itemName(item) {
  const name = item.partner ? messageName(item) : decoded(item.document) || idOf(item.key) || item.sourceName || item.place;
  const namesScope = item.partner?.startsWith("flow/");
  const tenant = item.scope?.split(":")[0];
  return tenant && !namesScope ? `${name} (${tenantName(tenant)})` : (name ?? "");
}

/** The server's words, without its advice on the command line. @param {Api["Problem"]} problem */
export function problemText(problem) {
  const text = describe(problem).replace(/;[^;]*--again.*|\.$/, "").replace("--again", "a tick in the box");
  return text.replace(/^./, (first) => first.toUpperCase());
}

/**
 * What the server would answer for each item. It fails if the server cannot tell just now.
 * @param {Operation} name @param {Item[]} items @param {Attempt["report"]} report @param {Expected & {asIs?: boolean}} expected
 */
export async function tryAll(name, items, report, expected) {
  /** @type {Outcome[]} */
  const all = [];
  while (all.length < items.length && report(loading(`Checking: ${number(all.length)} of ${number(items.length)}…`))) {
    const places = items.slice(all.length, all.length + TRIED_AT_ONCE).map((item) => item.place);
    /** @type {{items: Outcome[]}} */
    const { items: results } = await post(`/v1/${name}`, { places, ...expected, reason: "dry run", dryRun: true });
    const timedOut = results.findIndex((r) => (r.problem?.status ?? 0) >= 500); // the next request goes on there
    const outage = timedOut === 0 && results[0].problem;
    if (outage) throw new Error(describe(outage));
    all.push(...(timedOut < 0 ? results : results.slice(0, timedOut)));
  }
  return all;
}

/**
 * Acts on records in order, until the dialog is closed.
 * @param {Operation} name @param {string[]} places @param {Attempt} attempt @param {Expected} [expected]
 */
export async function sendAll(name, places, attempt, expected) {
  /** @type {Outcome[]} */
  const all = [];
  for (let i = 0; i < places.length && attempt.report(loading(`${i} of ${places.length} done…`)); i += BATCH) {
    const answer = await post(`/v1/${name}`, { places: places.slice(i, i + BATCH), ...expected, ...attempt.common });
    all.push(...(await follow(name, answer.items, attempt)));
  }
  return all;
}

/** Repeats the request for queued items until Kafka has committed them. @param {Operation} name @param {Outcome[]} items @param {Attempt} attempt */
export async function follow(name, items, { common, report }) {
  for (;;) {
    const places = items.filter((item) => item.state === "queued" && !item.problem).map((item) => item.place);
    const waiting = loading(`${places.length} queued, waiting for the filter. They stay queued if you close this.`);
    if (common.dryRun || places.length === 0 || !report(waiting)) return items;
    const again = await post(`/v1/${name}`, { places, ...common }); // the server waits before it answers
    // Following a request does not repeat it.
    items = items.map((item) => ({ ...(again.items.find(({ place }) => place === item.place) ?? item), repeated: item.repeated }));
  }
}

/** @param {Outcome[]} all @param {Attempt} attempt @param {Item[]} [items] name the documents */
export function summary(all, { common }, items = []) {
  const names = new Map(items.filter((item) => item.partner).map((item) => [item.place, itemName(item)]));
  const failed = all.filter((item) => item.problem);
  const stale = failed.filter((item) => item.problem?.code === "action.stale").length;
  const earlier = all.filter((item) => !item.problem && item.repeated);
  const passed = all.filter((item) => !item.problem && !item.repeated);
  const total = counted(passed.length, "item");
  const rows = [...failed, ...earlier, ...passed].slice(0, BATCH).map(({ place, problem, state, to, verdict }) =>
    h("li", {}, names.has(place) && h("bdi", {}, names.get(place)), code(place), problem ? problemText(problem) : [badge(state), badge(verdict), to && code(`→ ${to}`)]),
  );
  return [
    stale > 0 && notice("FAIL", `Changed since you looked, so nothing was done: ${counted(stale, "item")}.`),
    failed.length > stale && notice("FAIL", `${counted(failed.length - stale, "item")} failed.`),
    earlier.length > 0 && notice("info", `Already requested, and not sent again: ${counted(earlier.length, "item")}.`),
    common.dryRun ? notice("info", `Dry run: ${total} passed. Nothing was changed.`) : passed.length > 0 && notice("ok", `Done: ${total}.`),
    !common.dryRun && all.length === 0 && notice("info", "Nothing was done."),
    h("ul", { className: "outcomes", tabIndex: 0, ariaLabel: "Results" }, rows),
  ];
}
