import { currentPath } from "./navigation.js";

const [MAX_TYPED, RETRY_MS] = [200, 20];

/** Keys that were typed while the next item was loading. @type {string[]} */
const typed = [];

/** After a failure, the keys would act on another item than they were meant for. */
export const forgetKeys = () => typed.splice(0);

const openDialog = () => document.querySelector("dialog[open]");

/** Whether the review is on its way to another item. */
function moving() {
  if (openDialog()) return Boolean(document.querySelector("dialog[data-moving]"));
  return currentPath() === "/review" && Boolean(document.querySelector("main:has([aria-busy]):not(:has(.actionbar:not([hidden])))"));
}

/** `/` focuses the search box. Other keys press the button that names them. @param {string} key */
function press(key) {
  const target = key === "/" ? document.querySelector("input") : document.querySelector(`.actionbar:not([hidden]) [aria-keyshortcuts="${CSS.escape(key)}"]`);
  if (target instanceof HTMLElement) target[key === "/" ? "focus" : "click"]();
  return Boolean(target);
}

/** Does what the browser would have done with a key. @param {string} key */
function replay(key) {
  const input = document.activeElement;
  if (!(input instanceof HTMLInputElement) || input.type === "checkbox") {
    const link = document.querySelector("tr.current a");
    if (key === "Enter" && link instanceof HTMLElement) link.click();
    else press(key);
  } else if (key !== "Enter") {
    const [start, end] = [input.selectionStart ?? 0, input.selectionEnd ?? 0];
    if (key === "Backspace") input.setRangeText("", start === end ? Math.max(0, start - 1) : start, end, "end");
    else input.setRangeText(key, start, end, "end");
    input.dispatchEvent(new Event("input", { bubbles: true }));
  } else if (input.closest("[data-irreversible]")) {
    forgetKeys(); // nobody has seen this item yet
  } else {
    input.form?.requestSubmit();
  }
}

function catchUp() {
  if (currentPath() !== "/review") forgetKeys();
  while (typed.length > 0 && !moving()) replay(typed.shift() ?? "");
  if (typed.length > 0) setTimeout(catchUp, RETRY_MS);
}

/** @param {KeyboardEvent} event */
export function pressKey(event) {
  const { key, target } = event;
  if (event.ctrlKey || event.metaKey || event.altKey || target instanceof HTMLSelectElement) return;
  const typing = target instanceof HTMLInputElement && target.type !== "checkbox" && !target.matches(":disabled");
  if (key === "Escape") forgetKeys();
  const keeps = typed.length > 0 || (!typing && key !== "/" && moving());
  if (keeps && (key.length === 1 || key === "Enter" || key === "Backspace")) {
    event.preventDefault();
    if (!event.repeat && typed.length < MAX_TYPED && typed.push(key) === 1) setTimeout(catchUp, RETRY_MS);
  } else if (!typing && !openDialog() && press(key)) {
    event.preventDefault();
  }
}
