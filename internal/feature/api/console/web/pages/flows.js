import { ApiError, get } from "../api.js";
import { countsOf, LABELS, outcomesIn, outcomesOf, stack } from "../chart.js";
import { h } from "../dom.js";
import { hoursAgo, percent, scopeName, written } from "../format.js";
import { loadNames } from "../hub.js";
import { live } from "../live.js";
import { here, url } from "../navigation.js";
import { remedy } from "../retries.js";
import { lagTable, STATUS_SECONDS } from "../status.js";
import { listing, loaded } from "../table.js";
import { card, code, empty, facts, filters, heading, link, notice, tabs } from "../ui.js";
import { snippets } from "./snippets.js";
import { trial } from "./trial.js";

const SECONDS = 30;
const MAX_SCOPES = 500; // of /v1/totals
const UNUSED = "No message has had this flow.";

/** @param {View} view */
export async function flows(view) {
  if (view.query.scope || view.query.topic) return flow(view).catch((error) => withoutTenant(view, error));
  const totals = () => get("/v1/totals", { since: hoursAgo(6 * 24), by: "day" });
  return [
    heading("Flows", "Open a topic or a flow to see its rules, or to try a message against them", filters(view, { scope: "tenant:flow" }, "Open")),
    warnings(),
    card("Topics", live(SECONDS, () => get("/v1/flows/topics"), topicTable)),
    card("Active in the last 7 days", live(SECONDS, totals, (t) => flowTable(t, true))),
    view.me.allTenants && card("Lag", live(STATUS_SECONDS, () => get("/v1/status"), lagTable)),
  ];
}

/** @param {Api["TopicLine"]} topic */
const idCell = ({ listed, id }) => (listed ? code(id) : id);

/** @param {{items: Api["TopicLine"][]}} topics */
function topicTable({ items }) {
  /** @type {Column<Api["TopicLine"]>[]} */
  const columns = [
    { name: "Raw topic", value: (t) => t.topic, cell: (t) => link(url("/flows", { topic: t.topic }), t.topic) },
    { name: "ID", kind: "wide", value: (t) => t.id, cell: (t) => ["ID from ", idCell(t), h("small", {}, `compared within ${t.compared}`)] },
    { name: "Compared within", kind: "csv", value: (t) => t.compared },
    { name: "Tenant", value: (t) => t.tenant },
    windowColumn((/** @type {Api["TopicLine"]} */ t) => t.windows),
    { name: "Clean topic", value: (t) => t.clean },
  ];
  return listing("topics", loaded(items), columns, empty("flows", "No raw topics", "A topic appears once it is filtered."));
}

/** @param {string} [tenant] */
function warnings(tenant) {
  const draw = (/** @type {Api["Finding"]} */ f) => notice("warn", f.text, f.repair && h("div", {}, "Repair: ", code(f.repair)));
  return live(SECONDS, () => get("/v1/flows/warnings", { tenant }), ({ items }) => items.map(draw));
}

/** @template Row @param {(row: Row) => Api["FlowWindow"][]} windowsOf @returns {Column<Row>} */
function windowColumn(windowsOf) {
  const describe = (/** @type {Api["FlowWindow"]} */ w) => [w.window, w.keys !== "*" && `for ${w.keys}`, w.topic && `on ${w.topic}`].filter(Boolean).join(" ");
  const value = (/** @type {Row} */ row) => windowsOf(row).map(describe).join(", else ");
  /** @param {Row} row */
  function cell(row) {
    const windows = windowsOf(row);
    const [usual, ...others] = new Set(windows.map((w) => w.window).reverse());
    const byTopic = windows.filter((w) => w.topic && w.keys === "*").map((w) => h("small", {}, describe(w)));
    if (byTopic.length > 0) return h("span", { title: value(row) }, "By topic", byTopic);
    return h("span", { title: value(row) }, usual, others.length > 0 && h("small", {}, `some formats: ${others.join(", ")}`));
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
    { name: "Flow", kind: "wide", value: (s) => s.scope, cell: ({ scope }) => (scope === "?:?" ? scopeName(scope) : link(url("/flows", { scope }), written(scope))) },
    { name: "Processed", kind: "number", value: (s) => s.in.count },
    ...verdicts,
    ...outcomes,
    { name: "Duplicates", kind: "number", value: (s) => percent(outcomesOf(s).resends + outcomesOf(s).review, s.in.count) },
    ...(withWindows ? [windowColumn((/** @type {Api["HourItem"]} */ s) => windows[s.scope] ?? [])] : []),
    { name: "", cell: (s) => stack("share", countsOf(s)) },
  ];
  return [
    scopes.length === MAX_SCOPES && notice("info", `These are the ${MAX_SCOPES} busiest flows. Filter the overview by tenant to see others.`),
    await listing("flows", loaded(scopes), columns, empty("flows", "No active flows", "A flow appears with its first message.")),
  ];
}

