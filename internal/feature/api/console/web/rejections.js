import { post } from "./api.js";
import { confirm, Refusal } from "./dialog.js";
import { fill, h } from "./dom.js";
import { isOpen, operationButtons } from "./operations.js";
import { itemName } from "./requests.js";
import { shownAt } from "./shown.js";
import { button, code, notice } from "./ui.js";

/** @typedef {{registration?: Api["Registration"], sighting?: Api["SightingItem"]}} Copy */
/** @typedef {{document?: string, partner?: string}} Name of its message */

/** @param {Api["Identity"]} me */
const mayReject = (me) => me.roles.some((role) => role === "operate" || role === "reject");

/**
 * What a clerk can decide about a copy: its rejected delivery, or else the held copy itself.
 * @param {Copy} copy @returns {import("./operations.js").Item | undefined}
 */
export function itemOf({ registration, sighting }) {
  const stored = sighting ?? registration;
  const rejection = stored?.rejection;
  if (!stored || !rejection) return sighting;
  if (rejection.sentAgain || rejection.item === "repeated" || rejection.item === "held") return undefined;

  const { origin, payloadSha256, scope, key } = stored;
  const state = ["open", "dismissed"].find((name) => name === rejection.item);
  const place = origin.gate === "import" ? `import:${rejection.id}` : stored.place;
  return { place, scope, key, state, origin, payloadSha256, rejection };
}

/** The buttons for a copy in a list. @param {Api["Identity"]} me @param {Copy} copy @param {Name} name */
export function itemButtons(me, copy, name) {
  const item = itemOf(copy);
  return item && operationButtons(me, { ...item, ...name }, true);
}

/** The button that takes back a copy's delivery, if it has one. @param {Api["Identity"]} me @param {Copy} copy @param {Name} name @param {string} [kind] */
export function rejectButton(me, { registration: row, sighting }, name, kind) {
  const { place, rejection, origin, payloadSha256, scope, key } = sighting ?? row ?? {};
  const sent = sighting ? sighting.deliveredAt && !(sighting.outcome === "observed" && sighting.result === "resend") : row && isOpen(row) && row.forwarded !== "never";
  if (!sent || (rejection && !rejection.sentAgain) || origin?.gate === "api" || !mayReject(me)) return null;

  const delivery = origin?.gate === "kafka" ? { place } : { sha256: payloadSha256, tenant: scope?.split(":")[0] };
  return button("Reject", () => reject(delivery, { ...name, key }), kind);
}

/** The same for the delivery of a dropped file. @param {Api["Identity"]} me @param {{sha256: string, fileName: string, tenant?: string}} file */
export const rejectFileButton = (me, file) => mayReject(me) && button("Reject this file", () => reject(file, { sourceName: file.fileName }), "small");

/** @param {Partial<Api["RejectRequest"]>} delivery @param {import("./operations.js").Item} message */
function reject(delivery, message) {
  const since = shownAt();
  const subject = h("div", "slot");
  const request = async (/** @type {object} */ common) => post("/v1/reject", { ...delivery, unchangedSince: await since(), ...common });
  confirm({
    title: "Reject this delivery",
    verb: "Reject",
    effect: "Records that the receiver did not process it, and still wants it. Do not use this for a duplicate or a fraud. This cannot be undone.",
    irreversible: true,
    subject,
    async check() {
      const { repeated, scope, place } = await request({ reason: "dry run", dryRun: true });
      fill(subject, h("strong", "about", itemName({ ...message, scope, place })), h("p", "muted", "Delivered from ", code(place)));
      if (repeated) throw new Refusal("It has been rejected already.");
      return false;
    },
    async send({ common }) {
      const { repeated, itemState, warning } = await request(common);
      if (repeated) return notice("info", "Already rejected. Nothing was changed.");
      if (common.dryRun) return notice("info", "Dry run: this delivery would be taken back.");

      const waits = itemState === "open" || itemState === "held";
      return [notice("ok", waits ? "Done: it now waits under Review." : "Done. The receiver has a later delivery in its place."), warning && notice("warn", warning)];
    },
  });
}
