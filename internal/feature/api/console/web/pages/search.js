import { get, upload } from "../api.js";
import { archiveNotices, purgeNotice } from "../archive.js";
import { fill, h } from "../dom.js";
import { HOUR, idOf, isOtherDocument, scopeName } from "../format.js";
import { hub, hubLearned } from "../hub.js";
import { go, here, url } from "../navigation.js";
import { rejectFileButton } from "../rejections.js";
import { listing } from "../table.js";
import { badge, card, code, dropZone, empty, field, form, heading, idColumn, idParts, later, link, messageLink, notice, outcome, partyColumns, reasonCode, recordLink, sentBy, sourceName, time, timeColumns, verdict } from "../ui.js";

const SHA256 = /^[0-9a-f]{64}$/i;
const RECORD_ADDRESS = /^([\w.-]+\/\d+\/\d+|api:.+\/.+)$/;
/** @type {Record<string, string>} */
const deliveries = { committed: "Delivered", never: "Never delivered, because of a fault" };

/** @param {View} view */
export async function search(view) {
  const { me, query, file } = view;
  await hubLearned();
  const criteria = form(
    "criteria",
    (values) => go(url("/search", { ...values, file: !values.q && file?.name })),
    field(`${hub.documents ? "Number, key" : "ID"}, prefix*, SHA-256 or record address`, { name: "q", type: "search", value: query.q ?? "" }),
    !me.tenant && field("Tenant", { name: "tenant", value: query.tenant ?? "", placeholder: "All" }),
    field("First day", { name: "from", type: "date", value: query.from ?? "" }),
    field("Last day", { name: "to", type: "date", value: query.to ?? "" }),
    field("Include archive", { name: "archive", type: "checkbox", value: "true", checked: Boolean(query.archive) }),
    h("button", "button primary", "Search"),
  );
  const ediExamples = ["Try an invoice number such as ", code("RE-2026-0042"), ", a control number such as ", code("77001"), ", a file name, a Message-ID, or ", code("order-*"), "."];
  const examples = hub.documents ? ediExamples : ["Try a message's ID, such as ", code("order-17"), " or ", code("order-*"), ", or a ", code("dedup-id"), "."];
  const record = RECORD_ADDRESS.test(query.q ?? "") ? recordAt(query.q) : undefined;
  return [
    heading("Search", "Was this message here before?"),
    h("div", "card column", criteria, dropZone(file, "It is looked up by its keys and its hash, and not stored.")),
    query.file && !file && notice("info", "A link cannot carry a file. Drop it again."),
    record && later(record.then(({ found }) => found)),
    query.q || file ? later(results(view, record), "Searching…") : empty("search", "Search by what you know", examples),
  ];
}

/**
 * An invoice number such as RE/2026/42 looks like an address, so both are tried.
 * @param {string} [place] @returns {Promise<{found?: Child, whyNot?: string}>}
 */
async function recordAt(place) {
  try {
    const explanation = await get("/v1/explain", { place });
    return { found: notice("ok", "Record ", recordLink(place), " ", badge(explanation.place?.status), " ", messageLink(explanation)) };
  } catch (error) {
    return { whyNot: error instanceof Error ? error.message : String(error) };
  }
}

/** @param {string | undefined} day @param {number} hours after its start */
function instant(day, hours) {
  if (!day) return undefined;
  if (Number.isNaN(Date.parse(day))) throw new Error(`${day} is not a date such as 2026-11-29.`);
  return new Date(Date.parse(day) + hours * HOUR).toISOString();
}

