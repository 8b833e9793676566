import { get } from "../api.js";
import { changeOf, readsPayloads } from "../change.js";
import { fill, h } from "../dom.js";
import { askAboutFeed, feedUrl } from "../feeds.js";
import { atLeast, counted, decoded, isOtherDocument, number, partnerName, scopeName, tenantName, written } from "../format.js";
import { hub, hubLearned, itemsName } from "../hub.js";
import { live } from "../live.js";
import { currentQuery, go, here, url } from "../navigation.js";
import { dismissMatching, operate, redriveAll, selectionOf } from "../operations.js";
import { byTitle, filterOf, itemUrl, loadAll, loadQueue, rowCount, rowsOf } from "../queue.js";
import { toDecideOn } from "../shown.js";
import { listing } from "../table.js";
import { button, card, code, copyLink, empty, failure, fileName, filters, heading, link, loading, notice, outcome, reasonCode, tabs, time } from "../ui.js";
import { worklist } from "../worklist.js";
import { record } from "./record.js";

const SECONDS = 15;
const fromStart = { at: "", row: "" };

/** @param {View} view */
export async function review(view) {
  const { place, queue } = view.query;
  if (place) return record(view, place);
  await hubLearned();
  const showsGaps = queue === "gaps" && view.me.allTenants;
  const fields = { tenant: "Tenant", flow: "Flow", ...((hub.senders || view.query.partner) && { partner: "Partner" }), reason: "Reason" };
  const filter = filterOf(view.query);
  const countOf = (/** @type {string} */ status) => get("/v1/review/counts", { ...filter, status, reason: "", feed: "" });
  const active = Object.keys(fields).filter((name) => view.query[name]).length;
  // On a phone, the filters and groups would fill the first screen.
  const fold = button(active ? `Filters (${active}) and advice` : "Filters and advice", () => (fold.ariaExpanded = String(fold.ariaExpanded === "false")), "small fold");
  fold.ariaExpanded = "false";
  return [
    heading("Review", "Held messages that need a decision", !showsGaps && fold),
    h("div", "heading", live(SECONDS, () => Promise.all([countOf("DRIFT"), countOf("INVALID")]), (c) => queueTabs(view, c)), !showsGaps && filters(view, fields)),
    showsGaps ? gaps(view) : [live(SECONDS, () => get("/v1/review/counts", { ...filter, groups: true }), (c) => groups(c, filter.status)), items(view)],
  ];
}

/** @param {View} view @param {Api["ReviewCounts"][]} counts */
function queueTabs({ me, query: { queue = "drift", tenant, flow, partner } }, [drifts, dead]) {
  /** @param {string} name @param {string} label @param {string} count @returns {[Child, string, boolean]} */
  const tab = (name, label, count) => [[label, " ", h("span", "count", count)], url("/review", { queue: name, tenant, flow, partner }), name === queue];
  const all = [tab("drift", itemsName(), atLeast(rowCount(drifts), drifts.capped)), tab("invalid", "Dead letters", atLeast(rowCount(dead), dead.capped))];
  return tabs("Queue", me.allTenants ? [...all, tab("gaps", "Gaps", number(drifts.gaps))] : all);
}

/** @param {Api["ReviewCounts"]} counts @param {string} status */
function groups({ partners = [], reasons = [], partnerCount = 0 }, status) {
  /** @param {Params} filter @param {number} count @param {...Child} text */
  const row = (filter, count, ...text) => link(here({ ...filter, ...fromStart }), [h("div", {}, text), h("span", "count", number(count))], "item");
  const byPartner = partners.map((g) => row({ tenant: g.tenant === "?" ? "" : g.tenant, partner: g.partner }, g.count, partnerName(g.partner ?? ""), h("small", { title: g.advice }, `${tenantName(g.tenant)} · ${g.summary}`)));
  const byReason = byTitle(reasons).map((g) => row({ reason: g.reason }, g.count, g.summary, " ", reasonCode({ status, reason: g.reason.replaceAll(",", ", ") }), h("small", {}, g.advice)));
  const shown = partnerCount > partners.length ? `The largest ${partners.length} of ${number(partnerCount)}` : counted(partnerCount, "partner");
  const partnerCard = hub.senders && card("By partner", h("div", "bounded", byPartner), h("span", "muted", shown));
  return partnerCount > 0 && h("div", hub.senders ? "pair groups" : "groups", partnerCard, card("By reason", h("div", "bounded", byReason)));
}

