import { go, here, url } from "./navigation.js";

// A filter applies by drawing the page anew. That must lose neither the click nor the key with which the
// user has left its field.

/** The arrow keys pass over entries of a list on the way to the right one. */
const PAUSE_MS = 400;

/** The form with changes that are not applied yet. @type {{form: HTMLFormElement, params: () => Record<string, string>} | undefined} */
let pending;

/** The list in which the keyboard was when the page was drawn anew. @type {HTMLSelectElement | undefined} */
let kept;

/** Whether the focus is moving because of a click. A touch sends mouse events too. */
let pressed = false;
addEventListener("mousedown", () => (pressed = true), true);
addEventListener("mouseup", () => (pressed = false), true);
addEventListener("keydown", () => (pressed = false), true);
addEventListener("click", clickWithFilter, true);

/** Makes a form's fields apply themselves. @param {HTMLFormElement} form @param {() => Record<string, string>} params of the URL, from its fields */
export function applyFilters(form, params) {
  let byKeyboard = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let pause;

  function apply() {
    const focused = document.activeElement;
    kept = byKeyboard && focused instanceof HTMLSelectElement ? focused : undefined;
    pending = undefined;
    go(here(params()));
  }

  form.onkeydown = () => void (byKeyboard = true);
  form.onmousedown = () => void (byKeyboard = false);
  form.onsubmit = (event) => {
    event.preventDefault();
    apply();
  };
  form.onchange = ({ target }) => {
    pending = { form, params };
    clearTimeout(pause);
    if (target instanceof HTMLSelectElement && byKeyboard) pause = setTimeout(() => form.isConnected && target === document.activeElement && apply(), PAUSE_MS);
    else if (target instanceof HTMLSelectElement || target === document.activeElement) apply();
  };
  // A typed value applies when the focus leaves the form. A new page on the way to the next field would take its keys.
  form.addEventListener("focusout", ({ relatedTarget }) => {
    const stays = relatedTarget instanceof Node && form.contains(relatedTarget);
    if (pending?.form === form && !stays && !pressed) apply();
  });
}

/** Returns the kept list, which has its entries already, and gives it the focus once it is shown. @param {string} name */
export function keptList(name) {
  const list = kept;
  if (list?.name !== name) return undefined;
  kept = undefined;
  setTimeout(() => list.focus());
  return list;
}

/** Lets a click that follows typing act on the filtered page. @param {MouseEvent} event */
function clickWithFilter(event) {
  const { target } = event;
  if (!pending?.form.isConnected || !(target instanceof Element) || pending.form.contains(target)) return;
  const control = target.closest("a, button");
  // A click on a row, in another form or outside the page, means what it has hit. The filter waits for the next one.
  const meansWhatIsShown = !target.closest("main") || target.closest("tr, .item, form, input, select, [aria-keyshortcuts], [aria-expanded]");
  if (meansWhatIsShown || event.ctrlKey || event.metaKey || event.shiftKey) return;

  const params = pending.params();
  pending = undefined;
  event.preventDefault();
  event.stopPropagation();
  if (control instanceof HTMLAnchorElement) return go(withFilter(control, params));
  const name = control && nameOf(control);
  go(here(params));
  if (name) pressOnceShown(name);
}

/** A link's address with those parameters that the user has changed. @param {HTMLAnchorElement} link @param {Record<string, string>} params */
function withFilter({ pathname, search }, params) {
  const shown = new URLSearchParams(location.search);
  const changed = Object.entries(params).filter(([name, value]) => value !== (shown.get(name) ?? ""));
  return url(pathname.slice(pathname.lastIndexOf("/")), Object.fromEntries([...new URLSearchParams(search), ...changed]));
}

/** Tells a button from the others on its page. @param {Element} button */
const nameOf = (button) => `${button.closest("section")?.ariaLabel}: ${button.textContent}`;

/** It presses nothing if the filtered page lacks the button. @param {string} name */
async function pressOnceShown(name) {
  const page = document.querySelector("main > *");
  while (page?.isConnected) {
    const button = [...page.querySelectorAll("button")].find((one) => one.checkVisibility() && nameOf(one) === name);
    if (button) return button.click();
    if (!page.querySelector("[aria-busy]")) return;
    await new Promise(requestAnimationFrame);
  }
}