/** @param {View} view @param {ReturnType<typeof recordAt>} [record] if the text can be its address */
async function results({ me, query: { q = "", tenant, from, to, archive, thorough }, file }, record) {
  const common = { tenant, since: instant(from, 0), until: instant(to, 24), archive, thorough };
  if (from && to && from > to) return notice("FAIL", "The first day is after the last day.");
  const found = file && (await upload("/v1/file-keys", {}, file));
  /** @type {Params[]} */
  const queries = found ? [...found.keys, ...(found.partKeys ?? [])].map((key) => ({ key })) : [{ q }];
  const parts = found?.partHashes ?? [];
  queries.push(...parts.map((payloadSha256) => ({ payloadSha256 })));
  const unsearched = (found?.parts ?? 0) > parts.length ? notice("warn", `Only the first ${parts.length} of this file's ${found?.parts} documents were searched. dedup search --file searches all.`) : null;
  if (found || SHA256.test(q)) queries.push({ payloadSha256: found?.sha256 ?? q.toLowerCase() });
  const coverage = h("div");
  /** @type {Api["Searched"][]} */
  const searched = [];
  /** @param {Params} one */
  async function registrations(one) {
    const page = await get("/v1/registrations", one);
    searched.push(page.searched);
    fill(coverage, describeCoverage(searched, !thorough));
    return page;
  }
  const all = queries.map((one) => ({ ...common, ...one }));
  const pages = await Promise.all(all.map(registrations));
  const accepted = merged(all, pages, registrations, (r) => `${r.id} ${r.scope} ${r.key} ${r.firstSeenAt}`);
  const firstCopies = pages.map((page) => ({ items: page.copies ?? [], next: page.copiesNext }));
  const copies = merged(all, firstCopies, (one) => get("/v1/sightings", { ...one, thorough: "" }), (s) => `${s.place} ${s.scope} ${s.key} ${s.seenAt}`);
  const { delivery } = pages[0].searched;
  const [rows, held] = await Promise.all([listing("search", exactFirst(accepted, q, delivery), columns(archive, found?.sha256), null), listing("copies", exactFirst(copies, q, delivery), copyColumns(archive, found?.sha256), null)]);
  const ediAdvice = " Find EDIFACT and X12 by control number. Batches that were not split are searched only in part: by their first few document numbers.";
  const address = rows || held ? undefined : await record;
  if (address?.found) return null;
  const none = [
    empty("search", "Nothing found", `Try an earlier first day, or include the archive.${hub.documents ? ediAdvice : ""}`),
    address && notice("info", "As a record address: ", address.whyNot),
  ];
  const reject = file && found && (rows ?? held) && rejectFileButton(me, { sha256: found.sha256, fileName: file.name, tenant });
  return [card("Results", [coverage, unsearched, rows ?? (held ? notice("info", "No first copy matches, but these copies arrived.") : none)], reject), held && card("Resends and dead letters", held, rows && h("span", "muted", "Open a key for its identical resends too"))];
}

/**
 * Pages through several queries at once, and lists a row once however many find it. Its cursor
 * is the list of unfinished queries.
 * @template Row
 * @param {Params[]} queries @param {import("../table.js").Page<Row>[]} first their first pages
 * @param {(query: Params) => Promise<import("../table.js").Page<Row>>} load @param {(row: Row) => string} identify
 * @returns {import("../table.js").Source<Row>}
 */
function merged(queries, first, load, identify) {
  /** The page that first had each row. An export reads pages again. @type {Map<string, string>} */
  const listedOn = new Map();
  return async (cursor = "") => {
    /** @type {Params[]} */
    const open = cursor ? JSON.parse(cursor) : queries;
    const pages = cursor ? await Promise.all(open.map(load)) : first;
    const rows = new Map(pages.flatMap((page) => page.items.map((row) => [identify(row), row])));
    for (const id of rows.keys()) if (!listedOn.has(id)) listedOn.set(id, cursor);
    const rest = pages.flatMap((page, i) => (page.next ? [{ ...open[i], cursor: page.next }] : []));
    return { items: [...rows].filter(([id]) => listedOn.get(id) === cursor).map(([, row]) => row), next: rest.length ? JSON.stringify(rest) : null };
  };
}

/**
 * Marks the rows whose ID only resembles a searched text, and moves them to the end of each page.
 * @template {{key?: string, messageId?: string, place?: string}} Row
 * @param {import("../table.js").Source<Row>} source @param {string} text @param {string} [delivery] whose dedup-id the text is
 * @returns {import("../table.js").Source<Row & {similar?: boolean}>}
 */
function exactFirst(source, text, delivery) {
  const isOneID = text !== "" && !text.includes("*") && !SHA256.test(text);
  const isSimilar = (/** @type {Row} */ { key, messageId, place }) =>
    isOneID && messageId !== undefined && !(delivery && place === delivery) && ![key, messageId, idOf(key)].includes(text.trim());
  return async (cursor) => {
    const page = await source(cursor);
    const items = page.items.map((row) => ({ ...row, similar: isSimilar(row) }));
    return { ...page, items: items.sort((a, b) => Number(a.similar) - Number(b.similar)) };
  };
}

/** @param {{similar?: boolean}} row */
const similarity = ({ similar }) => similar && h("small", "warn", "Not the ID that you searched for");

/** Names a producer's ID in place of its key. @param {string} criterion of the server, such as "key hdr:a%2Fb" */
function asWritten(criterion) {
  const id = criterion.startsWith("key ") && idOf(criterion.slice("key ".length));
  return id ? `the ID ${id}` : criterion;
}

