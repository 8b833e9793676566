import { get, post } from "../api.js";
import { confirm, flags } from "../dialog.js";
import { h } from "../dom.js";
import { counted } from "../format.js";
import { live } from "../live.js";
import { DRY_REASON, expected, follow, progress, replayPreview, sentBy, standing, stateOf, uncounted, warnings } from "../replaying.js";
import { listing } from "../table.js";
import { badge, button, code, empty, facts, field, later, notice, time } from "../ui.js";

/** The list of replays. @param {boolean} mayAct */
export function replays(mayAct) {
  const none = empty("flows", "No replays", "A replay sends the NEW and released records of a range to clean again.");
  return live(2, () => get("/v1/replays"), (list) => listing("replays", async () => list, columns(mayAct), none));
}

/** @param {boolean} mayAct @returns {Column<Api["Replay"]>[]} */
function columns(mayAct) {
  /** @param {Api["Replay"]} r */
  const buttons = ({ id, state }) => [
    ["cancelled", "failed", "interrupted"].includes(state) && button("Resume", () => resume(id), "small"),
    ["running", "interrupted"].includes(state) && button("Cancel", () => cancel(id), "small"),
  ];
  return [
    { name: "Replay", kind: "wide", value: (r) => r.id, cell: (r) => [h("strong", {}, r.id), h("small", {}, code(selection(r)))] },
    { name: "Topic", kind: "csv", value: (r) => r.topic },
    { name: "Tenant", kind: "csv", value: (r) => r.tenant ?? "" },
    { name: "Flow", kind: "csv", value: (r) => r.flow ?? "" },
    { name: "Shortfall", kind: "csv", value: (r) => r.shortfall },
    { name: "Started", kind: "wide", value: (r) => r.startedAt, cell: (r) => [time(r.startedAt), h("small", {}, `${r.actor}: ${r.reason}`)] },
    { name: "Progress", kind: "wide", value: (r) => `${r.done} of ${r.total}`, cell: (r) => [progress(r), warnings(r).map((text) => h("small", "warn", text))] },
    { name: "Sent", kind: "number", value: sentBy },
    { name: "State", value: stateOf, cell: (r) => badge(stateOf(r)) },
    { name: "", kind: "buttons", cell: (r) => mayAct && buttons(r) },
  ];
}

/** @param {Api["Replay"]} r */
const selection = (r) =>
  [r.topic, r.offsets?.join(), r.since && `from ${r.since}`, r.until && `until ${r.until}`, r.tenant, r.flow, r.key].filter(Boolean).join(" ");

/** What a dialog acts on. @param {Api["Replay"]} r */
const about = (r) => facts({ Records: code(selection(r)), "Started by": `${r.actor}: ${r.reason}` });

/** @param {string} id */
function cancel(id) {
  const dryRun = post("/v1/replays/{id}/cancel", { reason: DRY_REASON, dryRun: true }, id);
  confirm({
    title: `Cancel replay ${id}`,
    verb: "Cancel replay",
    effect: "Stops the replay. Records that it has sent stay in their topic.",
    subject: later(dryRun.then((r) => [about(r), standing(r)])),
    noDryRun: true,
    command: () => ["replay", "--cancel", "--id", id],
    async send({ common: { reason } }) {
      const r = await post("/v1/replays/{id}/cancel", { reason }, id);
      if (r.state !== "cancelled") return [notice("warn", "The replay had already ended, so nothing was cancelled."), standing(r)];
      return notice("ok", `The replay is cancelled. It had sent ${counted(sentBy(r), "record")}, and its last transaction may add some.`);
    },
  });
}

/** @param {string} id */
function resume(id) {
  const dryRun = post("/v1/replays/{id}/resume", { reason: DRY_REASON, dryRun: true }, id);
  const forecast = later(dryRun.then((r) => [about(r), expected(r)], uncounted), "Counting…");
  confirm({
    title: `Resume replay ${id}`,
    verb: "Resume replay",
    effect: "Continues where the replay stopped. No record is sent twice.",
    subject: forecast,
    fields: field("Records per second", { name: "rate", type: "number", min: "1", placeholder: "As before" }),
    noDryRun: true,
    command: ({ rate }) => ["replay", ...flags({ id, rate: rate && `${rate}/s` })],
    async send({ values, common: { reason } }) {
      const r = await post("/v1/replays/{id}/resume", { reason, rate: Number(values.rate) || undefined }, id);
      forecast.remove();
      return follow(r);
    },
  });
}

/** @param {Record<string, string>} values of the form */
function requestOf({ topic, last, since, until, offsets, tenant, flow, key, toTopic, id, rate, newId, again }) {
  const range = { last, since: since && `${since}:00Z`, until: until && `${until}:00Z`, offsets: offsets?.split(/[\s,]+/) };
  return { topic, ...range, tenant, flow, key, toTopic, id, rate: Number(rate) || undefined, newId: Boolean(newId), again: Boolean(again) };
}

/** The fields of a replay's range. */
function rangeFields() {
  const all = [
    field("Offsets", { name: "offsets", placeholder: "PARTITION:FIRST-LAST" }),
    field("From (UTC)", { name: "since", type: "datetime-local" }),
    field("Until (UTC)", { name: "until", type: "datetime-local" }),
    field("Or the last", { name: "last", placeholder: "90m, 2h, 7d" }),
  ];
  const inputs = all.flatMap((label) => label.querySelector("input") ?? []);
  /** @param {string} period */
  function chooseLast(period) {
    for (const input of inputs) input.value = input.name === "last" ? period : "";
    inputs[0].dispatchEvent(new Event("input", { bubbles: true }));
  }
  return [all, h("div", "tools beside", button("Last hour", () => chooseLast("1h"), "small"), button("Last day", () => chooseLast("1d"), "small"))];
}

export function startReplay() {
  const preview = replayPreview(requestOf);
  confirm({
    title: "New replay",
    verb: "Start replay",
    effect: "Sends the records that were NEW or released in a range again, once per replay ID. Give offsets, times or a period.",
    fields: [
      field("Raw topic", { name: "topic", required: true }),
      rangeFields(),
      field("Tenant", { name: "tenant", placeholder: "All" }),
      field("Flow", { name: "flow", placeholder: "All" }),
      field("Key", { name: "key", placeholder: "All" }),
      field("Target topic", { name: "toTopic", placeholder: "Its clean topic" }),
      field("Replay ID", { name: "id", placeholder: "From the selection and the reason" }),
      field("Records per second", { name: "rate", type: "number", min: "1", placeholder: "Unlimited" }),
      field("Assign new dedup-ids, so that consumers process the records again", { name: "newId", type: "checkbox" }),
      field("Again: with those, also send a version whose successor is not in the replay", { name: "again", type: "checkbox" }),
      preview.element,
    ],
    noDryRun: true,
    command(values) {
      const { last, since, offsets, toTopic, rate, newId, again, ...same } = requestOf(values);
      const named = flags({ ...same, since: last ?? since, offsets: offsets?.join(), "to-topic": toTopic, rate: rate ? `${rate}/s` : "" });
      return ["replay", ...named, ...(newId ? ["--new-id"] : []), ...(again ? ["--again"] : [])];
    },
    async send({ values, common: { reason } }) {
      const objection = await preview.check(values);
      if (objection) return objection;
      const r = await post("/v1/replays", { ...requestOf(values), reason });
      return r.repeated ? expected(r) : follow(r);
    },
  });
  preview.watch();
}
