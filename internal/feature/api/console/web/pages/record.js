import { get } from "../api.js";
import { archiveNotices, purgeNotice } from "../archive.js";
import { readsPayloads } from "../change.js";
import { diff } from "../diff.js";
import { fill, h } from "../dom.js";
import { atLeast, isOtherDocument, isUnsent, messageName, neighborTitle, number, repeatsRejected, scopeName } from "../format.js";
import { poll } from "../live.js";
import { currentQuery, refresh, remember, replace, url } from "../navigation.js";
import { operationButtons } from "../operations.js";
import { contextOf, filterOf, itemUrl, loadQueue, positionOf, rowCount } from "../queue.js";
import { itemOf, rejectButton } from "../rejections.js";
import { hasOwnID, isChangedCopy, remedyLink } from "../retries.js";
import { toDecideOn } from "../shown.js";
import { badge, button, card, code, empty, evidenceLink, facts, failure, heading, later, lead, link, notice, shortcut, sourceName, technical, timeFacts } from "../ui.js";

const SECONDS = 10;
const titles = { NEW: "First copy", SEEN: "Identical resend", DRIFT: "Changed resend", INVALID: "Dead letter" };

/** One record with its verdict and payload. @param {View} view @param {string} place */
export async function record({ me, query }, place) {
  const { archive } = query;
  const [explanation, queue] = await toDecideOn(() => Promise.all([get("/v1/explain", { place, archive }), query.row ? neighbours(query, place) : undefined]));
  const r = explanation.place;
  if (!r || currentQuery().place !== place) return null;
  if (query.open) remember({ open: "" }); // from now on it stays, whoever decides it
  const back = () => replace(url("/review", queue ? { ...contextOf(query), at: place, row: queue.row } : { queue: r.status === "INVALID" && "invalid" }));
  if (queue && query.open && !queue.found) { // another reviewer was faster
    setTimeout(queue.next ?? back);
    return later(new Promise(() => {}));
  }
  const stored = r.sighting ?? r.registration;
  const own = itemOf(r);
  const item = own && { ...own, partner: r.partner, document: r.document, settled: r.settled, asIs: r.asIs };
  const bar = h(
    "div",
    { className: "actionbar", role: "group", ariaLabel: "Review actions" },
    queue && h("strong", {}, queue.position),
    h("div", "tools moves", shortcut("Review queue", "u", back, "quiet"), queue && [shortcut("Previous", "k", queue.previous, "quiet"), shortcut("Next", "j", queue.next, "quiet")]),
    h("div", "tools", rejectButton(me, r, { partner: r.partner, document: r.document }), item && operationButtons(me, item, false, queue && (queue.next ?? back))),
  );
  if (item?.state === "open") watch(bar, r);
  const parts = [payload(me, r), why(explanation, r, archive)];
  return [
    heading(
      [titleOf(r), badge(stateName(item))],
      r.partner ? h("span", "about", messageName({ ...r, scope: stored?.scope, sourceName: stored?.sourceName })) : code(place),
      stored && evidenceLink({ place, archive }),
    ),
    archiveNotices(explanation.skippedMonths),
    purgeNotice(explanation.purgedUntil),
    explanation.standing && lead(explanation.standing.words, item?.state === "open"),
    r.decision && notice("info", r.decision),
    r.redrivenAs && later(afterRedrive(r.redrivenAs)),
    advice(r),
    h("div", "worklist", h("div", "cards", r.status === "INVALID" ? parts.reverse() : parts), bar),
  ];
}

/** What became of a redriven dead letter. @param {string} place of its new record */
async function afterRedrive(place) {
  const { place: r, scope, key } = await get("/v1/explain", { place });
  const links = h("div", "tools", link(url("/review", { place }), "Show that record"), r?.status !== "INVALID" && key && link(url("/m", { scope, key }), "Show the timeline"));
  return notice("info", "It was checked again as ", code(place), ". ", r?.summary ?? "That record has no verdict yet.", links);
}

/** An item that an equal delivery has closed was itself never delivered. @param {import("../operations.js").Item | undefined} item */
function stateName(item) {
  if (item?.outcome === "delivered") return "closed";
  return ["queued", "observed"].find((name) => name === item?.outcome) ?? item?.state;
}

/** @param {Api["PlaceExplained"]} r */
function titleOf(r) {
  if ((r.sighting ?? r.registration)?.rejection) return "Rejected delivery";
  if (r.status === "DRIFT" && r.settled) return "Resend, already delivered";
  if (r.sighting && repeatsRejected(r.sighting)) return "Resend of a rejected version";
  if (r.sighting?.result === "new version") return "New version";
  if (r.reason === "drift.repeated") return "Resend that adds nothing";
  if (r.reason === "drift.equal_file") return "The same file again";
  if (r.reason === "empty_payload") return "Empty file";
  if (r.reason === "feed.counts") return "Delivered by an answer";
  if (r.reason === "feed.repeats") return "Held by an answer";
  if (isOtherDocument(r)) return "Another document";
  return neighborTitle(r) ?? (r.status ? titles[r.status] : "Record");
}

