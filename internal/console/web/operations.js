import { describe, post } from "./api.js";
import { confirm, flags } from "./dialog.js";
import { h } from "./dom.js";
import { counted } from "./format.js";
import { badge, button, code, field, loading, notice, time } from "./ui.js";

/** @typedef {{place: string, state?: string, to?: string, verdict?: string, repeated?: boolean, problem?: Api["Problem"]}} Outcome */
/** @typedef {import("./dialog.js").Attempt} Attempt */
/** @typedef {keyof typeof operations} Operation */

const BATCH = 100; // the API's limit

export const operations = {
  release: { verb: "Release", effect: "Sends each copy to its clean topic, once. Consumers get it in addition to the original. This cannot be undone." },
  redrive: { verb: "Redrive", effect: "Judges each dead letter again under the current rules. Those that are NEW go to clean." },
  dismiss: { verb: "Dismiss", effect: "Closes the review. Nothing is sent." },
};

/** @param {Operation} name @param {string[]} places @param {string} [expectSha256] */
export function operate(name, places, expectSha256) {
  confirm({
    ...operations[name],
    title: `${operations[name].verb} ${counted(places.length, "item")}`,
    fields: name === "release" && field("Send it even if this payload was released before", { type: "checkbox", name: "again" }),
    command: ({ again }) => [name, ...places, ...flags({ sha256: expectSha256 }), ...(again ? ["--again"] : [])],
    async send({ common, ...rest }) {
      const attempt = { ...rest, common: { ...common, ...(rest.values.again && { again: true }) } };
      /** @type {Outcome[]} */
      const all = [];
      for (let i = 0; i < places.length && attempt.report(loading(`${i} of ${places.length} done…`)); i += BATCH) {
        const { items } = await post(`/v1/${name}`, { places: places.slice(i, i + BATCH), expectSha256, ...attempt.common });
        all.push(...(await follow(name, items, attempt)));
      }
      return summary(all, attempt);
    },
  });
}

/** @param {string} reasonCode @param {string} [tenant] */
export function redriveAll(reasonCode, tenant) {
  confirm({
    ...operations.redrive,
    title: `Redrive all open dead letters with ${reasonCode}`,
    command: () => ["redrive", ...flags({ "reason-code": reasonCode, tenant })],
    async send(attempt) {
      /** @type {Outcome[]} */
      const all = [];
      /** @type {Api["ResendResponse"] | undefined} */
      let page;
      do {
        page = await post("/v1/redrive", { reasonCode, tenant, cursor: page?.next, ...attempt.common });
        all.push(...(await follow("redrive", page.items, attempt)));
      } while (page.next && attempt.report(loading(`${all.length} done…`)));
      return summary(all, attempt);
    },
  });
}

/** Repeats the request for queued items until Kafka has committed them. @param {Operation} name @param {Outcome[]} items @param {Attempt} attempt */
async function follow(name, items, { common, report }) {
  for (;;) {
    const places = items.filter((item) => item.state === "queued" && !item.problem).map((item) => item.place);
    const waiting = loading(`${places.length} queued, waiting for the filter. They stay queued if you close this.`);
    if (common.dryRun || places.length === 0 || !report(waiting)) return items;
    const again = await post(`/v1/${name}`, { places, ...common }); // the server waits before it answers
    // Following a request does not repeat it.
    items = items.map((item) => ({ ...(again.items.find(({ place }) => place === item.place) ?? item), repeated: item.repeated }));
  }
}

/** @param {Outcome[]} all @param {Attempt} attempt */
function summary(all, { common }) {
  const failed = all.filter((item) => item.problem);
  const earlier = all.filter((item) => !item.problem && item.repeated);
  const passed = all.filter((item) => !item.problem && !item.repeated);
  const total = counted(passed.length, "item");
  const rows = [...failed, ...earlier, ...passed].slice(0, BATCH).map(({ place, problem, state, to, verdict }) =>
    h("li", {}, code(place), problem ? describe(problem) : [badge(state), badge(verdict), to && code(`→ ${to}`)]),
  );
  return [
    failed.length > 0 && notice("FAIL", `${counted(failed.length, "item")} failed.`),
    earlier.length > 0 && notice("info", `Already requested, and not sent again: ${counted(earlier.length, "item")}.`),
    common.dryRun ? notice("info", `Dry run: ${total} passed. Nothing was changed.`) : (passed.length > 0 || all.length === 0) && notice("ok", `Done: ${total}.`),
    h("ul", "outcomes", rows),
  ];
}

/** @param {string} scope @param {string} key */
export function reopen(scope, key) {
  confirm({
    title: "Reopen this key",
    verb: "Reopen",
    effect: "Ends the window now, so the next copy is NEW and goes to clean. Copies that are already held stay held.",
    command: () => ["reopen", scope, key],
    async send({ common }) {
      const { expiresAt } = await post("/v1/reopen", { scope, key, ...common });
      if (common.dryRun) return notice("info", "Dry run: the window would end now instead of ", time(expiresAt), ".");
      return notice("ok", "Done: the next copy is NEW.");
    },
  });
}

/** The operations that apply to a held record. @param {Api["Identity"]} me @param {Api["SightingItem"]} sighting @param {boolean} [small] */
export function operationButtons(me, { place, state, status, origin, payloadSha256 }, small) {
  if (!me.roles.includes("operate") || (state && state !== "open" && state !== "released")) return null;
  const name = status === "INVALID" ? "redrive" : "release";
  const send = () => operate(name, [place], name === "release" ? payloadSha256 : undefined);
  return [
    state === "open" && button("Dismiss", () => operate("dismiss", [place]), small ? "small" : ""),
    origin.gate === "kafka" && button(operations[name].verb + (state === "released" ? " again" : ""), send, small ? "small" : state === "released" ? "" : "primary"),
  ];
}