/** A flow on one of its topics, or a topic with the rules of its typical flow. @param {View} view */
async function flow(view) {
  const asked = { scope: view.query.scope, topic: view.query.topic };
  const [{ items }, { scope, unused, topic, topics = [], ledgerScope, settings }] = await Promise.all([get("/v1/flows/topics"), get("/v1/flows", asked)]);
  const mayBeMistyped = Boolean(unused && asked.scope);
  if (mayBeMistyped && !view.query.preview) return unknownFlow(view, scope);

  const line = items.find((t) => t.topic === topic);
  const [tenant, flow] = scope.split(":");
  /** @type {Column<Api["Setting"]>[]} */
  const columns = [
    { name: "Setting", value: (s) => s.name, cell: (s) => [s.name, s.keys !== "*" && h("span", "muted", " for ", code(s.keys))] },
    { name: "Keys", kind: "csv", value: (s) => s.keys },
    { name: "Value", value: (s) => String(s.value), cell: (s) => code([s.value].flat().join(", ") || "–") },
    { name: "Set by", value: (s) => s.from, cell: (s) => h("span", "muted", s.rule === "topics.ids" ? "the topic's entry" : [s.from, " ", code(s.match)]) },
  ];
  const title = scope
    ? heading(written(scope), `Keys are unique within ${written(ledgerScope)}`, link(url("/", { tenant, flow, range: "30d" }), "Show traffic", "button"))
    : heading(topic, "The rules of a flow that has none of its own. Name a flow to see its rules", filters(view, { scope: "tenant:flow" }, "Open"));
  const choice = topics.length > 1 && tabs("Raw topic", topics.map((name) => [name, here({ topic: name }), name === topic]));
  const about = line && facts({ "Raw topic": line.topic, "ID from": idCell(line), Tenant: line.tenant, "Clean topic": line.clean });
  const noRules = empty("flows", "No rules", "Each flow needs a rule of its own here.");
  return [
    title,
    mayBeMistyped && notice("warn", UNUSED, " These are the rules that it would get."),
    scope && warnings(tenant),
    about && card("Topic", about, choice),
    h(
      "div",
      "pair start",
      h("div", "cards", trial(scope, topic, line, view.file), remedy(), snippets(scope || "TENANT:FLOW", line?.clean)),
      card("Effective rules", h("div", "rules", await listing("rules", loaded(settings, 100), columns, noRules))),
    ),
  ];
}

/** Offers the flows that share the tenant or the name of one that may be mistyped. @param {View} view @param {string} scope */
async function unknownFlow(view, scope) {
  const [tenant, flow = tenant] = scope.toLowerCase().split(":");
  const { scopes } = await loadNames();
  const near = scopes.filter((other) => other.toLowerCase().startsWith(`${tenant}:`) || other.toLowerCase().endsWith(`:${flow}`));
  /** @type {Column<string>[]} */
  const columns = [{ name: "Flow", kind: "wide", value: (other) => other, cell: (other) => link(url("/flows", { scope: other }), written(other)) }];
  return [
    heading(written(scope), "An unknown flow", filters(view, { scope: "tenant:flow" }, "Open")),
    scope.includes(":")
      ? notice("warn", UNUSED, " Check its spelling, or see the ", link(here({ preview: true }), "rules that it would get"), ".")
      : notice("warn", "Name the flow with its tenant, as in acme:orders."),
    near.length > 0 && card("Flows with this tenant or name", await listing("flows", loaded(near), columns, null)),
  ];
}

/** Offers the flows of a name that was typed without a tenant. @param {View} view @param {unknown} error */
function withoutTenant(view, error) {
  const { scope } = view.query;
  if (scope && error instanceof ApiError && error.code === "scope.tenant_missing") return unknownFlow(view, scope);
  throw error;
}
