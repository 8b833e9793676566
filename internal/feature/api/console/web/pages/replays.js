import { get, post } from "../api.js";
import { confirm, flags } from "../dialog.js";
import { h } from "../dom.js";
import { counted, hoursAgo, number, percent } from "../format.js";
import { live } from "../live.js";
import { listing } from "../table.js";
import { badge, button, code, empty, field, notice, time } from "../ui.js";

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
    { name: "Progress", kind: "wide", value: (r) => `${r.done} of ${r.total}`, cell: progress },
    { name: "Sent", kind: "number", value: (r) => r.counts.new + (r.counts.released ?? 0) },
    { name: "State", value: stateOf, cell: (r) => badge(stateOf(r)) },
    { name: "", kind: "buttons", cell: (r) => mayAct && buttons(r) },
  ];
}

/** @param {Api["Replay"]} r */
const stateOf = (r) => (r.shortfall ? "incomplete" : r.state);

/** @param {Api["Replay"]} r */
const selection = (r) =>
  [r.topic, r.offsets?.join(), r.since && `from ${r.since}`, r.until && `until ${r.until}`, r.tenant, r.flow, r.key].filter(Boolean).join(" ");

/** @param {Api["Replay"]} r */
const warnings = (r) => [r.error, r.shortfall, ...(r.notes ?? [])].filter(Boolean);

/** @param {Api["Replay"]} r */
function progress(r) {
  return [
    h("progress", { max: r.total || 1, value: r.done, ariaLabel: `Progress of ${r.id}` }),
    h("small", {}, `${percent(r.done, r.total)} of ${number(r.total)} offsets`),
    warnings(r).map((text) => h("small", "warn", text)),
  ];
}

/** @param {string} id */
function cancel(id) {
  confirm({
    title: `Cancel replay ${id}`,
    verb: "Cancel replay",
    effect: "Stops the replay. Records that it has sent stay in their topic.",
    noDryRun: true,
    command: () => ["replay", "--cancel", "--id", id],
    async send({ common: { reason } }) {
      const { state } = await post("/v1/replays/{id}/cancel", { reason }, id);
      return notice("ok", `The replay is ${state}.`);
    },
  });
}

/** @param {string} id */
function resume(id) {
  confirm({
    title: `Resume replay ${id}`,
    verb: "Resume replay",
    effect: "Continues where the replay stopped. No record is sent twice.",
    fields: field("Records per second", { name: "rate", type: "number", min: "1", placeholder: "As before" }),
    noDryRun: true,
    command: ({ rate }) => ["replay", ...flags({ id, rate: rate && `${rate}/s` })],
    async send({ values, common: { reason } }) {
      const { state } = await post("/v1/replays/{id}/resume", { reason, rate: Number(values.rate) || undefined }, id);
      return notice("ok", `The replay is ${state}.`);
    },
  });
}

/** @param {Record<string, string>} values of the form */
function requestOf({ topic, since, until, offsets, tenant, flow, key, toTopic, id, rate, newId, again }) {
  const range = { since: since && `${since}:00Z`, until: until && `${until}:00Z`, offsets: offsets?.split(/[\s,]+/) };
  return { topic, ...range, tenant, flow, key, toTopic, id, rate: Number(rate) || undefined, newId: Boolean(newId), again: Boolean(again) };
}

/** Fills in a range that ends now. @param {HTMLElement} from @param {HTMLElement} until @param {number} hours */
function chooseLast(from, until, hours) {
  const [first, last] = [from, until].flatMap((label) => label.querySelector("input") ?? []);
  first.value = hoursAgo(hours).slice(0, 16);
  last.value = "";
  first.dispatchEvent(new Event("input", { bubbles: true }));
}

export function startReplay() {
  const from = field("From (UTC)", { name: "since", type: "datetime-local" });
  const until = field("Until (UTC)", { name: "until", type: "datetime-local" });
  confirm({
    title: "New replay",
    verb: "Start replay",
    effect: "Sends the records that were NEW or released in a range again, once per replay ID. Give either times or offsets.",
    fields: [
      field("Raw topic", { name: "topic", required: true }),
      field("Offsets", { name: "offsets", placeholder: "PARTITION:FIRST-LAST" }),
      from,
      until,
      h("div", "tools full", button("Last hour", () => chooseLast(from, until, 1), "small"), button("Last day", () => chooseLast(from, until, 24), "small")),
      field("Tenant", { name: "tenant", placeholder: "All" }),
      field("Flow", { name: "flow", placeholder: "All" }),
      field("Key", { name: "key", placeholder: "All" }),
      field("Target topic", { name: "toTopic", placeholder: "Its clean topic" }),
      field("Replay ID", { name: "id", placeholder: "From the selection" }),
      field("Records per second", { name: "rate", type: "number", min: "1", placeholder: "Unlimited" }),
      field("Assign new dedup-ids, so that consumers process the records again", { name: "newId", type: "checkbox" }),
      field("With those, also send a version whose successor is not in the replay", { name: "again", type: "checkbox" }),
    ],
    command(values) {
      const { offsets, toTopic, rate, newId, again, ...same } = requestOf(values);
      const named = flags({ ...same, offsets: offsets?.join(), "to-topic": toTopic, rate: rate ? `${rate}/s` : "" });
      return ["replay", ...named, ...(newId ? ["--new-id"] : []), ...(again ? ["--again"] : [])];
    },
    async send({ values, common }) {
      const r = await post("/v1/replays", { ...requestOf(values), ...common });
      const cautions = warnings(r).map((text) => notice("warn", text));
      if (r.repeated) return [notice("warn", `Replay ${r.id} was done before, so nothing is sent. To send the records again, give it another ID.`), cautions];
      const result = r.state === "dry_run" ? `Dry run: ${counted(r.counts.new + (r.counts.released ?? 0), "record")} would be sent.` : `Replay ${r.id} is ${r.state}.`;
      return [notice("info", result), cautions];
    },
  });
}
