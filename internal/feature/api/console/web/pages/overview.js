import { get } from "../api.js";
import { barChart, countsOf, outcomesIn, outcomesOf, periodsOf, rangeOf, sparkline, swatch, totalOf } from "../chart.js";
import { fill, h } from "../dom.js";
import { askAboutLoop } from "../feeds.js";
import { atLeast, bytes, counted, duration, messageName, number, percent, scopeName } from "../format.js";
import { hub, hubLearned } from "../hub.js";
import { live, shared } from "../live.js";
import { url } from "../navigation.js";
import { statusBanner } from "../status.js";
import { listing, loaded } from "../table.js";
import { badge, button, card, code, empty, fileName, filters, heading, idColumn, link, messageLink, notice, partyColumns, sentBy, sourceName, time } from "../ui.js";
import { flowTable } from "./flows.js";

const SECONDS = 30;
const MAX_LOOPS = 100;

/** @param {View} view */
export async function overview(view) {
  const { tenant, flow } = view.query;
  const range = rangeOf(view.query.range);
  const totals = shared(() => get("/v1/totals", { tenant, flow, since: range.since(), by: range.by }));
  const newest = () => Promise.all([get("/v1/review", { tenant, flow, order: "newest", limit: 4 }), get("/v1/review/counts", { tenant, flow })]);
  const lists = h(
    "div",
    "pair",
    card("Waiting for review", live(SECONDS, newest, openItems), link(url("/review", { tenant, flow }), "Open the queue")),
    card("Retry loops", loops(view.me, range, tenant, flow), partnersLink({ tenant, flow, range: view.query.range })),
  );
  return [
    heading("Overview", `Outcomes of the last ${range.label}`, filters(view, { tenant: "Tenant", flow: "Flow" }), range.tabs),
    view.me.allTenants ? statusBanner() : h("p", "muted", "This page does not show whether the filter is running: that needs access to all tenants."),
    live(SECONDS, totals, (t) => charts(t, range.hours)),
    lists,
    card("Flows", live(SECONDS, totals, (t) => flowTable(t, false))),
  ];
}

/** The page does not wait for this link, because it must show the filter's state while PostgreSQL hangs. @param {Params} filter */
function partnersLink(filter) {
  const slot = h("div", "slot");
  hubLearned().then(() => fill(slot, hub.senders && link(url("/partners", { ...filter, sort: "loops" }), "By partner")));
  return slot;
}

/** @param {Api["Totals"]} totals @param {number} hours per period */
function charts(totals, hours) {
  const periods = periodsOf(totals.periods.map(countsOf), totals.searched, hours);
  const processed = totals.periods.reduce((sum, p) => sum + p.in.count, 0);
  const volume = totals.periods.reduce((sum, p) => sum + Number(p.in.bytes), 0);
  const versions = totals.periods.reduce((sum, p) => sum + outcomesOf(p).versions, 0);
  const unknown = periods.reduce((sum, p) => sum + p.unknown, 0);
  const tiles = /** @type {const} */ (["in", "delivered", "resends", "review", "unreadable"]).map((name) => {
    const values = periods.map((p) => (name === "in" ? totalOf(p) : p[name]));
    const total = values.reduce((sum, n) => sum + n, 0);
    const [label, note] = name === "in" ? ["Processed", bytes(volume)] : [swatch(name), [percent(total, processed), name === "delivered" && versions > 0 && ` · ${counted(versions, "new version")}`]];
    return h("div", `card tile ${name}`, label, h("strong", {}, number(total)), h("small", {}, note), sparkline(values));
  });
  const none = empty("overview", "No messages were processed in this range", ["Produce to a raw topic with the record key ", code("tenant:flow"), "."]);
  return [
    h("div", "tiles", tiles),
    unknown > 0 && notice("info", `The outcome of ${counted(unknown, "changed message")} is unknown, because an older release counted only verdicts.`),
    card(hours === 1 ? "Outcomes per hour" : "Outcomes per day", processed ? barChart(periods, hours === 1) : none, outcomesIn(periods).map(swatch)),
  ];
}

/** @param {[Api["ReviewPage"], Api["ReviewCounts"]]} newest */
function openItems([{ items }, counts]) {
  if (items.length === 0) return empty("ok", "Nothing to review", "Changed resends and dead letters appear here.");
  const rows = items.map((s) => {
    const about = h("div", {}, s.document ? fileName(messageName(s)) : [sourceName(s), sentBy(s), (s.sourceName || s.sender) && ": ", s.summary], h("small", {}, `${scopeName(s.scope, s.flow)} · processed `, time(s.seenAt)));
    return link(url("/review", { place: s.place }), [about, badge(s.result)], "item");
  });
  return [rows, h("footer", "total", `The newest of ${atLeast(counts.drifts + counts.deadLetters, counts.capped)}`)];
}

/** A file's key is only a hash, so its loop goes by its name. @param {Api["LoopItem"]} loop */
function loopLink(loop) {
  const { scope, key } = loop;
  if (!key.startsWith("file:")) return [messageLink(loop), sentBy(loop)];
  return link(url("/m", { scope, key }), [fileName(loop.sourceName || "An unnamed file"), sentBy(loop)]);
}

/** A loop whose copies a wide answer delivers. @param {Api["Identity"]} me @param {Api["LoopItem"]} loop @param {Api["FeedFile"]} file */
function deliveredLoop(me, loop, file) {
  const answer = me.roles.includes("operate") && button("Hold its copies…", () => askAboutLoop(file, loop.repeats), "small");
  return [
    link(url("/feeds", { feed: loop.feed }), [fileName(file.name || "An unnamed file"), sentBy(loop)]),
    h("div", "feed-tools", h("span", "badge FAIL", "Each copy is delivered"), answer),
  ];
}

/** @param {Api["Identity"]} me @param {import("../chart.js").Range} range @param {string} [tenant] @param {string} [flow] */
function loops(me, range, tenant, flow) {
  async function largest() {
    const { groups = [] } = await get("/v1/sightings", { tenant, flow, groupBy: "key", order: "largest", since: range.since(), limit: MAX_LOOPS });
    return groups;
  }
  /** @type {Column<Api["LoopItem"]>[]} */
  const columns = [
    { name: "Scope", kind: "csv", value: (l) => l.scope },
    idColumn((/** @type {Api["LoopItem"]} */ l) => l),
    { name: "Key", kind: "wide", value: (l) => l.key, cell: (l) => [l.delivered ? deliveredLoop(me, l, l.delivered) : loopLink(l), l.sourceService && h("small", {}, "Producer: ", h("bdi", {}, l.sourceService)), h("small", {}, `${scopeName(l.scope, l.flow)} · first processed `, time(l.firstSeenAt))] },
    ...partyColumns((/** @type {Api["LoopItem"]} */ l) => l),
    { name: "Source", kind: "csv", value: (l) => l.sourceService },
    { name: "Duplicates", kind: "number", value: (l) => l.repeats },
    { name: "Every", kind: "number", value: (l) => duration(l.intervalSeconds) },
  ];
  const none = empty("ok", "No retry loops", `Messages that have looped in the last ${range.label} appear here, from 20 resends on.`);
  return live(SECONDS, largest, async (all) => [
    all.length === MAX_LOOPS && notice("info", `These are the ${MAX_LOOPS} largest loops. Choose a tenant or a flow to see others.`),
    await listing("retry-loops", loaded(all, 5), columns, none),
  ]);
}
