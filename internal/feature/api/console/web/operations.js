import { get, post } from "./api.js";
import { confirm, Refusal } from "./dialog.js";
import { fill, h } from "./dom.js";
import { askAboutFeed, isFeedItem } from "./feeds.js";
import { counted, isCutOff, isOtherDocument, isUnsent, number, partnerName, tenantName } from "./format.js";
import { hub } from "./hub.js";
import { url } from "./navigation.js";
import { obstacles } from "./obstacles.js";
import { byTitle } from "./queue.js";
import { follow, itemName, problemText, sendAll, summary, tryAll } from "./requests.js";
import { isChangedCopy, realChangesWarning } from "./retries.js";
import { changedAccounts, givenUp, NO_RESENDS, otherDocuments, tally } from "./safeguards.js";
import { shownAt } from "./shown.js";
import { button, link, loading, notice, shortcut, time } from "./ui.js";

/** @typedef {import("./requests.js").Outcome} Outcome */
/** @typedef {{place?: string, key?: string, state?: string, status?: string, outcome?: string, reason?: string, settled?: string, asIs?: boolean, feed?: string, copies?: number, otherSender?: string, sourceName?: string, payloadSha256?: string, origin?: Api["Origin"], partner?: string, scope?: string, document?: string, seenAt?: string, rejection?: Api["Rejection"], repeats?: Api["Rejection"]}} Item as the page shows it */
/** @typedef {keyof typeof operations} Operation */

export const operations = {
  release: { verb: "Release", effect: "Delivers each copy once. The receiver gets it in addition to the original. This cannot be undone." },
  redrive: { verb: "Redrive", effect: "Checks each dead letter again under today's rules. Those that are new are delivered." },
  dismiss: { verb: "Dismiss", effect: "Closes the review. Nothing is sent." },
};

const REJECTED = "drift.rejected";
const sendAgain = { verb: "Send again", effect: "Repeats each rejected delivery. Make sure that the cause of the rejection is fixed. This cannot be undone." };

/** A receiver may reject in any order, so rejected versions take the order in which they were delivered. @param {Item[]} items */
function oldestFirst(items) {
  const timeOf = (/** @type {Item} */ item) => (item.rejection ?? item.repeats)?.deliveredAt ?? item.seenAt ?? "";
  const offsetOf = (/** @type {Item} */ item) => Number((item.rejection ?? item.repeats)?.offset ?? 0);
  return [...items].sort((a, b) => timeOf(a).localeCompare(timeOf(b)) || offsetOf(a) - offsetOf(b));
}

/** Whether a copy's content has reached clean, as far as the page knows. @param {Item} item */
const delivered = (item) => item.state === "released" || item.outcome === "released" || item.status === "SEEN";

/** What a dialog acts on. @param {Item[]} items */
const subjectOf = (items) => (items.length === 1 ? h("strong", "about", itemName(items[0])) : tally(items.map(itemName)));

/**
 * Acts on items that are all in one state. The server refuses an item that has left it since the page was drawn,
 * or if somebody has decided about its message since.
 * @param {Operation} name @param {Item[]} chosen @param {() => unknown} [then] @param {Child} [selection] says how they were chosen
 */
