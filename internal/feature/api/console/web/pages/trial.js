import { upload } from "../api.js";
import { fill, h } from "../dom.js";
import { bytes, written } from "../format.js";
import { table } from "../table.js";
import { card, code, dropZone, facts, field, form, later, messageLink, notice } from "../ui.js";

/**
 * Shows what the filter would make of a typed record, or of one with a file as its value. A flow without a
 * topic comes through the API, whose requests name their scope.
 * @param {string} scope of the page, or "" @param {string | undefined} topic @param {Api["TopicLine"]} [line] of that topic @param {File} [file]
 */
export function trial(scope, topic, line, file) {
  const where = topic ? { topic } : { scope };
  const start = recordOf(scope, line);
  const result = h("div", "slot", file && later(attempt({ ...where, ...start }, file, scope)));
  const value = h("textarea", { rows: 3, spellcheck: false, placeholder: file ? `The content of ${file.name}` : '{"id": 17}' });
  const headers = h("textarea", { name: "headers", rows: 2, spellcheck: false, value: start.headers ?? "", placeholder: headerFor(line?.tenant, "TENANT") ?? "dedup-key: order-17" });
  /** @param {Record<string, string>} values */
  function submit(values) {
    const message = file && !value.value ? file : new File([value.value], "The message");
    fill(result, later(attempt({ ...where, ...values }, message, scope)));
  }
  const typed = form(
    "column",
    submit,
    h("label", "field", h("span", {}, "Value"), value),
    h("label", "field", h("span", {}, "Headers, one to a line"), headers),
    field("Record key", { name: "recordKey", value: start.recordKey ?? "", placeholder: line?.scopeIn === "record-key" ? "tenant:flow" : "" }),
    h("div", "tools", h("button", "button primary", "Try")),
    dropZone(file, "See which key it gets. Nothing is registered."),
  );
  return card("Try a message", [typed, result]);
}

/** @param {string | undefined} place such as header:tenant-id @param {string | undefined} value */
const headerFor = (place, value) => (place?.startsWith("header:") ? `${place.slice("header:".length)}: ${value}` : undefined);

/** What a record of a topic needs beside its value, to belong to a scope. @param {string} scope @param {Api["TopicLine"]} [line] */
function recordOf(scope, line) {
  if (!scope || !line) return {};
  const [place, text] = line.scopeIn ? [line.scopeIn, scope] : [line.tenant, written(scope.split(":")[0])];
  return { recordKey: place === "record-key" ? text : undefined, headers: headerFor(place, text) };
}

/** @param {Params} params @param {File} message @param {string} scope of the page, or "" */
async function attempt(params, message, scope) {
  const report = await upload("/v1/flows/try", params, message);
  const { sha256, size, flow } = report;
  /** @type {Column<Api["Tried"]>[]} */
  const columns = [
    { name: "Extractor", value: (t) => t.extractor },
    { name: "Result", kind: "wide", cell: (t) => [code(t.key ?? t.code), t.fields?.map((f) => h("small", {}, `${f.name}: ${f.value}`))] },
  ];
  return [
    verdict(report, Boolean(params.headers)),
    scope && flow && flow.scope !== scope && notice("info", `This record belongs to ${written(flow.scope)}, so the rules of that flow apply.`),
    facts({ Flow: written(flow?.scope), Window: flow?.window, Size: bytes(size), Aliases: code(flow?.aliases.join(" ")), "SHA-256": code(sha256) }),
    flow && table(columns, flow.tried),
  ];
}

/** @param {Result<"/v1/flows/try", "post">} report @param {boolean} hasHeaders */
function verdict({ key, code: reason, flow }, hasHeaders) {
  if (key) return notice("ok", "Its key is ", messageLink({ scope: flow?.ledgerScope, key }));
  if (reason === "unkeyed") return notice("warn", "It has no ID. Its flow lets it pass unchecked, and each resend too.");
  const lacksHeaders = !hasHeaders && flow?.tried.some((t) => t.code?.startsWith("header"));
  return notice("warn", lacksHeaders ? "Without headers it would be INVALID: " : "It would be INVALID: ", code(reason));
}
