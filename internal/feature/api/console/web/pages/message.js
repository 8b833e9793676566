import { get } from "../api.js";
import { archiveNotices, purgeNotice } from "../archive.js";
import { h } from "../dom.js";
import { decoded, isOtherDocument, neighborTitle, number, repeatsRejected, scopeName, senderOf } from "../format.js";
import { hub, hubLearned } from "../hub.js";
import { live } from "../live.js";
import { url } from "../navigation.js";
import { isOpen, reopen } from "../operations.js";
import { itemButtons, itemOf, rejectButton } from "../rejections.js";
import { itemName } from "../requests.js";
import { toDecideOn } from "../shown.js";
import { listing } from "../table.js";
import { badge, button, card, code, empty, evidenceLink, facts, heading, idColumn, keyText, lead, link, messageLink, notice, outcome, partyColumns, received, sourceName, technical, time, timeFacts } from "../ui.js";

/** @typedef {Api["HistoryEvent"]} HistoryEvent */

/** The timeline of one key. @param {View} view */
export async function message({ me, query: { scope, key, archive, reads } }) {
  if (!scope || !key) return notice("FAIL", "This link lacks a scope or a key. ", link(url("/search"), "Search for the message"));
  await hubLearned();
  // Working the queue reads payloads, and those audit events would bury the copies.
  const source = async (cursor = "") => {
    const page = await get("/v1/history", { scope, key, archive, cursor, limit: 500 });
    return { ...page, items: page.items.filter((event) => reads || event.action?.kind !== "payload") };
  };
  // The timeline stands without the explanation, which is 404 for an unknown key.
  const load = () => toDecideOn(() => Promise.all([source(), get("/v1/explain", { scope, key, archive }).catch(() => null)]));
  // The archive does not change, and reading it is slow.
  return live(archive ? 3600 : 15, load, async ([first, explanation]) => {
    const row = first.items.findLast((event) => event.registration)?.registration;
    const mayReopen = me.roles.includes("operate") && (first.next || (row && isOpen(row)));
    const sender = decoded(senderOf(first.key)) || row?.sender;
    const none = empty("search", "No events", "The ledger has nothing under this scope and key.");
    const timeline = await listing("timeline", source, columns(me, first, archive), none, { first });
    const sentences = [explanation?.next ?? [], explanation?.items.map((item) => item.words) ?? []].flat();
    return [
      heading([decoded(first.document), sender && ` from ${sender}`], `Message in ${scopeName(first.scope)}`, first.items.length > 0 && evidenceLink({ scope, key, archive })),
      archiveNotices(first.skippedMonths),
      purgeNotice(first.purgedUntil),
      explanation?.standing && standing(me, explanation.standing, nameOf(first), archive),
      card("Timeline", h("div", "timeline", timeline), link(url("/m", { scope, key, archive, reads: !reads && "show" }), reads ? "Hide payload reads" : "Show payload reads")),
      first.items.length > 0 && h("section", "card", technical(sentences, false, row && details(row))),
      mayReopen && h("div", "tools", button("Reopen", () => reopen(scope, key, itemName({ ...nameOf(first), scope, key })), "quiet")),
    ];
  });
}

/** @param {Api["History"]} history */
const nameOf = ({ document, key }) => ({ document, partner: senderOf(key) });

/** @param {Api["Identity"]} me @param {Api["Standing"]} standing @param {import("../rejections.js").Name} name @param {string} [archive] */
function standing(me, { words, copy }, name, archive) {
  const item = copy && itemOf(copy);
  if (!copy || !item) return lead(words, false);
  const action = item.rejection ? itemButtons(me, copy, name) : link(url("/review", { place: item.place, archive }), "Decide", "button small");
  return lead(words, item.state === "open", action);
}

