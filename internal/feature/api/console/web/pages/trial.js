import { upload } from "../api.js";
import { fill, h } from "../dom.js";
import { bytes, idOf } from "../format.js";
import { table } from "../table.js";
import { card, code, dropZone, facts, field, form, later, messageLink, notice } from "../ui.js";

/**
 * Shows which key a typed message or a file would get.
 * @param {{scope: string, topic?: string}} flow @param {boolean} isReal false if the scope only stands for a topic's flows @param {File} [file]
 */
export function trial({ scope, topic }, isReal, file) {
  const result = h("div", "slot", file && later(attempt({ scope, topic }, file, "", isReal)));
  const value = h("textarea", { rows: 3, spellcheck: false, placeholder: file ? `The content of ${file.name}` : '{"id": 17}' });
  const headers = h("textarea", { rows: 2, spellcheck: false, placeholder: "dedup-key: order-17" });
  /** @param {Record<string, string>} values */
  function submit({ recordKey }) {
    const message = file && !value.value ? file : new File([value.value], "The message");
    fill(result, later(attempt({ scope, topic, recordKey }, message, headers.value, isReal)));
  }
  const typed = form(
    "column",
    submit,
    h("label", "field", h("span", {}, "Value"), value),
    h("label", "field", h("span", {}, "Headers, one to a line"), headers),
    field("Record key", { name: "recordKey" }),
    h("div", "tools", h("button", "button primary", "Try")),
    dropZone(file, "See which key it gets. Nothing is registered."),
  );
  return card("Try a message", [typed, result]);
}

/** @param {string} lines of NAME: VALUE */
function headersOf(lines) {
  const headers = new Headers();
  for (const line of lines.split("\n").filter((text) => text.trim())) {
    const [, name, value] = /^\s*([\w.-]+)\s*[:=](.*)$/.exec(line) ?? [];
    if (!name) throw new Error(`Write each header as NAME: VALUE, unlike “${line}”.`);
    headers.append(name, String.fromCharCode(...new TextEncoder().encode(value))); // a browser sends one byte for each character
  }
  return headers;
}

/** @param {Params & {scope: string}} params @param {File} message @param {string} headers @param {boolean} isReal */
async function attempt(params, message, headers, isReal) {
  const { key, code: reason, sha256, size, flow } = await upload("/v1/flows/try", params, message, headersOf(headers));
  /** @type {Column<Api["Tried"]>[]} */
  const columns = [
    { name: "Extractor", value: (t) => t.extractor },
    { name: "Result", kind: "wide", cell: (t) => [code(t.key ?? t.code), t.fields?.map((f) => h("small", {}, `${f.name}: ${f.value}`))] },
  ];
  const lacksHeaders = !headers.trim() && reason !== "scope.malformed" && flow?.tried?.some((t) => t.code?.startsWith("header"));
  const invalid = lacksHeaders ? "Without headers it would be INVALID: " : "It would be INVALID: ";
  return [
    key ? notice("ok", "Its key is ", isReal ? messageLink({ scope: params.scope, key }) : code(idOf(key) || key)) : notice("warn", invalid, code(reason)),
    facts({ Window: flow?.window, Size: bytes(size), Aliases: code(flow?.aliases.join(" ")), "SHA-256": code(sha256) }),
    table(columns, flow?.tried ?? []),
  ];
}
