import { describe, post } from "./api.js";
import { bankWarning } from "./change.js";
import { fill, h } from "./dom.js";
import { counted, isOtherDocument, messageName, number } from "./format.js";
import { field, loading, notice } from "./ui.js";

/**
 * Keeps risky items out of an action until the reviewer ticks a box.
 * @typedef {object} Safeguard
 * @property {Child} warning
 * @property {Child} box named "confirmed"
 * @property {Set<string | undefined>} risky places
 * @property {string} why they were left out
 * @property {import("./dialog.js").Action["check"]} [check]
 *
 * @typedef {import("./operations.js").Item} Item
 */

const CHECKED_AT_ONCE = 25;
const MAX_NAMED = 5;

/** The server compares the accounts, so that it does not matter what the page has loaded or the reviewer may read. @param {Item[]} items @returns {Safeguard} */
export function changedAccounts(items) {
  const warning = h("div", { className: "slot", ariaLive: "assertive" });
  const box = h("div", "slot");
  /** @type {Safeguard["risky"]} */
  const risky = new Set();

  /** @param {(progress: Child) => boolean} report */
  async function check(report) {
    /** @type {Api["ResendResult"][]} */
    const all = [];
    while (all.length < items.length && report(loading(`Checking bank accounts: ${number(all.length)} of ${number(items.length)}…`))) {
      const places = items.slice(all.length, all.length + CHECKED_AT_ONCE).map((item) => item.place);
      all.push(...(await post("/v1/release", { places, reason: "dry run", dryRun: true })).items);
      const outage = all.find((r) => (r.problem?.status ?? 0) >= 500)?.problem;
      if (outage) throw new Error(describe(outage));
    }
    for (const r of all) if (r.bankAccount === "changed" || (r.bankAccount === "unchecked" && items.length > 1)) risky.add(r.place);
    const named = all.map((r, i) => ({ ...r, name: items[i].partner ? messageName(items[i]) : r.place }));
    const doubtful = named.filter((r) => r.caution);
    for (const r of doubtful) if (items.length > 1) risky.add(r.place);
    if (doubtful.length > 0) guard.why = "because each needs a decision of its own";
    fill(warning, bankWarning(named), doubtful.length > 0 && cautionWarning(doubtful));
    const verified = doubtful.length > 0 ? "each of them, and its account" : "their accounts";
    const label = items.length === 1 ? "The partner has confirmed the new account" : `Release those too: I have verified ${verified}`;
    fill(box, risky.size > 0 && field(label, { type: "checkbox", name: "confirmed", required: risky.size === items.length }));
    return warning.hasChildNodes();
  }

  const guard = { warning, box, risky, check, why: "because the bank account has changed or could not be checked" };
  return guard;
}

/** @param {{name: string, caution?: string}[]} results */
function cautionWarning(results) {
  const lines = results.slice(0, MAX_NAMED).map((r) => h("li", {}, h("bdi", {}, r.name), `: ${r.caution}`));
  return notice("warn", h("strong", {}, `Check ${counted(results.length, "item")} first.`), h("ul", {}, lines, results.length > MAX_NAMED && h("li", {}, "and more")));
}

export const NO_RESENDS = "because another document under a used number is no resend";

/** @param {Item[]} items @returns {Safeguard} */
export function otherDocuments(items) {
  const risky = new Set(items.filter((item) => isOtherDocument(item) && !item.settled).map((item) => item.place));
  const fact = items.length === 1 ? "This is another document, not a resend. " : `Other documents, not resends: ${counted(risky.size, "item")}. `;
  return {
    risky,
    why: NO_RESENDS,
    warning: risky.size > 0 && notice("warn", h("strong", {}, fact), "The receiver never gets a dismissed one."),
    box: risky.size > 0 && field(items.length === 1 ? "Dismiss it anyway" : "Dismiss those too", { type: "checkbox", name: "confirmed", required: risky.size === items.length }),
  };
}