/** @param {Api["PlaceExplained"]} r */
function advice({ advice: text, settled, status, sighting }) {
  if (!text) return null;
  const mayBeRetry = status === "DRIFT" && !settled && sighting && isChangedCopy(sighting) && hasOwnID(sighting);
  const remedy = mayBeRetry && remedyLink(`${sighting.scope.split(":")[0]}:${sighting.flow}`);
  const box = notice(settled ? "ok" : "info", h("p", {}, h("strong", {}, "Advice: "), text, settled && ` ${settled}`, remedy));
  box.classList.add("advice");
  return box;
}

/** @param {Api["Explanation"]} explanation @param {Api["PlaceExplained"]} r @param {string} [archive] */
function why(explanation, r, archive) {
  const stored = r.sighting ?? r.registration;
  return card("Why this verdict", [
    r.summary && h("div", "prose", h("p", {}, r.summary)),
    facts({
      ...timeFacts(stored?.recordTime, r.sighting?.seenAt ?? r.registration?.firstSeenAt),
      Flow: scopeName(explanation.scope || r.sighting?.scope, stored?.flow),
      "Came as": sourceName(stored),
      "Equals a file from": r.sighting?.otherSender,
      "Came through": stored?.sourceService,
      Feed: stored?.feed && link(url("/feeds", { feed: stored.feed }), "Show its recent files"),
      "All copies": explanation.key && (r.status !== "INVALID" || r.sighting?.key) && link(url("/m", { scope: explanation.scope, key: explanation.key, archive }), "Show the timeline"),
    }),
    technical(r.words, !r.summary, facts({ Verdict: badge(r.status), Key: code(explanation.key), Reason: code(r.reason), Record: code(r.place), "SHA-256": code(stored?.payloadSha256) })),
  ]);
}

/** Draws the page again once someone else has decided the item. @param {Element} bar @param {Api["PlaceExplained"]} shown */
function watch(bar, shown) {
  const stateOf = (/** @type {Api["PlaceExplained"] | undefined} */ r) => (r?.sighting ?? r?.registration)?.rejection?.item ?? r?.sighting?.outcome;
  async function check() {
    if (!bar.isConnected) return;
    const { place: now } = await get("/v1/explain", { place: shown.place });
    if (bar.isConnected && stateOf(now) !== stateOf(shown) && !document.querySelector("dialog[open]")) refresh();
  }
  poll(bar, SECONDS, check, () => {}); // an action checks the state itself
}

/** An item's place in the queue that the URL describes. If it was closed meanwhile, its row has the next one. @param {View["query"]} query @param {string} place */
async function neighbours(query, place) {
  const [{ items }, counts] = await Promise.all([loadQueue(query), get("/v1/review/counts", filterOf(query))]);
  const index = positionOf(items, place, query.row);
  const found = items.at(index)?.place === place;
  const open = (/** @type {number} */ i) => items[i] && (() => replace(itemUrl(query, items[i].place, i, true)));
  const total = atLeast(query.feed ? counts.drifts + counts.deadLetters : rowCount(counts), counts.capped);
  const position = found ? `${number(index + 1)} of ${total}` : `${total} open`;
  return { found, row: index + 1, position, previous: open(index - 1), next: open(found ? index + 1 : index) };
}

/** @param {Api["Identity"]} me @param {Api["PlaceExplained"]} r */
function payload(me, r) {
  if (r.origin?.gate === "api") return card("Payload", empty("info", "No payload", "An API registration carries only a hash."));
  if (r.origin?.gate === "import") return card("Payload", empty("info", "No payload", "An import stores only a hash."));
  if (isUnsent(r)) return card("Payload", empty("info", "No payload", "The file has not left the gateway's folder."));
  if (!me.roles.includes("payload")) return card("Payload", empty("lock", "The payload is hidden", "Reading it requires the role payload."));
  const show = () => later(diff(r.place, (r.sighting ?? r.registration)?.payloadSha256, r.sighting?.status === "DRIFT", isOtherDocument(r)).catch((error) => card("Payload", failure(error))));
  if (readsPayloads(me)) return show();
  const slot = h("div", "slot");
  fill(slot, card("Payload", empty("lock", "Reading a payload is recorded in the audit log", button("Show payload", () => fill(slot, show())))));
  return slot;
}
