import { fill, formValues, h, icon } from "./dom.js";
import { timestamp } from "./format.js";
import { go, here, openFile, url } from "./navigation.js";

/** @param {Child} title @param {Child} subtitle @param {...Child} tools */
export const heading = (title, subtitle, ...tools) =>
  h("header", "heading", h("div", {}, h("h1", {}, title), h("p", "muted", subtitle)), h("div", "tools", tools));

/** @param {string} title @param {Child} body @param {...Child} tools */
export const card = (title, body, ...tools) =>
  h("section", { className: "card", ariaLabel: title }, h("header", {}, h("h2", {}, title), h("div", "tools", tools)), body);

/** @param {import("./dom.js").Icon} name @param {string} title @param {Child} text */
export const empty = (name, title, text) => h("div", "empty", icon(name), h("strong", {}, title), h("p", "muted", text));

/** @param {"ok" | "info" | "warn" | "FAIL"} level @param {...Child} text */
export const notice = (level, ...text) =>
  h("div", { className: `notice ${level}`, role: level === "FAIL" ? "alert" : "status" }, icon(level), h("div", {}, text));

/** @param {unknown} error */
export const failure = (error) => notice("FAIL", error instanceof Error ? error.message : String(error));

/** @param {string} text */
export const loading = (text = "Loading…") => h("div", { className: "loading", ariaBusy: "true" }, text);

/** A part of a page that loads, or fails, without delaying the others. @param {Promise<Child>} content @param {string} [text] */
export function later(content, text) {
  const slot = h("div", "slot", loading(text));
  content.catch(failure).then((child) => fill(slot, child));
  return slot;
}

/** @param {string | undefined} state a verdict or state, which also selects the colour */
export const badge = (state) => state && h("span", `badge ${state}`, state.replace("_", " "));

/** @param {string | undefined} text */
export const code = (text) => text && h("code", {}, text);

/** @param {string} href @param {Child} text @param {string} className */
export const link = (href, text, className = "") => h("a", { href, className }, text);

/** @param {Child} text @param {() => unknown} onclick @param {string} kind */
export const button = (text, onclick, kind = "") => h("button", { type: "button", className: `button ${kind}`, onclick }, text);

/** @param {string} at */
export const time = (at) => h("time", { dateTime: at, title: new Date(at).toString() }, timestamp(at));

/** Lets a key wrap between its fields. @param {string} key */
export const keyText = (key) => h("code", {}, key.split(/(?<=\/)/).map((part) => [part, h("wbr")]));

/** @param {{scope?: string, key?: string}} message @param {string} [archive] */
export const messageLink = ({ scope, key }, archive) => key && link(url("/m", { scope, key, archive }), keyText(key));

/** @param {string | undefined} place */
export const recordLink = (place) => place && link(url("/review", { place }), code(place));

/** Named values; empty ones are left out. @param {Record<string, Child>} values */
export const facts = (values) =>
  h("dl", "facts", Object.entries(values).map(([name, value]) => value && h("div", {}, h("dt", {}, name), h("dd", {}, value))));

/** @param {[label: string, href: string, current: boolean][]} all */
export const tabs = (all) =>
  h("nav", "tabs", all.map(([label, href, current]) => h("a", { href, ariaCurrent: String(current) }, label)));

/** @param {string} label @param {Partial<HTMLInputElement>} props */
export const field = (label, props) =>
  h("label", "field", h("span", {}, label), h("input", { autocomplete: "off", spellcheck: false, ...props }));

/** Inputs that set URL parameters. @param {View} view @param {Record<string, string>} labels by parameter @param {string} action */
export function filters({ me, query }, labels, action = "Filter") {
  const names = Object.keys(labels).filter((name) => name !== "tenant" || !me.tenant);
  const inputs = names.map((name) => h("input", { name, value: query[name] ?? "", placeholder: labels[name], ariaLabel: labels[name] }));
  const blank = Object.fromEntries(names.map((name) => [name, ""]));
  return names.length > 0 && form("filters", (values) => go(here({ ...blank, ...values })), inputs, h("button", "button", action));
}

/** @param {string} className @param {(values: Record<string, string>) => unknown} submit @param {...Child} children */
export function form(className, submit, ...children) {
  const element = h("form", className, children);
  element.onsubmit = (event) => {
    event.preventDefault();
    submit(formValues(element));
  };
  return element;
}

/** @param {File | undefined} file @param {string} purpose */
export function dropZone(file, purpose) {
  const input = h("input", { type: "file" });
  input.onchange = () => openFile(input.files?.[0]);
  return h("label", "drop", input, icon("upload"), h("strong", {}, file?.name ?? "Drop or choose a file"), h("span", "muted", purpose));
}
