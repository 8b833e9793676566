import { get } from "../api.js";
import { archiveNotices } from "../archive.js";
import { diff } from "../diff.js";
import { fill, h } from "../dom.js";
import { url } from "../navigation.js";
import { operationButtons } from "../operations.js";
import { badge, button, card, code, empty, facts, heading, later, link, messageLink, notice, time } from "../ui.js";

const titles = { NEW: "First copy", SEEN: "Identical resend", DRIFT: "Changed resend", INVALID: "Dead letter" };

/** One record with its verdict and payload. @param {View} view @param {string} place */
export async function record({ me, query: { archive } }, place) {
  const explanation = await get("/v1/explain", { place, archive });
  const r = explanation.place;
  if (!r) return null;
  const stored = r.sighting ?? r.registration;
  const received = r.sighting?.seenAt ?? r.registration?.firstSeenAt;
  const details = facts({
    Scope: explanation.scope,
    Received: received && time(received),
    Source: stored?.sourceService,
    Reason: code(r.reason),
    Record: code(place),
    "SHA-256": code(stored?.payloadSha256),
  });
  return [
    heading(
      [r.status ? titles[r.status] : "Record", badge(r.status), badge(r.sighting?.state)],
      messageLink(explanation, archive) || code(place),
      link(url("/review", { queue: r.status === "INVALID" && "invalid" }), "Review queue", "button quiet"),
      r.sighting && operationButtons(me, r.sighting),
    ),
    archiveNotices(explanation.skippedMonths),
    card("Payload", payload(me, r)),
    card("Why this verdict", [h("div", "prose", r.words.map((words) => h("p", {}, words))), details]),
  ];
}

/** @param {Api["Identity"]} me @param {Api["PlaceExplained"]} r */
function payload(me, r) {
  if (r.origin?.gate === "api") return empty("info", "No payload", "An API registration carries only a hash.");
  if (!me.roles.includes("payload")) return empty("lock", "The payload is hidden", "Reading it requires the role payload.");
  // Reading is audited, so a link from elsewhere must not trigger it.
  if (history.state) return later(compare(r));
  const slot = h("div");
  fill(slot, empty("lock", "Reading a payload is recorded in the audit log", button("Show payload", () => fill(slot, later(compare(r))))));
  return slot;
}

/** @param {Api["PlaceExplained"]} r */
async function compare({ place, sighting, registration }) {
  const copy = { place, payloadSha256: (sighting ?? registration)?.payloadSha256 };
  if (sighting?.status !== "DRIFT") return diff(copy);
  const { scope, key, rowKey = key, rowFirstSeenAt: since } = sighting;
  const { items } = await get("/v1/history", { scope, key: rowKey, since });
  const original = items.find((event) => event.registration && event.at === since)?.registration;
  if (original?.origin.gate === "kafka") return diff(copy, original);
  return [notice("warn", "The original cannot be shown: it was imported, registered over the API or archived."), await diff(copy)];
}
