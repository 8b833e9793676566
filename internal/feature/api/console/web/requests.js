import { describe, post } from "./api.js";
import { h } from "./dom.js";
import { counted, messageName } from "./format.js";
import { badge, code, loading, notice } from "./ui.js";

/** @typedef {{place: string, state?: string, to?: string, verdict?: string, repeated?: boolean, deliveredAt?: string, cautionCode?: string, problem?: Api["Problem"]}} Outcome */
/** @typedef {import("./dialog.js").Attempt} Attempt */
/** @typedef {import("./operations.js").Item} Item */
/** @typedef {import("./operations.js").Operation} Operation */

const BATCH = 100; // the API's limit

/**
 * Acts on records in order, until the dialog is closed.
 * @param {Operation} name @param {string[]} places @param {Attempt} attempt @param {{expectState?: string, expectSha256?: string}} [expected]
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
  const names = new Map(items.filter((item) => item.partner).map((item) => [item.place, messageName(item)]));
  const failed = all.filter((item) => item.problem);
  const stale = failed.filter((item) => item.problem?.code === "action.stale").length;
  const earlier = all.filter((item) => !item.problem && item.repeated);
  const passed = all.filter((item) => !item.problem && !item.repeated);
  const total = counted(passed.length, "item");
  const rows = [...failed, ...earlier, ...passed].slice(0, BATCH).map(({ place, problem, state, to, verdict }) =>
    h("li", {}, names.has(place) && h("bdi", {}, names.get(place)), code(place), problem ? describe(problem).replace(/(release )?--again/g, "the box “Send it even if…”") : [badge(state), badge(verdict), to && code(`→ ${to}`)]),
  );
  return [
    stale > 0 && notice("FAIL", `Already decided, so nothing was done: ${counted(stale, "item")}.`),
    failed.length > stale && notice("FAIL", `${counted(failed.length - stale, "item")} failed.`),
    earlier.length > 0 && notice("info", `Already requested, and not sent again: ${counted(earlier.length, "item")}.`),
    common.dryRun ? notice("info", `Dry run: ${total} passed. Nothing was changed.`) : (passed.length > 0 || all.length === 0) && notice("ok", `Done: ${total}.`),
    h("ul", { className: "outcomes", tabIndex: 0, ariaLabel: "Results" }, rows),
  ];
}
