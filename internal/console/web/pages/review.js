import { get } from "../api.js";
import { fill, h } from "../dom.js";
import { here, url } from "../navigation.js";
import { operate, operations, redriveAll } from "../operations.js";
import { listing } from "../table.js";
import { button, card, code, empty, filters, heading, later, link, messageLink, tabs, time } from "../ui.js";
import { record } from "./record.js";

const queues = [
  { name: "drift", label: "Drifts", render: drifts },
  { name: "invalid", label: "Dead letters", render: deadLetters },
  { name: "gaps", label: "Gaps", render: gaps },
];

/** @param {View} view */
export async function review(view) {
  const { place, tenant } = view.query;
  if (place) return record(view, place);
  const visible = queues.filter((q) => q.name !== "gaps" || view.me.allTenants);
  const queue = visible.find((q) => q.name === view.query.queue) ?? queues[0];
  return [
    heading("Review", "Held messages that need a decision"),
    h(
      "div",
      "heading",
      tabs(visible.map((q) => [q.label, url("/review", { queue: q.name, tenant }), q === queue])),
      queue.name !== "gaps" && filters(view, { tenant: "Tenant", ...(queue.name === "invalid" && { reason: "Reason code" }) }),
    ),
    queue.render(view),
  ];
}

/** @param {View} view */
function drifts(view) {
  const bulk = selection(view.me, ["dismiss", "release"]);
  const none = empty("ok", "No open drifts", "A DRIFT has a known key but a different payload, such as a corrected invoice.");
  return card("Open drifts", later(sightings(view, "DRIFT", bulk.columns, none)), bulk.tools);
}

/** @param {View} view */
function deadLetters(view) {
  const { reason, tenant } = view.query;
  const bulk = selection(view.me, ["dismiss", "redrive"]);
  const none = empty("ok", "No open dead letters", "Records without a usable key or tenant appear here.");
  const all = bulk.tools && reason && button("Redrive all with this code", () => redriveAll(reason, tenant), "small");
  return card("Open dead letters", later(sightings(view, "INVALID", bulk.columns, none)), bulk.tools, all);
}

/** @param {View} view @param {"DRIFT" | "INVALID"} status @param {Column<Api["SightingItem"]>[]} first @param {Child} none */
function sightings({ query: { tenant, reason } }, status, first, none) {
  const drift = status === "DRIFT";
  /** @type {Column<Api["SightingItem"]>[]} */
  const columns = [
    ...first,
    { name: "Key", kind: drift ? "wide" : "csv", value: (s) => s.key, cell: (s) => messageLink(s) },
    { name: "Reason", kind: drift ? "csv" : "wide", value: (s) => s.reason, cell: (s) => link(here({ reason: s.reason }), code(s.reason)) },
    { name: "Scope", value: (s) => s.scope },
    { name: "Received", value: (s) => s.seenAt, cell: (s) => time(s.seenAt) },
    { name: "Record", value: (s) => s.place, cell: (s) => code(s.place) },
    { name: "Source", kind: "csv", value: (s) => s.sourceService },
    { name: "", kind: "buttons", cell: (s) => link(url("/review", { place: s.place }), drift ? "Compare" : "Inspect", "button small") },
  ];
  return listing("review", (cursor) => get("/v1/sightings", { state: "open", status, tenant, reason, cursor }), columns, none);
}

/** @param {View} view */
function gaps({ me }) {
  const bulk = selection(me, ["dismiss"]);
  /** @type {Column<Api["GapItem"]>[]} */
  const columns = [
    ...bulk.columns,
    { name: "Partition", value: (g) => `${g.topic ?? g.topicId}/${g.partition}` },
    { name: "From offset", kind: "number", value: (g) => g.from },
    { name: "Before offset", kind: "number", value: (g) => g.to },
    { name: "Cause", kind: "wide", value: (g) => g.kind, cell: (g) => [code(g.kind), h("small", {}, g.note)] },
    { name: "Found", value: (g) => g.foundAt, cell: (g) => time(g.foundAt) },
  ];
  const none = empty("ok", "No open gaps", "A gap is a range of raw offsets that will never get an output.");
  return card("Open gaps", later(listing("gaps", (cursor) => get("/v1/gaps", { state: "open", cursor }), columns, none)), bulk.tools);
}

/** A checkbox column and the buttons that act on it. @param {Api["Identity"]} me @param {import("../operations.js").Operation[]} names */
function selection(me, names) {
  if (!me.roles.includes("operate")) return { columns: [], tools: null };
  /** @type {Map<string, HTMLInputElement>} */
  const boxes = new Map();
  const chosen = () => [...boxes].filter(([, box]) => box.checked).map(([place]) => place);
  const count = h("span", "muted");
  const buttons = names.map((name) => button(operations[name].verb, () => operate(name, chosen()), name === "dismiss" ? "small" : "small primary"));
  const tools = h("fieldset", { className: "tools", disabled: true }, count, buttons);
  const all = h("input", { type: "checkbox", ariaLabel: "Select all" });

  function update() {
    const n = chosen().length;
    tools.disabled = n === 0;
    all.checked = n === boxes.size;
    fill(count, n > 0 && `${n} selected`);
  }

  /** @param {{place?: string}} row */
  function cell({ place }) {
    if (place && !boxes.has(place)) {
      boxes.set(place, h("input", { type: "checkbox", ariaLabel: `Select ${place}`, onchange: update }));
      all.checked = false;
    }
    return place && boxes.get(place);
  }

  all.onchange = () => {
    for (const box of boxes.values()) box.checked = all.checked;
    update();
  };
  return { columns: [{ name: "", kind: /** @type {const} */ ("check"), head: all, cell }], tools };
}
