import { get } from "../api.js";
import { barChart, periodsOf, sparkline, swatch, VERDICTS } from "../chart.js";
import { h } from "../dom.js";
import { bytes, duration, hoursAgo, number, percent } from "../format.js";
import { here, url } from "../navigation.js";
import { listing } from "../table.js";
import { badge, card, code, empty, filters, heading, keyText, later, link, messageLink, notice, tabs, time } from "../ui.js";
import { flowTable } from "./flows.js";

const ranges = [
  { name: "24h", label: "24 hours", periods: 24, hours: 1 },
  { name: "7d", label: "7 days", periods: 7, hours: 24 },
  { name: "30d", label: "30 days", periods: 30, hours: 24 },
];

const meanings = { new: "first copies", seen: "identical duplicates", drift: "changed duplicates", invalid: "dead letters" };

/** @param {View} view */
export async function overview(view) {
  const { tenant, flow } = view.query;
  const range = ranges.find((r) => r.name === view.query.range) ?? ranges[0];
  const since = hoursAgo((range.periods - 1) * range.hours);
  const totals = get("/v1/totals", { tenant, flow, since, by: range.hours === 1 ? "hour" : "day" });
  const rangeTabs = tabs(ranges.map((r) => [r.label, here({ range: r.name }), r === range]));
  return [
    heading("Overview", `Verdicts of the last ${range.label}`, filters(view, { tenant: "Tenant", flow: "Flow" }), rangeTabs),
    view.me.allTenants && later(status()),
    later(totals.then((t) => charts(t, range.hours))),
    h(
      "div",
      "pair",
      card("Waiting for review", later(openItems(tenant)), link(url("/review", { tenant }), "Open the queue")),
      card("Retry loops", later(loops(tenant)), h("span", "muted", "Last 24 hours")),
    ),
    card("Flows", later(totals.then(flowTable))),
  ];
}

async function status() {
  const { items } = await get("/v1/status");
  const problems = items.filter((f) => f.level !== "ok").sort((a, b) => a.level.localeCompare(b.level));
  const fine = items.filter((f) => f.level === "ok").map((f) => h("span", "swatch ok", f.area === "Lag" ? f.text : f.area));
  return [
    problems.slice(0, 3).map((f) => notice(f.level, h("strong", {}, `${f.area}: `), `${f.text}. `, link(url("/health"), "See health"))),
    link(url("/health"), fine, "services"),
  ];
}

/** @param {Api["Totals"]} totals @param {number} hours per period */
function charts(totals, hours) {
  const periods = periodsOf(totals, hours);
  const received = totals.periods.reduce((sum, p) => sum + p.in.count, 0);
  const volume = totals.periods.reduce((sum, p) => sum + Number(p.in.bytes), 0);
  const tiles = /** @type {const} */ (["in", ...VERDICTS]).map((name) => {
    const values = periods.map((p) => p.counts?.[name].count ?? 0);
    const total = values.reduce((sum, n) => sum + n, 0);
    const [label, note] = name === "in" ? ["Received", bytes(volume)] : [swatch(name), `${percent(total, received)} ${meanings[name]}`];
    return h("div", `card tile ${name.toUpperCase()}`, label, h("strong", {}, number(total)), h("small", {}, note), sparkline(values));
  });
  const none = empty("overview", "No messages in this range", ["Produce to a raw topic with the record key ", code("tenant:flow"), "."]);
  return [
    h("div", "tiles", tiles),
    card(hours === 1 ? "Verdicts per hour" : "Verdicts per day", received ? barChart(periods, hours === 1) : none, VERDICTS.map(swatch)),
  ];
}

/** @param {string} [tenant] */
async function openItems(tenant) {
  const { items } = await get("/v1/sightings", { tenant, state: "open", limit: 4 });
  if (items.length === 0) return empty("ok", "Nothing to review", "Changed duplicates and dead letters appear here.");
  return items.map((s) => {
    const about = h("div", {}, keyText(s.key ?? s.reason ?? s.place), h("small", {}, `${s.scope} · `, time(s.seenAt)));
    return link(url("/review", { place: s.place }), [about, badge(s.status)], "item");
  });
}

/** @param {string} [tenant] */
function loops(tenant) {
  const query = { tenant, groupBy: "key", since: hoursAgo(24), limit: 5 };
  const source = async (cursor = "") => {
    const { groups = [], next } = await get("/v1/sightings", { ...query, cursor });
    return { items: groups, next };
  };
  /** @type {Column<Api["LoopItem"]>[]} */
  const columns = [
    { name: "Scope", kind: "csv", value: (l) => l.scope },
    { name: "Key", kind: "wide", value: (l) => l.key, cell: (l) => [messageLink(l), h("small", {}, `${l.scope} · since `, time(l.firstSeenAt))] },
    { name: "Source", kind: "csv", value: (l) => l.sourceService },
    { name: "Duplicates", kind: "number", value: (l) => l.repeats },
    { name: "Every", kind: "number", value: (l) => duration(l.intervalSeconds) },
  ];
  return listing("retry-loops", source, columns, empty("ok", "No retry loops", "Keys that were resent 20 times or more appear here."));
}