/** @param {View} view */
function items({ me, query }) {
  const filter = { ...filterOf(query), tenant: query.tenant ?? me.tenant }; // so that a dialog names it
  const drift = filter.status === "DRIFT";
  const filtered = Boolean(query.tenant || query.flow || query.partner || query.reason || query.feed);
  const { reason, tenant } = filter;
  const codes = reason?.split(",") ?? [];
  const redriveButton = (/** @type {string} */ one) => button(`Redrive all with ${codes.length > 1 ? one : "this code"}`, () => redriveAll(one, tenant));
  const redrive = !drift && reason && !query.flow && !query.partner && !query.feed && codes.map(redriveButton);
  const status = h("div", "slot");
  const release = (isOtherDocument(filter) || reason === "drift.equal_file") && button("Release all that match…", () => releaseMatching({ ...query, tenant }, status));
  const resend = reason === "drift.rejected" && button("Send all again…", () => releaseMatching({ ...query, tenant }, status));
  const work = worklist(me, ["dismiss", drift ? "release" : "redrive"], button("Dismiss all that match…", () => dismissMatching(filter)), redrive, release, resend);
  /** @type {Api["ReviewItem"][]} */
  let rows = [];
  /** The places of the items whose bank account has changed. @type {Set<string>} */
  let suspect = new Set();
  /** @type {Column<Api["ReviewItem"]>[]} */
  const columns = [
    ...work.columns,
    { name: "Document", head: hub.documents ? "Document" : "ID", value: (s) => decoded(s.document), cell: (s) => copyLink(itemUrl(query, s.place, rows.indexOf(s)), s) },
    { name: "Partner", head: hub.senders ? "Partner" : "Scope", value: (s) => partnerName(s.partner), cell: partnerCell },
    { name: drift ? "Change" : "Problem", kind: "wide", value: (s) => s.summary, cell: (s) => [suspect.has(s.place) && !readsPayloads(me) && h("span", "badge FAIL", "Bank account changed"), changeOf(me, s), feedTools(me, s), s.afterRejection && !s.rejection && h("small", "warn", `Rejected before: ${s.afterRejection}`), s.outcome === "queued" && h("small", "warn", outcome(s)), !drift && !s.copies && h("small", {}, code(s.reason))] },
    { name: "Received", kind: "time", value: (s) => s.recordTime, cell: (s) => time(s.recordTime ?? s.seenAt) },
    { name: "Processed", kind: "csv", value: (s) => s.seenAt },
    { name: "Tenant", kind: "csv", value: (s) => written(s.scope.split(":")[0]) },
    { name: "Flow", kind: "csv", value: (s) => s.flow },
    { name: "Key", kind: "csv", value: (s) => s.key },
    { name: "Reason", kind: "csv", value: (s) => s.reason },
    { name: "Record", kind: "csv", value: (s) => s.place },
    { name: "Source", kind: "csv", value: (s) => s.sourceService },
    { name: "Name", kind: "csv", value: (s) => s.sourceName },
    { name: "Feed", kind: "csv", value: (s) => s.feed },
    { name: "Files", kind: "csv", value: (s) => s.copies ?? 1 },
  ];
  const changed = hub.documents ? "its number is known but its content differs, such as a corrected invoice" : "its ID is known but its payload differs";
  const about = drift ? `A message appears here if ${changed}, or if the receiver has rejected it.` : "Records without a usable key or tenant appear here.";
  const none = filtered ? empty("search", "No open item matches", link(url("/review", { queue: query.queue }), "Clear the filter")) : empty("ok", drift ? `No ${itemsName().toLowerCase()} to decide` : "No open dead letters", about);
  /** @param {Awaited<ReturnType<typeof loadQueue>>} first */
  async function draw(first) {
    const { items: top, capped, unchecked } = first.accounts;
    suspect = new Set(top.map((item) => item.place));
    const table = await listing("review", rowsOf(query, top), columns, none, { first, before: (all) => (rows = all), after: work.attach });
    return [(capped || Boolean(unchecked)) && notice("info", "Not every bank account has been checked yet, so a changed one may be further down."), table];
  }
  const back = query.feed && notice("info", "These are the waiting files of one feed. ", link(url("/review", { queue: query.queue }), "Show the whole queue"));
  const order = tabs("Order", ["oldest", "newest"].map((name) => [`${name === "oldest" ? "Oldest" : "Newest"} first`, here({ order: name, ...fromStart }), name === (query.order ?? "oldest")]));
  const reveal = drift && me.roles.includes("payload") && !readsPayloads(me) && button("Show changes", () => go(here({})), "small");
  const list = live(SECONDS, () => toDecideOn(() => loadQueue({ ...query, row: currentQuery().row })), draw);
  return h("div", "worklist", card(drift ? `${itemsName()} to decide` : "Open dead letters", [back, status, list], reveal, order), work.bar);
}

/** @param {Api["ReviewItem"]} item */
function partnerCell({ partner, scope, flow }) {
  if (partner.startsWith("flow/")) return scopeName(scope, flow);
  return [fileName(partnerName(partner)), h("small", {}, scopeName(scope, flow))];
}

/** The row of a feed stands for all its waiting files. @param {Api["Identity"]} me @param {Api["ReviewItem"]} item */
function feedTools(me, item) {
  if (!item.copies) return null;
  const answer = me.roles.includes("operate") && button("Answer once…", () => askAboutFeed(item), "small");
  return h("div", "feed-tools", answer, link(feedUrl(item), `${counted(item.copies, "file")} waiting`));
}

/** @param {View["query"]} query @param {Element} status */
async function releaseMatching(query, status) {
  if (status.querySelector("[aria-busy]")) return;
  fill(status, loading());
  try {
    const { items: all, next } = await loadAll(query);
    fill(status, next && notice("info", `These are the oldest ${number(all.length)}. Repeat it for the others.`));
    if (all.length > 0 && status.isConnected) operate("release", all, undefined, selectionOf(filterOf(query)));
  } catch (error) {
    fill(status, failure(error));
  }
}

/** @param {View} view */
function gaps({ me }) {
  const work = worklist(me, ["dismiss"]);
  /** @type {Column<Api["GapItem"]>[]} */
  const columns = [
    ...work.columns,
    { name: "Partition", value: (g) => `${g.topic ?? g.topicId}/${g.partition}` },
    { name: "From offset", kind: "number", value: (g) => g.from },
    { name: "Before offset", kind: "number", value: (g) => g.to },
    { name: "Cause", kind: "wide", value: (g) => g.kind, cell: (g) => [code(g.kind), h("small", {}, g.note)] },
    { name: "Found", value: (g) => g.foundAt, cell: (g) => time(g.foundAt) },
  ];
  const none = empty("ok", "No open gaps", "A gap is a range of raw offsets that will never get an output.");
  const source = (cursor = "") => get("/v1/gaps", { state: "open", cursor });
  return h("div", "worklist", card("Open gaps", live(SECONDS, source, (first) => listing("gaps", source, columns, none, { first, after: work.attach }))), work.bar);
}
