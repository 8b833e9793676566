import { request } from "./api.js";
import { bankWarning, changeTable, readDiff } from "./change.js";
import { fill, h, icon, save } from "./dom.js";
import { bytes, counted } from "./format.js";
import { button, card, code, failure, notice } from "./ui.js";

/**
 * Shows a payload. For a drift it lists the changed fields, and then shows the original beside it.
 * @param {string} place @param {string | undefined} sha256 in the ledger @param {boolean} compare
 * @param {boolean} other the original is another document
 */
export async function diff(place, sha256, compare, other) {
  const d = await readDiff(place, compare);
  const errors = h("div");
  if (sha256 && sha256 !== d.copy.sha256) {
    errors.append(notice("FAIL", `The record now at ${place} is not the one in the ledger. Its topic may have been recreated.`));
  }

  /** @param {string} name @param {Api["DiffPayload"]} payload */
  function head(name, { from = place, size }) {
    const fetchFile = () => download(from).catch((error) => fill(errors, failure(error)));
    const about = h("span", "muted", code(from), ` · ${bytes(size)}`);
    return h("div", "side", h("strong", {}, name), about, button([icon("download"), "Download"], fetchFile, "small quiet"));
  }

  const heads = [d.original && head(other ? "Other" : "Before", d.original), head(d.original ? "This copy" : "This record", d.copy)];
  const rows = d.rows.map((row) => {
    if (row.omitted) return h("div", "omitted", counted(row.omitted, "unchanged line"));
    return [d.original && line(row.original, row.changed ? "removed" : "same"), line(row.copy, row.changed ? "added" : "")];
  });
  const notes = d.notes?.map((note) => notice(d.incomplete ? "warn" : "info", note));
  const text = h("div", d.original ? "diff split" : "diff", heads, rows);
  if (!d.original) return card("Payload", [errors, bankWarning([d]), notes, text]);
  return [card(other ? "Differences from the other document" : "What changed", [errors, bankWarning([d]), changeTable(d), notes]), card("Text", text)];
}

/** @param {Api["DiffLine"] | undefined} text @param {string} kind */
function line(text, kind) {
  if (!text) return h("div", "line blank");
  const parts = text.parts.map((part, i) => (i % 2 && part ? h(kind === "removed" ? "del" : "ins", {}, part) : part));
  return h("div", `line ${kind}`, h("span", {}, String(text.number)), h("code", {}, parts));
}

/** @param {string} place */
async function download(place) {
  const response = await request("/v1/sightings/payload", { place });
  save(`${place.replaceAll("/", "-")}.bin`, await response.blob());
}
