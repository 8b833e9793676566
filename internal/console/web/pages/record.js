import { get } from "../api.js";
import { archiveNotices } from "../archive.js";
import { readsPayloads } from "../change.js";
import { diff } from "../diff.js";
import { fill, h } from "../dom.js";
import { atLeast, decoded, number, partnerName } from "../format.js";
import { replace, url } from "../navigation.js";
import { operationButtons } from "../operations.js";
import { contextOf, filterOf, itemUrl, loadQueue } from "../queue.js";
import { badge, button, card, code, empty, evidenceLink, facts, heading, later, messageLink, shortcut, timeFacts } from "../ui.js";

const titles = { NEW: "First copy", SEEN: "Identical resend", DRIFT: "Changed resend", INVALID: "Dead letter" };

/** One record with its verdict and payload. @param {View} view @param {string} place */
export async function record({ me, query }, place) {
  const { archive } = query;
  const [explanation, queue] = await Promise.all([get("/v1/explain", { place, archive }), query.row ? neighbours(query, place) : undefined]);
  const r = explanation.place;
  if (!r) return null;
  const stored = r.sighting ?? r.registration;
  const details = facts({
    Scope: explanation.scope,
    ...timeFacts(stored?.recordTime, r.sighting?.seenAt ?? r.registration?.firstSeenAt),
    Source: stored?.sourceService,
    Reason: code(r.reason),
    Record: code(place),
    "SHA-256": code(stored?.payloadSha256),
  });
  const item = queue?.item;
  const back = () => replace(url("/review", queue ? { ...contextOf(query), at: place, row: queue.row } : { queue: r.status === "INVALID" && "invalid" }));
  const bar = h(
    "div",
    { className: "actionbar", role: "group", ariaLabel: "Review actions" },
    queue && h("strong", {}, queue.position),
    h("div", "tools moves", shortcut("Review queue", "u", back, "quiet"), queue && [shortcut("Previous", "k", queue.previous, "quiet"), shortcut("Next", "j", queue.next, "quiet")]),
    h("div", "tools", r.sighting && operationButtons(me, r.sighting, false, queue && (queue.next ?? back))),
  );
  return [
    heading(
      [r.status ? titles[r.status] : "Record", badge(r.status), badge(r.sighting?.outcome === "queued" ? "queued" : r.sighting?.state)],
      [item && h("span", "about", decoded(item.document) && `${decoded(item.document)} from `, partnerName(item.partner)), messageLink(explanation, archive) || code(place)],
      stored && evidenceLink({ place, archive }),
    ),
    archiveNotices(explanation.skippedMonths),
    h("div", "worklist", h("div", "cards", card("Payload", payload(me, r)), card("Why this verdict", [h("div", { className: "prose", tabIndex: 0 }, r.words.map((words) => h("p", {}, words))), details])), bar),
  ];
}

/** An item's place in the queue that the URL describes. If it was closed meanwhile, its row has the next one. @param {View["query"]} query @param {string} place */
async function neighbours(query, place) {
  const [{ items }, counts] = await Promise.all([loadQueue(query), get("/v1/review/counts", filterOf(query))]);
  const found = items.findIndex((item) => item.place === place);
  const index = found < 0 ? Math.min(Number(query.row) - 1 || 0, items.length) : found;
  const open = (/** @type {number} */ i) => items[i] && (() => replace(itemUrl(query, items[i].place, i)));
  const total = atLeast(counts.drifts + counts.deadLetters, counts.capped);
  const position = found < 0 ? `${total} open` : `${number(found + 1)} of ${total}`;
  return { item: items.at(found < 0 ? items.length : found), row: index + 1, position, previous: open(index - 1), next: open(found < 0 ? index : index + 1) };
}

/** @param {Api["Identity"]} me @param {Api["PlaceExplained"]} r */
function payload(me, r) {
  if (r.origin?.gate === "api") return empty("info", "No payload", "An API registration carries only a hash.");
  if (!me.roles.includes("payload")) return empty("lock", "The payload is hidden", "Reading it requires the role payload.");
  const show = () => later(diff(r.place, (r.sighting ?? r.registration)?.payloadSha256, r.sighting?.status === "DRIFT"));
  if (readsPayloads(me)) return show();
  const slot = h("div");
  fill(slot, empty("lock", "Reading a payload is recorded in the audit log", button("Show payload", () => fill(slot, show()))));
  return slot;
}