export function operate(name, chosen, then, selection) {
  const items = oldestFirst(chosen);
  const words = name === "release" && items.every((item) => item.rejection) ? sendAgain : operations[name];
  const [first] = items;
  const guard = name === "release" ? changedAccounts(items) : otherDocuments(items);
  const found = obstacles(items);
  const since = shownAt();

  /** @returns {Promise<import("./requests.js").Expected>} */
  async function expected() {
    const expectState = first.payloadSha256 ? (first.state ?? "none") : "open"; // a gap has no payload
    if (name === "redrive") return { expectState };
    return { expectState, expectSha256: name === "release" && items.length === 1 ? first.payloadSha256 : undefined, unchangedSince: await since() };
  }

  const isPossible = (/** @type {Item} */ { place = "" }) => !found.refused.has(place) && !guard.excluded?.has(place);
  /** @param {Item} item @param {Record<string, string>} values */
  const isConfirmed = ({ place }, values) => (values.again || !found.again.has(place)) && (values.confirmed || items.length === 1 || !guard.risky.has(place));

  confirm({
    ...words,
    then,
    title: words === sendAgain ? `Send ${counted(items.length, "item")} again` : `${words.verb} ${counted(items.length, "item")}`,
    irreversible: name === "release",
    subject: [
      selection,
      subjectOf(items),
      name === "release" && first.state === "dismissed" && notice("warn", "This copy was dismissed. Release it only if that was a mistake."),
      name === "dismiss" && givenUp(items.filter((item) => item.rejection)),
      found.warning,
      guard.warning,
    ],
    fields: [guard.box, found.box],
    async check(report) {
      const results = await tryAll(name, items, report, await expected());
      const warned = [found.show(results), guard.show?.(results)];
      if (!items.some(isPossible)) throw new Refusal("No item of this selection is left to act on.");
      return warned.includes(true);
    },
    async send(attempt) {
      const sent = items.filter((item) => isPossible(item) && isConfirmed(item, attempt.values));
      const all = await sendInOrder(name, sent, found.again, attempt, await expected());
      const requested = new Set(sent);
      const left = items.filter((item) => !requested.has(item));
      const why = found.refused.size + found.again.size > 0 ? "Left out, for the reasons above" : `Left open, ${guard.why}`;
      return [left.length > 0 && notice("warn", `${why}: ${counted(left.length, "item")}.`, tally(left.map(itemName))), summary(all, attempt, items)];
    },
  });
}

/**
 * Sets `again` only for the items that the box has named, because it turns off every check of a delivery.
 * @param {Operation} name @param {Item[]} items @param {Set<string | undefined>} again places
 * @param {import("./dialog.js").Attempt} attempt @param {import("./requests.js").Expected} expected
 */
async function sendInOrder(name, items, again, attempt, expected) {
  /** @type {{again: boolean, places: string[]}[]} */
  const runs = [];
  for (const { place = "" } of items) {
    const last = runs.at(-1);
    if (last?.again === again.has(place)) last.places.push(place);
    else runs.push({ again: again.has(place), places: [place] });
  }

  /** @type {Outcome[]} */
  const all = [];
  for (const run of runs) {
    const common = { ...attempt.common, ...(run.again && { again: true }) };
    all.push(...(await sendAll(name, run.places, { ...attempt, common }, expected)));
  }
  return all;
}

/** Delivers a dead letter that the hub cannot open. @param {Item} item @param {() => unknown} [then] */
function releaseAsIs(item, then) {
  const isFile = hub.documents || Boolean(item.sourceName);
  const [fact, risk] = isFile
    ? ["The documents inside are neither checked nor remembered. ", "If one of them also comes in another file, the receiver gets it twice. Nobody compares their bank accounts."]
    : ["Its ID is neither checked nor remembered. ", "If the producer also sends it with its ID, the receiver gets it twice."];
  const expected = { expectSha256: item.payloadSha256, expectState: item.state };
  confirm({
    then,
    title: `Release this ${isFile ? "file" : "message"} as-is`,
    verb: "Release as-is",
    effect: "Delivers it once, unchanged. This cannot be undone.",
    irreversible: true,
    subject: [
      subjectOf([item]),
      notice("warn", h("strong", {}, fact), risk),
    ],
    async check(report) {
      const [result] = await tryAll("release", [item], report, { ...expected, asIs: true });
      if (result?.problem) throw new Refusal(`${problemText(result.problem)}.`);
      return false;
    },
    async send(asked) {
      const attempt = { ...asked, common: { ...asked.common, asIs: true } };
      const sent = await sendAll("release", [item.place ?? ""], attempt, expected);
      return summary(sent, attempt);
    },
  });
}

/** Says what a bulk action selects. @param {{tenant?: string, flow?: string, partner?: string, reason?: string, feed?: string}} filter */
export function selectionOf({ tenant, flow, partner, reason, feed }) {
  const parts = [tenant ? `Tenant ${tenantName(tenant)}` : "All tenants", flow && `flow ${flow}`, partner && `partner ${partnerName(partner)}`, reason && `reason ${reason}`, feed && "one feed"];
  return h("strong", "selection", parts.filter(Boolean).join(", "));
}

