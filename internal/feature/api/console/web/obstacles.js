import { Refusal } from "./dialog.js";
import { fill, h } from "./dom.js";
import { counted } from "./format.js";
import { itemName, problemText } from "./requests.js";
import { NEVER_IN_BULK, tally } from "./safeguards.js";
import { field, notice } from "./ui.js";

/** @typedef {import("./requests.js").Outcome} Outcome */

/** Whether the server would send a copy only with `again`. @param {Outcome} result */
const needsAgain = ({ problem, deliveredAt, repeated, state }) => (problem ? Boolean(deliveredAt) : repeated && state === "released");

/** @param {Outcome} result */
const why = ({ problem }) => (problem ? problemText(problem) : "This content has been released already");

/**
 * Shows what the server would refuse, and offers a box for what it would send nevertheless.
 * @param {import("./operations.js").Item[]} items
 */
export function obstacles(items) {
  const [warning, box] = [h("div", "slot"), h("div", "slot")];
  /** The places that cannot be acted on, and those that need the box. @type {Set<string | undefined>[]} */
  const [refused, again] = [new Set(), new Set()];

  /** Returns whether there are any. @param {Outcome[]} results of a dry run, one for each item */
  function show(results) {
    const named = results.map((result, i) => ({ ...result, item: items[i] }));
    const doubtful = named.filter(needsAgain);
    const onlyAlone = (/** @type {Outcome} */ r) => items.length > 1 && NEVER_IN_BULK.includes(r.cautionCode ?? ""); // the safeguard lists those
    const failing = named.filter((r) => r.problem && !needsAgain(r) && !onlyAlone(r));
    for (const r of doubtful) again.add(r.item.place);
    for (const r of failing) refused.add(r.item.place);
    if (items.length === 1 && failing.length === 1) throw new Refusal(`${why(failing[0])}.`);

    /** @param {typeof named} some @param {string} title */
    const list = (some, title) => some.length > 0 && notice("warn", h("strong", {}, title), tally(some.map((r) => `${itemName(r.item)}: ${why(r)}`)));
    const alone = items.length === 1 && doubtful.length === 1;
    fill(
      warning,
      list(failing, `${counted(failing.length, "item")} will be left out.`),
      alone ? notice("warn", `${why(doubtful[0])}.`) : list(doubtful, `Without a tick in the box, ${counted(doubtful.length, "item")} will not be sent.`),
    );
    const label = `Send ${alone ? "it" : "those"} even if this content has been delivered before, or replaces a newer version`;
    fill(box, doubtful.length > 0 && field(label, { type: "checkbox", name: "again", required: doubtful.length + failing.length === items.length }));
    return warning.hasChildNodes();
  }

  return { warning, box, refused, again, show };
}
