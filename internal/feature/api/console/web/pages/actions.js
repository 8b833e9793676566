import { get } from "../api.js";
import { h } from "../dom.js";
import { number, scopeName } from "../format.js";
import { live } from "../live.js";
import { here } from "../navigation.js";
import { listing } from "../table.js";
import { badge, button, card, code, empty, filters, heading, idColumn, messageLink, partyColumns, tabs, time } from "../ui.js";
import { replays, startReplay } from "./replays.js";

/** @param {Api["ActItem"]} action @returns {{outcome?: string, error?: string, id?: string, counts?: Api["ReplayCounts"], selection?: {tenant?: string}}} */
const detail = (action) => Object(action.detail);

/** Whose messages a replay has selected. @param {Api["ActItem"]} action */
function replayed(action) {
  const { selection } = detail(action);
  return selection && (selection.tenant ?? "All tenants");
}

/** A finished replay is incomplete if it has left records out, or has matched none. @param {Api["ActItem"]} action */
function outcomeOf(action) {
  const { outcome = "done", counts } = detail(action);
  if (action.kind !== "replay" || outcome !== "done" || !counts) return outcome;
  const leftOut = counts.unjudged || counts.outdated || counts.rejected || counts.leftOut;
  return leftOut || !Object.values(counts).some(Boolean) ? "incomplete" : outcome;
}

/** @param {Api["ActItem"]} action */
function sent(action) {
  const { counts } = detail(action);
  if (action.kind !== "replay" || !counts) return null;
  const total = counts.new + (counts.released ?? 0);
  return h("small", total ? "" : "warn", `${number(total)} sent`);
}

/** @type {Column<Api["ActItem"]>[]} */
const columns = [
  { name: "ID", kind: "csv", value: (a) => a.id },
  { name: "Time", value: (a) => a.at, cell: (a) => time(a.at) },
  { name: "Actor", value: (a) => a.actor },
  { name: "Action", value: (a) => a.kind, cell: (a) => [h("strong", {}, a.kind), a.kind === "replay" && h("small", {}, code(detail(a).id))] },
  { name: "Scope", kind: "csv", value: (a) => a.scope },
  { name: "Key", kind: "csv", value: (a) => a.key },
  { name: "Subject", kind: "wide", cell: (a) => [messageLink(a), h("small", {}, [scopeName(a.scope) || replayed(a), code(a.place)].filter(Boolean).map((part, i) => [i > 0 && " · ", part]))] },
  ...partyColumns((/** @type {Api["ActItem"]} */ a) => ({ key: a.key, scope: a.scope || replayed(a) })),
  { name: "Record", kind: "csv", value: (a) => a.place },
  { name: "Reason", kind: "wide", value: (a) => a.reason, cell: (a) => [a.reason, h("small", {}, detail(a).error)] },
  { name: "Outcome", value: outcomeOf, cell: (a) => [badge(outcomeOf(a)), sent(a)] },
  { name: "Replay", kind: "csv", value: (a) => (a.kind === "replay" ? detail(a).id : "") },
  idColumn((/** @type {Api["ActItem"]} */ a) => a),
];

/** @param {View} view */
export async function actions(view) {
  const { tenant, actor, kind, reads } = view.query;
  const except = !reads && kind !== "payload" && "payload"; // working the queue reads a payload for each row
  const mayReplay = view.me.allTenants && view.me.roles.includes("operate");
  const none = empty("actions", "No actions", "Every release, dismissal, replay and payload read is recorded here.");
  const source = (cursor = "") => get("/v1/actions", { tenant, actor, kind, except, cursor });
  const log = live(15, source, (first) => listing("actions", source, columns, none, { first }));
  const shown = tabs("Entries", [["Without payload reads", here({ reads: "" }), Boolean(except)], ["All", here({ reads: "show" }), !except]]);
  return [
    heading("Actions", "Who did what, and why", mayReplay && button("New replay", startReplay, "primary")),
    view.me.allTenants && card("Replays", replays(mayReplay)),
    card("Audit log", log, shown, filters(view, { tenant: "Tenant", actor: "Actor", kind: "Action" })),
  ];
}
