import { fill, formValues, h, icon } from "./dom.js";
import { applyFilters, keptList } from "./filtering.js";
import { decoded, idOf, senderOf, timestamp, written } from "./format.js";
import { here, openFile, url } from "./navigation.js";
import { tenantPicker } from "./suggest.js";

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

/** What the filter did with a copy, and its verdict. @param {{result?: string, status?: string}} copy */
export const verdict = ({ result, status }) => [badge(result), h("small", {}, status)];

/** The sentence that a page leads with. @param {string} words @param {boolean} waits for a person @param {...Child} buttons */
export function lead(words, waits, ...buttons) {
  const box = notice(waits ? "warn" : "info", h("strong", {}, words), h("div", "tools", buttons));
  box.classList.add("standing");
  return box;
}

/** @param {string | undefined} text */
export const code = (text) => text && h("code", {}, text);

/** @param {string} href @param {Child} text @param {string} className */
export const link = (href, text, className = "") => h("a", { href, className }, text);

/** @param {Child} text @param {() => unknown} onclick @param {string} kind */
export const button = (text, onclick, kind = "") => h("button", { type: "button", className: `button ${kind}`, onclick }, text);

/** A button of the action bar, which its key presses too. @param {string} text @param {string} key @param {(() => unknown) | undefined} onclick @param {string} kind */
export const shortcut = (text, key, onclick, kind = "") =>
  h("button", { type: "button", className: `button ${kind}`, ariaKeyShortcuts: key, disabled: !onclick, onclick }, text, h("kbd", { ariaHidden: "true" }, key));

/** Opens the printable record of a message. @param {Params} message */
export const evidenceLink = (message) => h("a", { href: url("/v1/evidence", message), target: "_blank", className: "button" }, icon("print"), "Evidence");

/** @param {string} at */
export const time = (at) => h("time", { dateTime: at, title: new Date(at).toString() }, timestamp(at));

/** The record's timestamp. Older rows, imports and API calls have none. @param {string | undefined} at */
export const received = (at) => (at ? time(at) : h("span", "muted", "unknown"));

/** @param {string | undefined} recordTime @param {string | undefined} processed */
export const timeFacts = (recordTime, processed) => processed && { Received: received(recordTime), Processed: time(processed) };

/** Both times: one cell in the table, two in the CSV. @template Row @param {(row: Row) => [string | undefined, string]} of @returns {Column<Row>[]} */
export const timeColumns = (of) => [
  { name: "Received", kind: "time", value: (row) => of(row)[0], cell: (row) => [received(of(row)[0]), h("small", {}, "processed ", time(of(row)[1]))] },
  { name: "Processed", kind: "csv", value: (row) => of(row)[1] },
];

/** Lets a name wrap between its words, but not before its extension. @param {string} name */
const breakable = (name) => name.split(/(?<=[-_/@]|\.(?=.{5}))/).map((part, i) => [i > 0 && h("wbr"), part]);

/** @param {string | undefined} name */
export const fileName = (name) => name && h("bdi", "file-name", breakable(name));

/** The file name and Message-ID that a copy came with. @param {{sourceName?: string} | undefined} copy */
export const sourceName = (copy) => copy?.sourceName && h("bdi", "came-as", breakable(copy.sourceName));

/** Who sent a file that names no partner itself. @param {{sender?: string}} copy */
export const sentBy = ({ sender }) => sender && [" from ", h("bdi", {}, sender)];

/** Links to a copy by its number, or else its name. @param {string} href @param {Api["ReviewItem"]} copy */
export const copyLink = (href, copy) => [link(href, fileName(decoded(copy.document)) || sourceName(copy) || code(copy.place), "document"), copy.document && copy.sourceName && copy.sourceName !== decoded(copy.document) && h("small", {}, sourceName(copy))];

/** CSV columns that say whose message a row is. @template Row @param {(row: Row) => {scope?: string, key?: string, sender?: string}} of @returns {Column<Row>[]} */
export const partyColumns = (of) => [
  { name: "Tenant", kind: "csv", value: (row) => written(of(row).scope?.split(":")[0]) },
  { name: "Partner", kind: "csv", value: (row) => decoded(senderOf(of(row).key)) || of(row).sender },
];

/** The CSV column with a producer's own ID. @template Row @param {(row: Row) => {key?: string, messageId?: string}} of @returns {Column<Row>} */
export const idColumn = (of) => ({ name: "Message ID", kind: "csv", value: (row) => plain(of(row).messageId) || idOf(of(row).key) });

/** The other parts of a key by their names. @param {{idParts?: Api["IDPart"][]}} message */
export const idParts = (message) => message.idParts?.map(({ name, value }) => `${name}=${plain(value)}`).join(", ");

/** A text is encoded if it would hide or reorder characters. @param {string} [text] */
const plain = (text = "") => decoded(encodeURIComponent(text));


