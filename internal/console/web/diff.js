import { get, request } from "./api.js";
import { fill, h, icon, save } from "./dom.js";
import { bytes, counted } from "./format.js";
import { button, code, failure, notice } from "./ui.js";

/** @typedef {{place?: string, payloadSha256?: string}} Side a record, and its hash in the ledger */

/** Shows a payload, beside the original if there is one. @param {Side} copy @param {Side} [original] */
export async function diff(copy, original) {
  const d = await get("/v1/diff", { place: copy.place, original: original?.place });
  const errors = h("div");

  /** @param {string} name @param {Side} side @param {Api["DiffPayload"]} payload */
  function head(name, { place = "", payloadSha256 }, payload) {
    if (payloadSha256 && payloadSha256 !== payload.sha256) {
      errors.append(notice("FAIL", `The record now at ${place} is not the one in the ledger. Its topic may have been recreated.`));
    }
    const fetchFile = () => download(place).catch((error) => fill(errors, failure(error)));
    const about = h("span", "muted", code(place), ` · ${bytes(payload.size)}`);
    return h("div", "side", h("strong", {}, name), about, button([icon("download"), "Download"], fetchFile, "small quiet"));
  }

  const heads = [original && d.original && head("Original", original, d.original), head(d.original ? "This copy" : "This record", copy, d.copy)];
  const rows = d.rows.map((row) => {
    if (row.omitted) return h("div", "omitted", counted(row.omitted, "unchanged line"));
    return [d.original && line(row.original, row.changed ? "removed" : "same"), line(row.copy, row.changed ? "added" : "")];
  });
  return [errors, d.notes?.map((note) => notice("warn", note)), h("div", d.original ? "diff split" : "diff", heads, rows)];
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
