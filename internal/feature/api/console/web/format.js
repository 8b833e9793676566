const grouped = new Intl.NumberFormat("en");

/** @param {number} n */
export const number = (n) => grouped.format(n);

/** @param {number} n @param {string} noun */
export const counted = (n, noun) => `${number(n)} ${noun}${n === 1 ? "" : "s"}`;

/** A count that may have stopped at its limit. @param {number} n @param {boolean} capped */
export const atLeast = (n, capped) => number(n) + (capped ? "+" : "");

/** A key's field as the partner wrote it. It stays encoded if that would hide or reorder characters. @param {string} [field] */
export function decoded(field = "") {
  try {
    const text = decodeURIComponent(field);
    return /\p{C}|^\s|\s$/u.test(text) ? field : text;
  } catch {
    return field; // not UTF-8
  }
}

/** The ID in a key as its producer wrote it, like review.ID of the server. @param {string} [key] */
export function idOf(key = "") {
  const field = /^(?:hdr|headers|json|xml|record_key):(.+)$/.exec(key)?.[1] ?? /^(?:ce|rest):[^/]*\/([^/]+)/.exec(key)?.[1];
  return field && decoded(field);
}

/** The key schemes whose first, or second, field is the sender. A test in internal/core/review compares them with the server's. */
const senderFields = ["as2 as4 ce document edifact hl7 idoc oftp2 rest sbdh sftp tradacoms x12", "cii cxml fatturapa inv ksef ubl vda"];

/** @param {string} [key] */
export function senderOf(key = "") {
  const at = senderFields.findIndex((schemes) => schemes.split(" ").includes(key.split(":")[0]));
  return key.slice(key.indexOf(":") + 1).split("/").slice(0, -1)[at];
}

/** @param {string} partner */
export function partnerName(partner) {
  if (partner === "flow/?") return "Unreadable tenant and flow";
  return partner.startsWith("flow/") ? `Unnamed on ${partner.slice(5)}` : decoded(partner);
}

/** A message with its partner, or with its scope if it names none. @param {{document?: string, sourceName?: string, partner?: string, scope?: string}} message */
export function messageName({ document, sourceName = "", partner = "", scope }) {
  const name = decoded(document || encodeURIComponent(sourceName)) || "A message";
  if (partner === "flow/?") return `${name} without a tenant or flow`;
  const flow = partner.match(/^flow\/([^?]+)$/)?.[1];
  if (!flow) return `${name} from ${partnerName(partner)}`;
  return `${name} in ${scope ? `${written(scope.split(":")[0])}:` : ""}${flow}`;
}

/** Whether a held copy shares only a control number with its original. @param {{reason?: string}} copy */
export const isOtherDocument = ({ reason }) => reason === "drift.other_document";

/** What to call a copy that may equal the delivered one, and is held for its flow, date, parties or format. @param {{reason?: string}} copy */
export const neighborTitle = ({ reason }) =>
  new Map([
    ["drift.other_flow", "The same document over another flow"],
    ["drift.other_year", "The same number, dated in another year"],
    ["drift.other_recipient", "The same invoice for another recipient"],
    ["drift.same_invoice", "The same invoice in another format, or from another sender"],
  ]).get(reason ?? "");

/** The names that producers wrote for the tenants that are stored under a hash. hub.js fills it. @type {Map<string, string>} */
export const writtenTenants = new Map();

/** A tenant or a scope, with the name that its producer wrote in place of a hash. @param {string} [text] */
export const written = (text) => text?.replace(/^[^:]+/, (tenant) => writtenTenants.get(tenant) ?? tenant);

/** A scope that channels share is shown as the copy's own, or as the tenant. @param {string | undefined} scope @param {string} [flow] */
export const scopeName = (scope, flow) => (scope === "?:?" ? "No tenant or flow" : written(scope?.replace(/:_(documents|observed)$/, flow ? `:${flow}` : "")));

/** @param {string | undefined} tenant */
export const tenantName = (tenant) => (tenant === "?" ? "No tenant" : written(tenant));

/** @param {number} part @param {number} whole */
export function percent(part, whole) {
  const share = whole ? (100 * part) / whole : 0;
  return share > 0 && share < 0.1 ? "<0.1%" : `${share.toFixed(1)}%`;
}

/** @param {number} n */
export function bytes(n) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const power = Math.floor(Math.log2(Math.max(n, 1)) / 10);
  return `${(n / 1024 ** power).toFixed(power ? 1 : 0)} ${units[power]}`;
}

/** @param {number} seconds */
export function duration(seconds) {
  if (seconds < 1) return "<1 s";
  if (seconds < 120) return `${Math.round(seconds)} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}

/** @param {string} at RFC 3339 in UTC */
export const timestamp = (at) => at.slice(0, 19).replace("T", " ");

export const HOUR = 3_600_000;

/** @param {number} hours */
export const hoursAgo = (hours) => new Date(Date.now() - hours * HOUR).toISOString();

/** Quotes a word for a POSIX shell. @param {string} w */
export const shell = (w) => (/^[\w@%+=:,./-]+$/.test(w) ? w : `'${w.replaceAll("'", "'\\''")}'`);

/** Spells a character that is not printable as Go does, such as \n or \u202e. @param {string} character */
function spelled(character) {
  const code = character.codePointAt(0) ?? 0;
  if (code >= 7 && code <= 13) return `\\${"abtnvfr"[code - 7]}`;
  const hex = (/** @type {number} */ digits) => code.toString(16).padStart(digits, "0");
  if (code < 0x80) return `\\x${hex(2)}`;
  return code <= 0xffff ? `\\u${hex(4)}` : `\\U${hex(8)}`;
}

/**
 * Keeps a cell from being a formula, also for a spreadsheet that starts a cell at each semicolon, whatever the quoting.
 * The commands have the same rule, and a test in internal/program/cli compares them.
 * @param {string} text
 */
const noFormula = (text) => text.replace(/[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu, spelled).replace(/(^|;)([ "]*[-=+@])/g, "$1'$2");

/** @param {(string | number | undefined)[][]} rows */
export function csv(rows) {
  const quote = (/** @type {string} */ text) => `"${noFormula(text).replaceAll('"', '""')}"`;
  return rows.map((row) => row.map((cell) => quote(String(cell ?? ""))).join(",") + "\r\n").join("");
}

/** Whether a DRIFT is no change, but a rejected version once more. @param {{repeats?: Api["Rejection"]}} copy */
export const repeatsRejected = ({ repeats }) => Boolean(repeats);

/** Whether a dead letter's file is incomplete or damaged, so that only a resend helps. @param {{reason?: string}} copy */
export const isCutOff = ({ reason = "" }) => /\.(.*truncated|no_end|no_trailer|no_unz|no_iea|unb_unterminated|broken)$|^empty_payload$/.test(reason);

/** Whether a dead letter only reports a file that the folder watcher could not send. @param {{reason?: string}} copy */
export const isUnsent = ({ reason }) => reason === "file.too_large" || reason === "file.unreadable";