/** @type {Record<string, string>} */
const outcomes = {
  duplicate: "Held as a duplicate",
  review: "Waiting for review",
  queued: "Queued to be sent",
  dismissed: "Dismissed",
  released: "Released to clean",
  observed: "Sent to clean, because the flow is only observed",
  delivered: "Closed, because the same content was sent to clean",
  correction: "Delivered as a new version",
  dropped: "Dropped by the flow's rule",
  dead_letter: "Dead letter, waiting for review",
  redriven: "Redriven, to be checked again",
  lost: "Accepted as a new version, but lost through a fault",
};

/** What became of a copy. @param {{outcome?: string, rejected?: string, afterRejection?: string, rejection?: Api["Rejection"]}} copy */
export function outcome({ outcome: name = "", rejected, afterRejection, rejection }) {
  if (rejection?.sentAgain) return `Sent again after a rejection: ${rejected}`;
  if (rejected) return `Delivered, then rejected: ${rejected}`;
  if (afterRejection && name === "correction") return "Delivered again after a rejection";
  return afterRejection && name === "review" ? "Awaits review after a rejection" : (outcomes[name] ?? name);
}

/** Lets a key wrap between its fields. @param {string} key */
export const keyText = (key) => h("code", {}, key.split(/(?<=\/)/).map((part) => [part, h("wbr")]));

/** @param {{scope?: string, key?: string, messageId?: string}} message @param {string} [archive] */
export const messageLink = ({ scope, key, messageId }, archive) => key && link(url("/m", { scope, key, archive }), fileName(idWithSource(key, messageId)) || keyText(key));

/** Two sources of CloudEvents can use one ID. @param {string} key @param {string} [messageId] */
function idWithSource(key, messageId) {
  const id = plain(messageId) || idOf(key);
  const source = decoded(senderOf(key));
  return id && source ? `${id} from ${source}` : id;
}

/** @param {string | undefined} place */
export const recordLink = (place) => place && link(url("/review", { place }), code(place));

/** Named values; empty ones are left out. @param {Record<string, Child>} values */
export const facts = (values) =>
  h("dl", "facts", Object.entries(values).map(([name, value]) => value && h("div", {}, h("dt", {}, name), h("dd", {}, value))));

/** The explanation for an engineer, folded away. @param {string[]} sentences @param {boolean} open @param {Child} [more] */
export const technical = (sentences, open, more) =>
  h("details", { className: "technical", open }, h("summary", {}, "Technical details"), h("div", { className: "prose", tabIndex: 0 }, sentences.map((words) => h("p", {}, words))), more);

/** A dead letter's code, by which it is redriven. The codes of duplicates say nothing to a reviewer. @param {{status?: string, reason?: string}} copy */
export const reasonCode = ({ status, reason }) => status === "INVALID" && code(reason);

/** @param {string} name for screen readers @param {[label: Child, href: string, current: boolean][]} all */
export const tabs = (name, all) =>
  h("nav", { className: "tabs", ariaLabel: name }, all.map(([label, href, current]) => h("a", { href, ariaCurrent: String(current) }, label)));

/** An input, with the suggestions of suggest.js if there are some for its name. @param {Partial<HTMLInputElement>} props */
function input(props) {
  if (props.name === "tenant") return tenantPicker(props.value);
  const element = h("input", { autocomplete: "off", spellcheck: false, ...props });
  if (["flow", "scope", "topic"].includes(element.name)) element.setAttribute("list", `known-${element.name}`);
  return element;
}

/** @param {string} label @param {Partial<HTMLInputElement>} props */
export const field = (label, props) => h("label", "field", h("span", {}, label), input(props));

/** One of several options, of which none is chosen at first. @param {string} name @param {string} value @param {...Child} label */
export const choice = (name, value, ...label) => h("label", "choice", h("input", { type: "radio", name, value, required: true }), h("div", {}, label));

/** Inputs that set URL parameters. @param {View} view @param {Record<string, string>} labels by parameter @param {string} action */
export function filters({ me, query }, labels, action = "Filter") {
  const names = Object.keys(labels).filter((name) => name !== "tenant" || !me.tenant);
  const inputs = names.map((name) => keptList(name) ?? input({ name, value: query[name] ?? "", placeholder: labels[name], ariaLabel: labels[name] }));
  const blank = Object.fromEntries([...Object.keys(labels), "at", "row"].map((name) => [name, ""]));
  const clear = Object.keys(labels).some((name) => query[name]) && link(here(blank), "Clear", "button quiet");
  const element = h("form", "filters", inputs, h("button", "button", action), clear);
  applyFilters(element, () => ({ ...blank, ...withTenantOfFlow(formValues(element)) }));
  return names.length > 0 && element;
}

/** Moves the tenant of a flow that is written as tenant:flow to its own field. @param {Record<string, string>} values */
function withTenantOfFlow(values) {
  const [, tenant, flow] = /^(.+):([^:]+)$/.exec(values.flow ?? "") ?? [];
  return flow ? { ...values, tenant, flow } : values;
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
