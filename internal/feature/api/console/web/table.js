import { fill, h, icon, save } from "./dom.js";
import { counted, csv, number } from "./format.js";
import { button, failure, loading, notice } from "./ui.js";

const MAX_EXPORT = 20_000;

/**
 * @template Row
 * @typedef {{items: Row[], next?: string | null}} Page
 */

/**
 * @template Row
 * @typedef {(cursor?: string) => Promise<Page<Row>>} Source
 */

/**
 * @template Row
 * @typedef {object} Options
 * @property {Page<Row>} [first] page, if it is already loaded
 * @property {number} [total] rows on all pages
 * @property {(rows: Row[]) => unknown} [before] each drawing
 * @property {(rows: Row[], element?: HTMLElement) => unknown} [after] each drawing
 */

/** @template Row @param {Column<Row>[]} columns @param {Row[]} rows */
export function table(columns, rows) {
  const shown = columns.filter((c) => c.kind !== "csv");
  const head = h("tr", {}, shown.map((c) => h("th", c.kind ?? "", c.head ?? (c.name || h("span", "hidden", "More")))));
  const body = rows.map((row) => h("tr", {}, shown.map((c) => cell(c, row))));
  return h("div", "scroll", h("table", "list", h("thead", {}, head), h("tbody", {}, body)));
}

/** @template Row @param {Column<Row>} column @param {Row} row */
function cell(column, row) {
  const td = h("td", column.kind ?? "", column.cell ? column.cell(row) : column.value?.(row)?.toLocaleString("en"));
  td.dataset.label = typeof column.head === "string" ? column.head : column.name; // shown on narrow screens
  return td;
}

/**
 * A table with paging and CSV export.
 * @template Row
 * @param {string} name of the CSV file @param {Source<Row>} source @param {Column<Row>[]} columns @param {Child} none shown without rows
 * @param {Options<Row>} options
 */
export async function listing(name, source, columns, none, { first, total, before, after } = {}) {
  let page = first && (first.items.length > 0 || !first.next) ? first : await nextPage(source, first?.next ?? undefined);
  const rows = [...page.items];
  if (rows.length === 0) {
    after?.(rows);
    return none;
  }
  const firstRows = rows.length;
  const [slot, status, tools] = [h("div"), h("div"), h("fieldset", "tools")];

  /** @param {() => Promise<Child | void>} work */
  async function run(work) {
    if (tools.disabled) return;
    tools.disabled = true;
    slot.dataset.held = ""; // a refresh would undo the work
    fill(status, loading());
    fill(status, (await work().catch(failure)) ?? null);
    tools.disabled = false;
    if (work === download && rows.length === firstRows) delete slot.dataset.held;
  }

  async function more() {
    page = await nextPage(source, page.next ?? undefined);
    rows.push(...page.items);
    draw();
  }

  async function download() {
    const all = [...rows];
    let { next } = page;
    while (next && all.length < MAX_EXPORT && slot.isConnected) {
      const following = await source(next);
      all.push(...following.items);
      next = following.next;
      fill(status, loading(`Exporting: ${counted(all.length, "row")}…`));
    }
    if (slot.isConnected) saveCsv(next ? `${name}-partial` : name, columns, all);
    return next && notice("warn", `The file has only the first ${counted(all.length, "row")}. Use the dedup command for all.`);
  }

  function draw() {
    fill(tools, page.next && button("Load more", () => run(more), "small more"), button([icon("download"), "CSV"], () => run(download), "small quiet"));
    before?.(rows);
    fill(slot, table(columns, rows), status, h("footer", {}, total ? `${number(rows.length)} of ${counted(total, "row")}` : counted(rows.length, "row"), tools));
    after?.(rows, slot);
  }

  draw();
  return slot;
}

/** Skips empty pages, which do not mean the end. @template Row @param {Source<Row>} source @param {string} [cursor] */
async function nextPage(source, cursor) {
  let page = await source(cursor);
  while (page.items.length === 0 && page.next) page = await source(page.next);
  return page;
}

/** Pages through rows that are already loaded. @template Row @param {Row[]} rows @returns {Source<Row>} */
export function loaded(rows, size = 25) {
  return async (cursor = "0") => {
    const end = Number(cursor) + size;
    return { items: rows.slice(end - size, end), next: end < rows.length ? String(end) : null };
  };
}

/** @template Row @param {string} name @param {Column<Row>[]} columns @param {Row[]} rows */
function saveCsv(name, columns, rows) {
  const kept = columns.filter((c) => c.value);
  const text = csv([kept.map((c) => c.name), ...rows.map((row) => kept.map((c) => c.value?.(row)))]);
  save(`${name}.csv`, new Blob(["\ufeff", text], { type: "text/csv" })); // Excel needs the byte order mark
}