/** @param {Api["Registration"]} row */
function details(row) {
  return facts({
    ...timeFacts(row.recordTime, row.firstSeenAt),
    "Last copy processed": time(row.lastSeenAt),
    [isOpen(row) ? "Window ends" : "Window ended"]: [time(row.closedAt ?? row.expiresAt), row.closedBy && ` (${row.closedBy})`],
    "Later copies": `${number(row.retryCount)}, of which ${number(row.driftCount)} changed`,
    "Sent to clean": badge(row.forwarded),
    Key: keyText(row.key),
    Envelope: row.envelope,
    "Alias of": messageLink({ scope: row.scope, key: row.aliasOf }),
    "dedup-id": code(row.id),
    "SHA-256": code(row.payloadSha256),
    "Hash of the content": code(row.canonicalSha256),
  });
}

/** @param {Api["Identity"]} me @param {Api["History"]} message @param {string} [archive] @returns {Column<HistoryEvent>[]} */
function columns(me, message, archive) {
  const { scope, key } = message;
  const recordTime = (/** @type {HistoryEvent} */ e) => (e.registration ?? e.sighting)?.recordTime;
  const kind = (/** @type {HistoryEvent} */ e) => e.sighting?.status ?? e.action?.kind ?? "NEW";
  const place = (/** @type {HistoryEvent} */ e) => (e.registration ?? e.sighting ?? e.action)?.place;
  const buttons = (/** @type {HistoryEvent} */ e) => [
    !e.action && place(e) && link(url("/review", { place: place(e), archive }), kind(e) === "DRIFT" ? "Compare" : "Inspect", "button small"),
    rejectButton(me, e, nameOf(message), "small"),
    e.sighting && !e.sighting.rejection && itemButtons(me, e, nameOf(message)),
  ];
  return [
    { name: "Key", kind: "csv", value: () => key },
    ...partyColumns(() => ({ scope, key })),
    { name: "Processed", value: (e) => e.at, cell: (e) => h("span", `swatch ${e.sighting?.result ?? kind(e)}`, time(e.at)) },
    { name: "Received", kind: "time", value: recordTime, cell: (e) => !e.action && received(recordTime(e)) },
    { name: "Event", value: kind, cell: (e) => badge(e.registration ? "accepted" : (e.sighting?.result ?? kind(e))) },
    { name: "What happened", kind: "wide", value: describe, cell: (e) => [describe(e), h("small", {}, sourceName(e.registration ?? e.sighting))] },
    { name: "Record", kind: "csv", value: place },
    { name: "SHA-256", kind: "csv", value: (e) => (e.registration ?? e.sighting)?.payloadSha256 },
    { name: "Channel", head: hub.documents ? "Channel" : "Flow", value: (e) => (e.registration ?? e.sighting)?.flow },
    { name: "Name", kind: "csv", value: (e) => (e.registration ?? e.sighting)?.sourceName },
    idColumn((/** @type {Api["HistoryEvent"]} */ e) => e.registration ?? e.sighting ?? { key }),
    { name: "", kind: "buttons", cell: buttons },
  ];
}

/** @param {HistoryEvent} event */
function describe({ registration, sighting, action }) {
  if (action?.kind === "payload") return `${action.actor} read the payload`;
  if (action) return `${action.actor}: ${action.reason}${Object(action.detail).outcome === "failed" ? " (failed)" : ""}`;
  const source = (registration ?? sighting)?.sourceService;
  const what = { SEEN: "Resent", DRIFT: sighting?.result === "new version" ? "Changed" : "Resent with a different payload", INVALID: "Unreadable" };
  const parts = [
    sighting ? (isOtherDocument(sighting) ? "Another document under this number" : (neighborTitle(sighting) ?? what[repeatsRejected(sighting) ? "SEEN" : sighting.status])) : "Accepted as the first copy",
    source && `from ${source}`,
    sighting?.status === "INVALID" && sighting.reason,
    outcome(sighting ?? registration ?? {}).replace(/^./, (first) => first.toLowerCase()),
  ];
  return parts.filter(Boolean).join(", ");
}
