import { get } from "./api.js";
import { url } from "./navigation.js";

const [PAGE, MAX_PAGE, MAX_ROWS] = [100, 500, 5000];
const [ACCOUNTS_MS, MAX_ACCOUNTS] = [5000, 1000];
const SECTIONS = ["changes", "others", "feeds"];

/** @typedef {(cursor?: string, limit?: number) => Promise<import("./table.js").Page<Api["ReviewItem"]>>} Reader */

/** The review's filter, from the URL. @param {View["query"]} query */
export const filterOf = ({ queue, tenant, flow, partner, reason, feed }) => ({ status: queue === "invalid" ? "INVALID" : "DRIFT", tenant, flow, partner, reason, feed });

/** The parameters that the list and its items share. @param {View["query"]} query */
export const contextOf = ({ queue, tenant, flow, partner, reason, feed, order }) => ({ queue, tenant, flow, partner, reason, feed, order });

/** @param {View["query"]} query @param {string} place @param {number} index in the queue @param {boolean} [open] skip it if it is closed by then */
export const itemUrl = (query, place, index, open) => url("/review", { ...contextOf(query), place, row: index + 1, open });

/** The rows of a queue, in which each feed has one. @param {Api["ReviewCounts"]} counts */
export const rowCount = ({ drifts, deadLetters, feeds = 0, feedItems = 0 }) => drifts + deadLetters - feedItems + feeds;

/** Every item that matches, also each file of a feed. @param {View["query"]} query @returns {Reader} */
const itemsOf = (query) => (cursor, limit = PAGE) => get("/v1/review", { ...filterOf(query), order: query.order, cursor, limit });

/**
 * The queue's rows below those on top, section by section. A cursor is a section's index, and the server's cursor in it.
 * @param {View["query"]} query @param {Api["ReviewItem"][]} top @returns {Reader}
 */
export function rowsOf(query, top) {
  if (query.feed) return itemsOf(query);
  const onTop = new Set(top.map((item) => item.place));
  return async (from = "0 ", limit = PAGE) => {
    /** @type {Api["ReviewItem"][]} */
    const items = [];
    let index = Number(from.split(" ")[0]);
    let cursor = from.split(" ")[1];
    while (index < SECTIONS.length && items.length < limit) {
      const page = await sectionPage(query, SECTIONS[index], cursor, limit - items.length);
      items.push(...page.items.filter((item) => !onTop.has(item.place)));
      cursor = page.next ?? "";
      if (!cursor) index++;
    }
    return { items, next: index < SECTIONS.length ? `${index} ${cursor}` : null };
  };
}

/** @param {View["query"]} query @param {string} section @param {string} cursor @param {number} limit */
function sectionPage(query, section, cursor, limit) {
  const params = { ...filterOf(query), cursor, limit };
  return section === "feeds" ? get("/v1/review/feeds", params) : get("/v1/review", { ...params, section, order: query.order });
}

/** The filters for which the server is checking the copies below the page. @type {Set<string>} */
const checking = new Set();
/** Those for which it has not even answered about the page yet. @type {Set<string>} */
const slow = new Set();

/**
 * The items with a changed bank account. That needs Kafka, so the queue waits only for as many copies as it
 * shows, and not for long. Those further down move up at a later refresh.
 * @param {View["query"]} query @param {number} rows @returns {Promise<Api["ChangedAccounts"]>}
 */
async function changedAccounts(query, rows) {
  if (query.queue === "invalid" || query.feed) return { items: [], capped: false };
  const unfinished = { items: [], capped: true };
  const filter = filterOf(query);
  const id = JSON.stringify(filter);
  const check = (/** @type {number} */ limit) => get("/v1/review/accounts", { ...filter, limit }).catch(() => undefined);
  if (slow.has(id)) return unfinished;

  const request = check(Math.min(rows, MAX_ACCOUNTS));
  /** @type {Api["ChangedAccounts"] | "late" | undefined} */
  const found = await Promise.race([request, new Promise((resolve) => setTimeout(resolve, ACCOUNTS_MS, "late"))]);
  if (found === "late") noteWhile(slow, id, request);
  else if (found?.unchecked && !checking.has(id)) noteWhile(checking, id, check(MAX_ACCOUNTS));
  return !found || found === "late" ? unfinished : found;
}

/** @param {Set<string>} running @param {string} id @param {Promise<unknown>} request */
function noteWhile(running, id, request) {
  running.add(id);
  request.finally(() => running.delete(id));
}

/** @param {Reader} read @param {number} wanted rows */
async function load(read, wanted) {
  let { items, next } = await read(undefined, Math.min(MAX_PAGE, wanted));
  while (next && items.length < wanted) {
    const page = await read(next, Math.min(MAX_PAGE, wanted - items.length));
    [items, next] = [[...items, ...page.items], page.next];
  }
  return { items, next };
}

/** The queue from its start to beyond the row that the URL names. Changed accounts come first, and feeds last. @param {View["query"]} query */
export async function loadQueue(query) {
  const row = Math.max(0, Number(query.row) || 0);
  const wanted = Math.min(MAX_ROWS, (Math.floor(row / PAGE) + 1) * PAGE);
  const accounts = await changedAccounts(query, wanted);
  const { items, next } = await load(rowsOf(query, accounts.items), wanted);
  return { items: [...accounts.items, ...items], next, accounts };
}

/** The oldest items that match, up to MAX_ROWS. @param {View["query"]} query */
export const loadAll = (query) => load(itemsOf({ ...query, order: "oldest" }), MAX_ROWS);

/** The queue as it was last shown. @type {(string | undefined)[]} */
let shown = [];

/**
 * The index of an item, or of the next one that is still open. Other reviewers close items
 * before it too, so its row number serves only after a reload.
 * @param {{place?: string}[]} items @param {string | undefined} place @param {string | undefined} row
 */
export function positionOf(items, place, row) {
  const indexes = new Map(items.map((item, i) => [item.place, i]));
  const following = place && shown.includes(place) ? shown.slice(shown.indexOf(place)) : [];
  const next = [place, ...following].find((p) => p && indexes.has(p));
  if (next === place || !following.length) shown = items.map((item) => item.place);
  return next ? (indexes.get(next) ?? 0) : Math.min(Number(row) - 1 || 0, items.length);
}

/** Joins the groups of reasons that have one title, the largest first. The server takes a list of codes as a filter. @param {Api["ReviewGroup"][]} reasons */
export function byTitle(reasons) {
  /** @type {Map<string, Api["ReviewGroup"]>} */
  const titled = new Map();
  for (const group of reasons) {
    const same = titled.get(group.summary);
    if (!same) {
      titled.set(group.summary, { ...group });
      continue;
    }
    same.count += group.count;
    same.reason += `,${group.reason}`;
    if (group.advice.length > same.advice.length) same.advice = group.advice; // it adds a warning, as for payment files
  }
  return [...titled.values()].sort((a, b) => b.count - a.count);
}
