import { get } from "./api.js";
import { fill, h } from "./dom.js";
import { counted, isOtherDocument, number } from "./format.js";
import { table } from "./table.js";
import { notice } from "./ui.js";

const IN_A_ROW = 3;

/** In characters: what a row has room for of two values together, and what it shows of each otherwise. */
const [ROOM, EXCERPT, BEFORE_DIFFERENCE] = [80, 28, 10];

/** What changed, by record, hash and what it was compared with. Each read is audited, so the queue repeats none. @type {Map<string, Api["Diff"]>} */
const known = new Map();

/** @param {Api["ReviewItem"]} item */
const idOf = ({ place, payloadSha256, revision = 0 }) => `${place} ${payloadSha256} ${revision}`;

/** @param {string} place @param {boolean} compare with its original */
export const readDiff = (place, compare) => get("/v1/diff", { place, original: compare && "auto" });

/** @type {WeakMap<Element, () => Promise<void>>} */
const loaders = new WeakMap();
const inSight = new WeakSet();
let turn = Promise.resolve();

const observer = new IntersectionObserver((entries) => {
  for (const { target, isIntersecting } of entries) {
    inSight[isIntersecting ? "add" : "delete"](target);
    if (!target.isConnected) observer.unobserve(target);
    if (isIntersecting) turn = turn.then(() => (target.isConnected && inSight.has(target) ? loaders.get(target)?.() : undefined));
  }
});

/** Whether the list may read payloads. A link from elsewhere must not cause audit events. @param {Api["Identity"]} me */
export const readsPayloads = (me) => me.roles.includes("payload") && Boolean(history.state);

/** @param {string | undefined} value @param {"old" | "new"} side @param {string} absent */
const valueOf = (value, side, absent) => (value ? h("bdi", `value ${side}`, value) : h("em", "muted", absent));

/** @param {Api["FieldChange"]} c */
const oldOf = (c) => c.kind !== "moved" && valueOf(c.old, "old", c.kind === "added" ? "absent" : "empty");

/** @param {Api["FieldChange"]} c */
const newOf = (c) => valueOf(c.new, "new", c.kind === "changed" ? "empty" : c.kind);

/** @param {Api["FieldChange"]} c */
const nameOf = (c) => [c.bankAccount && [h("span", "badge FAIL", "Bank account"), " "], h("bdi", "name", c.name)];

/**
 * Warns of bank accounts that have changed, or could not be checked.
 * @param {{bankAccount?: string, name?: string}[]} checks one for each item, named if there are several
 */
export function bankWarning(checks) {
  /** @param {string} result @param {string} level @param {string} fact @param {string} advice */
  function warn(result, level, fact, advice) {
    const found = checks.filter((c) => c.bankAccount === result);
    const names = found.filter((c) => c.name).map((c) => h("li", {}, h("bdi", {}, c.name)));
    const text = [h("strong", {}, fact, names.length > 0 ? ` in ${counted(found.length, "item")}. ` : ". "), advice];
    return found.length > 0 && h("div", `notice ${level}`, h("div", {}, text, names.length > 0 && h("ul", { className: "tally", tabIndex: 0 }, names)));
  }
  return [
    warn("changed", "FAIL", "The bank account or payee has changed", "This may be invoice fraud. Before you release it, confirm the account with the partner at a phone number that you already have."),
    warn("unchecked", "warn", "The bank account could not be checked", "If the document asks for money, compare its account with your own records before you release it."),
  ];
}

/** All listed changes. @param {Api["Diff"]} d */
export function changeTable({ changes = [], changeCount = 0 }) {
  /** @type {Column<Api["FieldChange"]>[]} */
  const columns = [
    { name: "Field", kind: "wide", cell: (c) => [nameOf(c), h("small", {}, h("bdi", {}, c.where))] },
    { name: "Before", cell: oldOf },
    { name: "This copy", cell: newOf },
  ];
  return changes.length > 0 && [
    h("div", { className: "changes", tabIndex: 0 }, table(columns, changes)),
    changeCount > changes.length && notice("warn", `Only the first ${changes.length} of ${number(changeCount)} changed fields are listed. Bank accounts come first.`),
  ];
}

/** Cuts long values, such as the lines of a text file, to the part around their first difference. @param {Api["FieldChange"]} c @returns {Api["FieldChange"]} */
function aroundDifference(c) {
  const [before, after] = [[...(c.old ?? "")], [...(c.new ?? "")]];
  if (c.kind !== "changed" || before.length + after.length <= ROOM) return c;

  const differsAt = before.findIndex((char, i) => char !== after[i]);
  const start = Math.max(0, (differsAt < 0 ? before.length : differsAt) - BEFORE_DIFFERENCE);
  const end = start + EXCERPT;
  const excerpt = (/** @type {string[]} */ chars) => (start > 0 ? "…" : "") + chars.slice(start, end).join("") + (end < chars.length ? "…" : "");
  return { ...c, old: excerpt(before), new: excerpt(after) };
}

/** @param {Api["Diff"]} d @param {string} reason */
function firstChanges({ changes = [], changeCount = 0, summary, notes }, reason) {
  if (changes.length === 0) return summary ? h("span", "field-change", summary) : [reason, h("small", {}, notes?.join(" "))];
  const lines = changes.slice(0, IN_A_ROW).map(aroundDifference).map((c) => h("div", { className: "field-change", title: c.where ?? "" }, nameOf(c), " ", c.kind !== "moved" && [oldOf(c), " → "], newOf(c)));
  return [lines, changeCount > IN_A_ROW && h("small", {}, `and ${counted(changeCount - IN_A_ROW, "more change")}`)];
}

/** Nearly every field of another document differs, and a rejected one waits whatever has changed. So only their account is of note. @param {Api["Diff"]} d @param {Api["ReviewItem"]} item */
function changesOf(d, item) {
  if (item.reason === "drift.equal_file") return item.summary;
  if (!isOtherDocument(item) && !item.rejection) return firstChanges(d, item.summary);
  const changes = d.changes?.filter((c) => c.bankAccount) ?? [];
  return [item.summary, changes.length > 0 && firstChanges({ ...d, changes, changeCount: changes.length }, "")];
}

/** Why an item is held. What only its payload can tell is read when its row comes into sight. @param {Api["Identity"]} me @param {Api["ReviewItem"]} item */
export function changeOf(me, item) {
  const cell = h("div", "change");
  const show = (d = known.get(idOf(item))) => fill(cell, d ? changesOf(d, item) : item.summary);
  const maySettle = item.status === "INVALID" || item.reason === "hash.not_comparable";
  const needsDiff = () => item.status === "DRIFT" && readsPayloads(me) && !known.has(idOf(item));
  show();
  if (item.origin.gate !== "kafka" || item.copies || !(maySettle || needsDiff())) return cell;
  loaders.set(cell, async () => {
    try {
      const r = maySettle ? (await get("/v1/explain", { place: item.place })).place : undefined;
      if (!r?.settled && needsDiff()) known.set(idOf(item), { ...(await readDiff(item.place, true)), rows: [] });
      if (r?.settled) fill(cell, h("span", "badge ok", "Can be dismissed"), " ", r.settled);
      else show();
      loaders.delete(cell);
    } catch (error) {
      fill(cell, item.summary, h("small", {}, error instanceof Error && error.message));
    }
  });
  observer.observe(cell);
  return cell;
}
