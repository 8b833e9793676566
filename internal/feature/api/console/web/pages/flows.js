import { get, upload } from "../api.js";
import { countsOf, LABELS, outcomesIn, outcomesOf, stack } from "../chart.js";
import { h } from "../dom.js";
import { bytes, hoursAgo, percent, scopeName } from "../format.js";
import { live } from "../live.js";
import { url } from "../navigation.js";
import { remedy } from "../retries.js";
import { lagTable, STATUS_SECONDS } from "../status.js";
import { listing, loaded, table } from "../table.js";
import { card, code, dropZone, empty, facts, filters, heading, later, link, messageLink, notice } from "../ui.js";
import { snippets } from "./snippets.js";

const SECONDS = 30;
const MAX_SCOPES = 500; // of /v1/totals

/** @param {View} view */
export async function flows(view) {
  if (view.query.scope) return flow(view.query.scope, view.file);
  const totals = () => get("/v1/totals", { since: hoursAgo(6 * 24), by: "day" });
  return [
    heading("Flows", "Open a flow to see its rules or to try a file against them", filters(view, { scope: "tenant:flow" }, "Open")),
    warnings(),
    view.me.allTenants && card("Topics", live(SECONDS, () => get("/v1/flows/topics"), topicTable)),
    card("Active in the last 7 days", live(SECONDS, totals, (t) => flowTable(t, true))),
    view.me.allTenants && card("Lag", live(STATUS_SECONDS, () => get("/v1/status"), lagTable)),
  ];
}

/** @param {{items: Api["TopicLine"][]}} topics */
function topicTable({ items }) {
  /** @type {Column<Api["TopicLine"]>[]} */
  const columns = [
    { name: "Raw topic", value: (t) => t.topic },
    { name: "ID from", value: (t) => t.id, cell: (t) => (t.listed ? code(t.id) : t.id) },
    { name: "Compared within", kind: "wide", value: (t) => t.compared },
    { name: "Clean topic", value: (t) => t.clean },
  ];
  return listing("topics", loaded(items), columns, empty("flows", "No raw topics", "A topic appears once it is filtered."));
}

/** @param {string} [tenant] */
function warnings(tenant) {
  const draw = (/** @type {Api["Finding"]} */ f) => notice("warn", f.text, f.repair && h("div", {}, "Repair: ", code(f.repair)));
  return live(SECONDS, () => get("/v1/flows/warnings", { tenant }), ({ items }) => items.map(draw));
}

/** @param {Api["Totals"]["windows"]} windows @returns {Column<Api["HourItem"]>} */
function windowColumn(windows) {
  const of = (/** @type {Api["HourItem"]} */ s) => windows[s.scope] ?? [];
  const value = (/** @type {Api["HourItem"]} */ s) => of(s).map((w) => (w.keys === "*" ? w.window : `${w.window} for ${w.keys}`)).join(", else ");
  /** @param {Api["HourItem"]} s */
  function cell(s) {
    const [usual, ...others] = new Set(of(s).map((w) => w.window).reverse());
    return h("span", { title: value(s) }, others.length > 0 ? ["By key type", h("small", {}, `${others.join(", ")}, else ${usual}`)] : usual);
  }
  return { name: "Window", value, cell };
}

/** @param {Api["Totals"]} totals @param {boolean} withWindows */
export async function flowTable({ scopes, windows }, withWindows) {
  /** @type {Column<Api["HourItem"]>[]} */
  const outcomes = outcomesIn(scopes.map(countsOf)).map((name) => ({ name: LABELS[name], kind: "number", value: (s) => outcomesOf(s)[name] }));
  /** @type {Column<Api["HourItem"]>[]} */
  const verdicts = /** @type {const} */ (["new", "seen", "drift", "invalid"]).map((v) => ({ name: v.toUpperCase(), kind: "csv", value: (s) => s[v].count }));
  /** @type {Column<Api["HourItem"]>[]} */
  const columns = [
    { name: "Flow", kind: "wide", value: (s) => s.scope, cell: ({ scope }) => (scope === "?:?" ? scopeName(scope) : link(url("/flows", { scope }), scope)) },
    { name: "Processed", kind: "number", value: (s) => s.in.count },
    ...verdicts,
    ...outcomes,
    { name: "Duplicates", kind: "number", value: (s) => percent(outcomesOf(s).resends + outcomesOf(s).review, s.in.count) },
    ...(withWindows ? [windowColumn(windows)] : []),
    { name: "", cell: (s) => stack("share", countsOf(s)) },
  ];
  return [
    scopes.length === MAX_SCOPES && notice("info", `These are the ${MAX_SCOPES} busiest flows. Filter the overview by tenant to see others.`),
    await listing("flows", loaded(scopes), columns, empty("flows", "No active flows", "A flow appears with its first message.")),
  ];
}

/** @param {string} name @param {File} [file] */
async function flow(name, file) {
  const { scope, ledgerScope, settings } = await get("/v1/flows", { scope: name });
  const [tenant, flow] = scope.split(":");
  /** @type {Column<Api["Setting"]>[]} */
  const columns = [
    { name: "Setting", value: (s) => s.name, cell: (s) => [s.name, s.keys !== "*" && h("span", "muted", " for ", code(s.keys))] },
    { name: "Keys", kind: "csv", value: (s) => s.keys },
    { name: "Value", value: (s) => String(s.value), cell: (s) => code([s.value].flat().join(", ") || "–") },
    { name: "Set by", value: (s) => s.from, cell: (s) => h("span", "muted", s.from, " ", code(s.match)) },
  ];
  const trial = [h("div", "column", dropZone(file, "See which key it gets. Nothing is registered.")), file && later(tryFile(scope, file))];
  return [
    heading(scope, `Keys are unique within ${ledgerScope}`, link(url("/", { tenant, flow, range: "30d" }), "Show traffic", "button")),
    warnings(tenant),
    h(
      "div",
      "pair start",
      card("Effective rules", h("div", "rules", await listing("rules", loaded(settings, 100), columns, null))),
      h("div", "cards", remedy(), card("Try a file", trial), snippets(scope)),
    ),
  ];
}

/** @param {string} scope @param {File} file */
async function tryFile(scope, file) {
  const { key, code: reason, sha256, size, flow } = await upload("/v1/flows/try", { scope }, file);
  /** @type {Column<Api["Tried"]>[]} */
  const columns = [
    { name: "Extractor", value: (t) => t.extractor },
    { name: "Result", kind: "wide", cell: (t) => [code(t.key ?? t.code), t.fields?.map((f) => h("small", {}, `${f.name}: ${f.value}`))] },
  ];
  return [
    key ? notice("ok", "Its key is ", messageLink({ scope, key })) : notice("warn", "Without headers it would be INVALID: ", code(reason)),
    facts({ Window: flow?.window, Size: bytes(size), Aliases: code(flow?.aliases.join(" ")), "SHA-256": code(sha256) }),
    table(columns, flow?.tried ?? []),
  ];
}
