import { get } from "./api.js";
import { h } from "./dom.js";
import { url } from "./navigation.js";
import { table } from "./table.js";
import { code, fileName, link, notice, time } from "./ui.js";

/** What the files of a feed begin with, by their format. @type {Record<string, string>} */
const beginnings = { text: "the first line", line: "the only line", xml: "the XML root", json: "the JSON members" };

/** The formats that have no such beginning. @type {Record<string, string>} */
const formats = { pdf: "a PDF", binary: "binary", json: "a JSON list" };

/** Names a file's content by the start of its hash. @param {string | undefined} hash */
export const shortHash = (hash) => (hash ? h("code", "hash", hash.slice(0, 8)) : "empty");

/** @param {Api["FeedFile"][]} files newest first @param {(file: Api["FeedFile"]) => Child} contentOf */
export function recentFiles(files, contentOf) {
  /** @type {Column<Api["FeedFile"]>[]} */
  const columns = [
    { name: "File", kind: "wide", cell: (file) => [fileName(file.name), h("small", {}, file.place ? link(url("/review", { place: file.place }), time(file.at)) : time(file.at))] },
    { name: "Content", cell: contentOf },
    { name: "Outcome", cell: (file) => [file.outcome, file.byAnswer && " by an answer"] },
  ];
  return h("div", { className: "recent", tabIndex: 0 }, table(columns, files));
}

/** Reads a file's first lines, which is audited. Without them, it says why. @param {string | undefined} place @returns {Promise<Api["FilePreview"] | string>} */
export async function readPreview(place) {
  if (place?.startsWith("api:")) return "An API request leaves no file to show.";
  try {
    const { roles } = await get("/v1/whoami");
    return roles.includes("payload") ? await get("/v1/feeds/preview", { place }) : "To see the file's first lines, you need the role payload.";
  } catch (error) {
    return `The file cannot be shown. ${error instanceof Error ? error.message : ""}`;
  }
}

/** @param {Api["FilePreview"] | string} preview */
export function firstLines(preview) {
  if (typeof preview === "string") return notice("info", preview);
  const files = preview.files.map(({ format, lines, more }) => {
    if (lines.length === 0) return h("p", {}, `The file is ${formats[format] ?? "blank"}, so it has no lines to show.`);
    return h("pre", { className: "first-lines", tabIndex: 0, ariaLabel: "First lines" }, lines.join("\n"), more && "\n…");
  });
  return [files, preview.more && h("p", {}, "The package has more files.")];
}

/** Says which files a wide answer covers. @param {Api["Coverage"] | undefined} covers @param {Api["FilePreview"] | string} preview */
export function coverage(covers, preview) {
  if (!covers) return null;
  const names = covers.names.length > 0 ? ["named ", covers.names.map((name, i) => [i > 0 && ", ", code(name)])] : "without a name";
  if (covers.formatOnly) {
    const kinds = (covers.formats ?? []).map((format) => formats[format] ?? format).join(" or ");
    return notice("warn", "These cover every file ", names, ` that is ${kinds}. `, h("strong", {}, "That can be a price list and an order alike."));
  }

  const shown = typeof preview === "string" ? [] : preview.files.filter((file) => file.beginning);
  const begin = shown.length > 0 ? shown.map((file, i) => [i > 0 && " or ", `${beginnings[file.format]} `, code(file.beginning)]) : "this file's beginning";
  return h("p", "covers", "These cover the sender's files ", names, " with ", begin, ". # is any number.");
}
