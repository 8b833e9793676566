import { bankWarning } from "./change.js";
import { fill, h } from "./dom.js";
import { counted, isOtherDocument, number } from "./format.js";
import { itemName } from "./requests.js";
import { field, notice } from "./ui.js";

/**
 * Keeps risky items out of an action until the reviewer ticks a box.
 * @typedef {object} Safeguard
 * @property {Child} warning
 * @property {Child} box named "confirmed"
 * @property {Set<string | undefined>} risky places
 * @property {Set<string>} [excluded] places that the box does not bring back
 * @property {string} why they were left out
 * @property {(results: import("./requests.js").Outcome[]) => boolean} [show] takes a dry run, and returns whether it has shown a warning
 *
 * @typedef {import("./operations.js").Item} Item
 */

export const NEVER_IN_BULK = ["equal_copy", "followed", "payment", "other_flow", "other_year"];
const PAYMENTS = "A release sends all its payments again, also the unchanged ones. If the bank has executed the earlier file, they are paid twice.";

/** The server compares the accounts, so that it does not matter what the page has loaded or the reviewer may read. @param {Item[]} items @returns {Safeguard} */
export function changedAccounts(items) {
  const warning = h("div", { className: "slot", ariaLive: "assertive" });
  const box = h("div", "slot");
  /** @type {Safeguard["risky"]} */
  const risky = new Set();
  /** One tick must not send every copy of a loop. @type {Set<string>} */
  const excluded = new Set();

  /** @param {import("./requests.js").Outcome[]} all */
  function show(all) {
    for (const r of all) if (r.bankAccount === "changed" || (r.bankAccount === "unchecked" && items.length > 1)) risky.add(r.place);
    const named = all.map((r, i) => ({ ...r, name: itemName(items[i]) }));
    const doubtful = named.filter((r) => r.caution);
    for (const r of items.length > 1 ? doubtful : []) {
      if (NEVER_IN_BULK.includes(r.cautionCode ?? "")) excluded.add(r.place);
      else risky.add(r.place);
    }
    for (const place of excluded) risky.delete(place);
    if (doubtful.length > 0) guard.why = "because each needs a decision of its own";
    const staying = doubtful.filter((r) => excluded.has(r.place));
    const payments = items.length === 1 && all[0]?.cautionCode === "payment";
    const toCheck = doubtful.filter((r) => !excluded.has(r.place) && !payments);
    fill(
      warning,
      payments && notice("warn", h("strong", {}, "This is a changed payment file. "), PAYMENTS),
      cautionWarning(`${counted(staying.length, "item")} can only be released alone, and will stay open.`, staying),
      bankWarning(items.length > 1 ? named.filter((r) => !excluded.has(r.place)) : all),
      cautionWarning(`Check ${counted(toCheck.length, "item")} first.`, toCheck),
      items.length > 1 && risky.size > 0 && h("p", {}, `Without a tick in the box, ${number(excluded.size + risky.size)} of ${counted(items.length, "item")} will stay open.`),
    );
    const ticked = toCheck.length > 0 ? "that I have checked, including the account" : "whose account I have verified";
    const label = items.length === 1 ? "The partner has confirmed the new account" : `Also release the ${counted(risky.size, "item")} ${ticked}`;
    fill(
      box,
      payments && field("The bank or receiver has not executed the earlier file, and will not", { type: "checkbox", name: "unpaid", required: true }),
      risky.size > 0 && field(label, { type: "checkbox", name: "confirmed", required: risky.size + excluded.size === items.length }),
    );
    return warning.hasChildNodes();
  }

  const guard = { warning, box, risky, excluded, show, why: "because the bank account has changed or could not be checked" };
  return guard;
}

/** @param {string} title @param {{name: string, caution?: string}[]} results */
function cautionWarning(title, results) {
  return results.length > 0 && notice("warn", h("strong", {}, title), tally(results.map((r) => `${r.name}: ${r.caution}`)));
}

/** Lists equal lines once, with their number, so that the copies of a loop hide nothing. @param {string[]} lines */
export function tally(lines) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const line of lines) counts.set(line, (counts.get(line) ?? 0) + 1);
  const rows = [...counts].map(([line, n]) => h("li", {}, n > 1 && `${number(n)} × `, line));
  return h("ul", { className: "tally", tabIndex: 0 }, rows);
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

/** Names the rejected deliveries that a dismissal gives up. @param {Item[]} rejected @param {boolean} [more] than those */
export function givenUp(rejected, more) {
  const count = `${more ? "more than " : ""}${number(rejected.length)} rejected ${rejected.length === 1 ? "delivery" : "deliveries"}`;
  return rejected.length > 0 && notice("warn", h("strong", {}, `This gives up ${count}. `), "The receiver has not processed such a message, and the partner may never resend it.", tally(rejected.map(itemName)));
}