/** @param {Api["Searched"][]} searched @param {boolean} mayTryHarder */
function describeCoverage(searched, mayTryHarder) {
  const keys = [...new Set(searched.flatMap((s) => s.keys ?? []))].map(asWritten).join("; ");
  const unfinished = [...new Set(searched.flatMap((s) => s.notCovered))].join(", ");
  const [{ since, until, archive }] = searched;
  const advice = mayTryHarder ? link(here({ thorough: true }), "Search for longer") : "Narrow the dates or name a tenant.";
  return [
    h("p", "coverage", `Searched for ${keys} from `, time(since), " to ", time(until), archive ? ", including the archive." : "."),
    unfinished && notice("warn", `The search did not finish ${unfinished}. `, advice),
    archiveNotices(searched.flatMap((s) => s.skippedMonths ?? [])),
    purgeNotice(searched.find((s) => s.purgedUntil)?.purgedUntil),
  ];
}

/** @param {{payloadSha256: string}} row @param {string} [fileSha256] */
const match = (row, fileSha256) =>
  fileSha256 && (row.payloadSha256 === fileSha256 ? h("small", {}, "Same bytes as your file") : h("small", "warn", "Same key as your file, different bytes"));

/** @param {string} [archive] @param {string} [fileSha256] @returns {Column<Api["Registration"] & {similar?: boolean}>[]} */
function columns(archive, fileSha256) {
  return [
    { name: "Key", head: hub.documents ? "Key" : "ID", kind: "wide", value: (r) => r.key, cell: (r) => [messageLink(r, archive), r.idParts && h("small", {}, idParts(r)), similarity(r), h("small", r.rejected ? "warn" : "", outcome(r) || (deliveries[r.forwarded ?? ""] ?? "Accepted")), h("small", {}, sourceName(r), sentBy(r)), match(r, fileSha256)] },
    { name: "Scope", value: (r) => r.scope, cell: (r) => scopeName(r.scope, r.flow) },
    ...partyColumns((/** @type {Api["Registration"]} */ r) => r),
    ...timeColumns((/** @type {Api["Registration"]} */ r) => [r.recordTime, r.firstSeenAt]),
    { name: "Window end", value: (r) => r.closedAt ?? r.expiresAt, cell: (r) => time(r.closedAt ?? r.expiresAt) },
    { name: "Later copies", kind: "number", value: (r) => r.retryCount },
    { name: "Changed", kind: "number", value: (r) => r.driftCount },
    { name: "Record", kind: "csv", value: (r) => r.place },
    { name: "dedup-id", kind: "csv", value: (r) => r.id },
    { name: "SHA-256", kind: "csv", value: (r) => r.payloadSha256 },
    { name: "Rejected", kind: "csv", value: (r) => r.rejected },
    { name: "Flow", kind: "csv", value: (r) => r.flow },
    { name: "Name", kind: "csv", value: (r) => r.sourceName },
    idColumn((/** @type {Api["Registration"]} */ r) => r),
    { name: "Other parts of the ID", kind: "csv", value: idParts },
  ];
}

/** @param {string} [archive] @param {string} [fileSha256] @returns {Column<Api["SightingItem"] & {similar?: boolean}>[]} */
function copyColumns(archive, fileSha256) {
  return [
    { name: "Key", head: hub.documents ? "Key" : "ID", kind: "wide", value: (s) => s.key, cell: (s) => [messageLink(s, archive) || "No key", s.idParts && h("small", {}, idParts(s)), similarity(s), h("small", {}, sourceName(s), sentBy(s)), isOtherDocument(s) && h("small", {}, "Another document: ", code(s.aliases)), match(s, fileSha256)] },
    { name: "Scope", value: (s) => s.scope, cell: (s) => scopeName(s.scope, s.flow) },
    ...partyColumns((/** @type {Api["SightingItem"]} */ s) => s),
    ...timeColumns((/** @type {Api["SightingItem"]} */ s) => [s.recordTime, s.seenAt]),
    { name: "Verdict", value: (s) => s.status, cell: verdict },
    { name: "What became of it", value: outcome, cell: (s) => [link(url("/review", { place: s.place, archive }), outcome(s)), h("small", {}, reasonCode(s))] },
    { name: "Reason", kind: "csv", value: (s) => s.reason },
    { name: "Record", kind: "csv", value: (s) => s.place },
    { name: "SHA-256", kind: "csv", value: (s) => s.payloadSha256 },
    { name: "Flow", kind: "csv", value: (s) => s.flow },
    { name: "Name", kind: "csv", value: (s) => s.sourceName },
    idColumn((/** @type {Api["SightingItem"]} */ s) => s),
    { name: "Other parts of the ID", kind: "csv", value: idParts },
  ];
}
