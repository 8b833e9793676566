const grouped = new Intl.NumberFormat("en");

/** @param {number} n */
export const number = (n) => grouped.format(n);

/** @param {number} n @param {string} noun */
export const counted = (n, noun) => `${number(n)} ${noun}${n === 1 ? "" : "s"}`;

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

/** Cells that a spreadsheet would run get a leading apostrophe. @param {(string | number | undefined)[][]} rows */
export function csv(rows) {
  const quote = (/** @type {string} */ text) => `"${(/^\s*[=+\-@]/.test(text) ? "'" : "") + text.replaceAll('"', '""')}"`;
  return rows.map((row) => row.map((cell) => quote(String(cell ?? ""))).join(",") + "\r\n").join("");
}