/**
 * Dismisses what matches a filter. Items that arrive after the preview stay open.
 * @param {{status: string, tenant?: string, flow?: string, partner?: string, reason?: string, feed?: string}} filter
 */
export function dismissMatching(filter) {
  const { reason: reasonCode, status, ...who } = filter;
  const shown = h("div", "preview");
  let [until, expected] = ["", 0];
  confirm({
    title: "Dismiss all that match",
    verb: "Dismiss all",
    effect: "Closes the review of these items, with an audit event for each. Nothing is sent. Items that arrive from now on stay open.",
    subject: selectionOf(filter),
    fields: shown,
    noDryRun: true,
    async check() {
      const counts = await countOpen(filter);
      until = counts.until;
      expected = counts.drifts + counts.deadLetters;
      fill(shown, preview(counts, reasonCode, await rejectedAmong(filter, counts)));
      return true; // nobody has read it yet
    },
    async send({ common: { reason }, report }) {
      let [total, more, queued, forbidden, others] = [0, true, 0, 0, 0];
      while (more && report(loading(`${number(total)} dismissed…`))) {
        const done = await post("/v1/review/dismiss", { ...who, status, reasonCode, until, reason });
        [total, more, queued, forbidden, others] = [total + done.dismissed, done.more, done.queued ?? 0, done.forbidden ?? 0, done.otherDocuments ?? 0];
      }
      const decided = more ? 0 : expected - total - others - queued - forbidden;
      return [
        notice(total > 0 ? "ok" : "info", `Done: ${counted(total, "item")}.`),
        decided > 0 && notice("warn", `Not dismissed, because somebody else has decided meanwhile: ${counted(decided, "item")}. `, link(url("/actions"), "The audit log says by whom.")),
        others > 0 && notice("warn", `Not dismissed, ${NO_RESENDS}: ${counted(others, "item")}.`),
        queued > 0 && notice("warn", `Not dismissed, because a release or redrive is queued: ${counted(queued, "item")}.`),
        forbidden > 0 && notice("warn", `Not dismissed, because you lack the role operate for their tenants: ${counted(forbidden, "item")}.`),
      ];
    },
  });
}

/** Counts what a bulk action would select. @param {Params} filter */
async function countOpen(filter) {
  const counts = await get("/v1/review/counts", { ...filter, groups: true });
  if (counts.drifts + counts.deadLetters === 0) throw new Refusal("No open item matches any more.");
  return counts;
}

/** @param {Params} filter @param {Api["ReviewCounts"]} counts */
async function rejectedAmong(filter, { reasons = [], until }) {
  if (!reasons.some((group) => group.reason === REJECTED)) return null;
  const { items, next } = await get("/v1/review", { ...filter, reason: REJECTED, until, limit: 500 });
  return givenUp(items.filter((item) => item.rejection ?? item.repeats), Boolean(next));
}

/** @param {Api["ReviewCounts"]} counts @param {string} [reasonCode] of the filter @param {Child} [rejected] */
function preview({ drifts, deadLetters, capped, forbidden = 0, partners = [], reasons = [], partnerCount = 0 }, reasonCode, rejected) {
  const others = reasons.find(isOtherDocument)?.count ?? 0;
  /** @param {string} name @param {number} count */
  const row = (name, count) => h("li", {}, name, h("span", "count", number(count)));
  return [
    notice("warn", h("strong", {}, `${capped ? "More than " : ""}${counted(drifts + deadLetters, "item")}`), hub.senders && ` of ${counted(partnerCount, "partner")}`),
    rejected,
    reasons.some(isChangedCopy) && realChangesWarning(),
    others > 0 && notice("warn", reasonCode ? "These are other documents, not resends. The receiver never gets a dismissed one." : `${number(others)} of them will stay open, ${NO_RESENDS}.`),
    forbidden > 0 && notice("warn", `${number(forbidden)} of them will stay open: you lack the role operate for their tenants.`),
    h("ul", { className: "outcomes", tabIndex: 0, ariaLabel: "Reasons" }, byTitle(reasons).map((g) => row(g.summary, g.count))),
    hub.senders && h("ul", { className: "outcomes", tabIndex: 0, ariaLabel: "Partners" }, partners.map((g) => row(`${partnerName(g.partner ?? "")} (${tenantName(g.tenant)})`, g.count))),
  ];
}

