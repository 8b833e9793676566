import { fill, h } from "./dom.js";
import { askAboutFeed } from "./feeds.js";
import { number } from "./format.js";
import { currentQuery, refresh, remember } from "./navigation.js";
import { operate, operations } from "./operations.js";
import { positionOf } from "./queue.js";
import { shortcut } from "./ui.js";

/** @typedef {import("./operations.js").Item} Item */

/** A row that stands for several files of a feed is answered, not selected. @param {Item} item */
const isSingle = ({ copies = 1 }) => copies === 1;

/**
 * Gives a table a current row, a selection and a bar that acts on either. The URL holds the
 * current row, so that it survives an action, a reload and the back button.
 * @param {Api["Identity"]} me @param {import("./operations.js").Operation[]} names @param {...Child} more buttons
 */
export function worklist(me, names, ...more) {
  const mayAct = me.roles.includes("operate");
  /** @type {Item[]} */
  let items = [];
  /** @type {HTMLElement | undefined} */
  let table;
  let current = 0;
  /** @type {Set<string>} */
  const chosen = new Set();
  const rows = () => [...(table?.querySelectorAll("tbody tr") ?? [])];
  const all = h("input", { type: "checkbox", ariaLabel: "Select all", onchange: () => choose(items, all.checked) });
  const count = h("strong", { role: "status" });
  const buttons = names.map((name, i) => shortcut(operations[name].verb, name[0], () => act(name), i > 0 ? "primary" : ""));
  const moves = [shortcut("Previous", "k", () => move(current - 1), "quiet"), shortcut("Next", "j", next, "quiet")];
  const select = shortcut("Select", "x", () => choose([items[current]], !chosen.has(items[current].place ?? "")), "quiet");
  const bar = h("div", { className: "actionbar", role: "group", ariaLabel: "Review actions", hidden: true }, count, h("div", "tools moves", moves, mayAct && select), mayAct && h("div", "tools", more, buttons));

  /** @param {Item[]} some @param {boolean} on */
  function choose(some, on) {
    for (const { place } of some.filter(isSingle)) if (place) chosen[on ? "add" : "delete"](place);
    update();
  }

  function update() {
    rows().forEach((row, i) => {
      row.classList.toggle("current", i === current);
      const box = row.querySelector("input");
      if (box) box.checked = chosen.has(items[i].place ?? "");
    });
    all.checked = chosen.size > 0 && chosen.size === items.filter(isSingle).length;
    bar.hidden = items.length === 0;
    fill(count, chosen.size > 0 ? `${number(chosen.size)} selected` : `Row ${number(current + 1)}`);
  }

  /** @param {number} index */
  function mark(index) {
    current = Math.max(0, Math.min(index, items.length - 1));
    remember({ at: items[current].place, row: current + 1 });
    update();
  }

  /** @param {number} index @param {ScrollLogicalPosition} block */
  function move(index, block = "nearest") {
    mark(index);
    const row = rows()[current];
    (row.querySelector("a") ?? row.querySelector("input"))?.focus({ preventScroll: true });
    row.scrollIntoView({ block });
  }

  function next() {
    move(current + 1);
    if (current === items.length - 1) table?.querySelector("button.more")?.dispatchEvent(new Event("click"));
  }

  /** @param {import("./operations.js").Operation} name */
  function act(name) {
    mark(current);
    if (chosen.size > 0) operate(name, items.filter((item) => chosen.has(item.place ?? "")));
    else if (!isSingle(items[current])) askAboutFeed(items[current]);
    else if (items[current].place) operate(name, [items[current]], refresh); // the next item takes this row
  }

  /** Call it after each drawing. @param {Item[]} drawn @param {HTMLElement} [element] that holds their table */
  function attach(drawn, element) {
    const [first, hadFocus] = [!table, element === table];
    const { at, row } = currentQuery();
    [items, table] = [drawn, element];
    const places = new Set(items.map((item) => item.place));
    for (const place of chosen) if (!places.has(place)) chosen.delete(place);
    current = Math.max(0, Math.min(positionOf(items, at, row), items.length - 1));
    rows().forEach((tr, i) => ["click", "focusin"].forEach((type) => tr.addEventListener(type, () => mark(i))));
    update();
    if (items.length > 0 && row && (first || hadFocus)) setTimeout(() => table?.isConnected && move(current, first ? "center" : "nearest"));
  }

  /** @param {Item} item */
  const cell = (item) => item.place && isSingle(item) && h("input", { type: "checkbox", ariaLabel: `Select ${item.place}`, onclick: () => choose([item], !chosen.has(item.place ?? "")) });
  /** @type {Column<Item>[]} */
  const columns = mayAct ? [{ name: "", kind: "check", head: all, cell }] : [];
  return { columns, bar, attach };
}