/** @param {string} reasonCode @param {string} [tenant] */
export function redriveAll(reasonCode, tenant) {
  const shown = h("div", "preview");
  let until = "";
  confirm({
    ...operations.redrive,
    title: `Redrive all open dead letters with ${reasonCode}`,
    subject: [selectionOf({ tenant }), shown],
    async check() {
      const counts = await countOpen({ status: "INVALID", reason: reasonCode, tenant });
      until = counts.until;
      fill(shown, preview({ ...counts, forbidden: 0 }, reasonCode));
      return true;
    },
    async send(attempt) {
      /** @type {Outcome[]} */
      const all = [];
      /** @type {Api["ResendResponse"] | undefined} */
      let page;
      do {
        page = await post("/v1/redrive", { reasonCode, tenant, until, expectState: "open", cursor: page?.next, ...attempt.common });
        all.push(...(await follow("redrive", page.items, attempt)));
      } while (page.next && attempt.report(loading(`${all.length} done…`)));
      return summary(all, attempt);
    },
  });
}

/** @param {Api["Registration"]} row */
export const isOpen = (row) => !row.closedAt && Date.parse(row.expiresAt) > Date.now();

/** @param {string} scope @param {string} key @param {string} name of its message */
export function reopen(scope, key, name) {
  const since = shownAt();
  const ends = h("div", "slot");
  const request = async (/** @type {object} */ common) => post("/v1/reopen", { scope, key, unchangedSince: await since(), ...common });
  confirm({
    title: "Reopen this key",
    verb: "Reopen",
    effect: "The next copy of this message will count as new, and be delivered. Copies that are already held stay held.",
    subject: [
      h("strong", "about", name),
      ends,
      notice("warn", "This forgets the document and its versions: the next copy passes unchecked, even with another bank account. If the receiver did not process a delivery, use Reject in the timeline."),
    ],
    async check() {
      const { state, expiresAt } = await request({ reason: "dry run", dryRun: true });
      if (state !== "open") throw new Refusal("It has been reopened already.");
      fill(ends, h("p", {}, "Otherwise its copies are held until ", time(expiresAt), "."));
      return false;
    },
    async send({ common }) {
      const { expiresAt } = await request(common);
      if (common.dryRun) return notice("info", "Dry run: the window would end now instead of ", time(expiresAt), ".");
      return notice("ok", "Done: the next copy is NEW.");
    },
  });
}

/**
 * The operations that apply to a held record.
 * @param {Api["Identity"]} me @param {Item} item @param {boolean} small for a table row, without keys @param {() => unknown} [then]
 */
export function operationButtons(me, item, small, then) {
  if (!me.roles.includes("operate") || ["correction", "lost", "queued", "observed", "redriven"].includes(item.outcome ?? "")) return null;
  const name = item.status === "INVALID" && !item.rejection ? "redrive" : "release";
  const dismissed = item.outcome === "dismissed";
  if (name === "redrive" && (delivered(item) || dismissed)) return null;
  /** @param {string} text @param {Operation} operation @param {boolean} main */
  function make(text, operation, main) {
    const onclick = () => operate(operation, [item], then);
    return small ? button(text, onclick, "small") : shortcut(text, operation[0], onclick, main ? "primary" : "");
  }
  const verb = item.rejection ? sendAgain.verb : operations[name].verb + (delivered(item) ? " again" : "");
  const sendingHelps = !item.settled && !isCutOff(item) && !isUnsent(item);
  return [
    item.state === "open" && !small && isFeedItem(item) && button("Answer once…", () => askAboutFeed(item)),
    item.state === "open" && make("Dismiss", "dismiss", !sendingHelps),
    item.asIs && button("Release as-is", () => releaseAsIs(item, then)),
    item.origin?.gate === "kafka" && !isUnsent(item) && make(verb, name, sendingHelps && !item.asIs && !delivered(item) && !dismissed),
  ];
}
