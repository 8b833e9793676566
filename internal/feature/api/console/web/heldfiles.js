import { get } from "./api.js";
import { confirm, Refusal } from "./dialog.js";
import { fill, h } from "./dom.js";
import { shortHash } from "./feedfiles.js";
import { counted, decoded } from "./format.js";
import { url } from "./navigation.js";
import { itemName, problemText, sendAll, summary, tryAll } from "./requests.js";
import { tally } from "./safeguards.js";
import { shownAt } from "./shown.js";
import { listing } from "./table.js";
import { button, card, copyLink, empty, field, notice, outcome, timeColumns } from "./ui.js";

/** An empty file and an API request have nothing to send. @param {Api["ReviewItem"]} file */
const isReleasable = (file) => Boolean(file.key) && file.origin.gate === "kafka" && ["duplicate", "dismissed"].includes(file.outcome ?? "");

/** Every file of a feed that an answer has held or a person has dismissed, to release some. @param {Api["Identity"]} me @param {string} feed */
export async function heldFiles(me, feed) {
  const mayAct = me.roles.includes("operate");
  /** Newest first. @type {Api["ReviewItem"][]} */
  let files = [];
  /** @type {Set<Api["ReviewItem"]>} */
  const chosen = new Set();
  const all = h("input", { type: "checkbox", ariaLabel: "Select all that are listed", onchange: () => choose(files.filter(isReleasable), all.checked) });
  const send = button("Release the selected…", () => release(files.filter((file) => chosen.has(file)).reverse()), "small");
  send.disabled = true;

  /** @param {Api["ReviewItem"][]} some @param {boolean} on */
  function choose(some, on) {
    for (const file of some) chosen[on ? "add" : "delete"](file);
    for (const [file, box] of boxes) box.checked = chosen.has(file);
    send.disabled = chosen.size === 0;
  }

  /** @type {Map<Api["ReviewItem"], HTMLInputElement>} */
  const boxes = new Map();
  /** @param {Api["ReviewItem"]} file */
  function checkbox(file) {
    const box = h("input", { type: "checkbox", ariaLabel: `Select ${file.place}`, checked: chosen.has(file), onchange: () => choose([file], !chosen.has(file)) });
    boxes.set(file, box);
    return box;
  }

  /** @type {Column<Api["ReviewItem"]>[]} */
  const columns = [
    { name: "", kind: mayAct ? "check" : "csv", head: all, cell: (file) => isReleasable(file) && checkbox(file) },
    { name: "File", kind: "wide", value: (file) => decoded(file.document), cell: (file) => copyLink(url("/review", { place: file.place }), file) },
    { name: "Content", cell: (file) => shortHash(file.key?.split(":").at(-1)) },
    { name: "Outcome", value: outcome },
    ...timeColumns((/** @type {Api["ReviewItem"]} */ file) => [file.recordTime, file.seenAt]),
    { name: "Record", kind: "csv", value: (file) => file.place },
  ];
  const none = empty("ok", "No file was held", "Files that an answer holds appear here, and so do dismissed ones.");
  const source = (cursor = "") => get("/v1/feeds/held", { feed, cursor });
  const list = await listing("held-files", source, columns, none, { before: (rows) => (files = rows) });
  return card("Held files", list, mayAct && files.length > 0 && send);
}

/** Unlike the queue's release of many, it sends equal files too, because each may be an order. @param {Api["ReviewItem"][]} files oldest first */
function release(files) {
  const places = files.map((file) => file.place);
  const since = shownAt();
  const expected = async () => ({ unchangedSince: await since() });
  const [warning, box] = [h("div", "slot"), h("div", "slot")];
  confirm({
    title: `Release ${counted(files.length, "held file")}`,
    verb: "Release",
    effect: "Delivers each of them once, oldest first, also if they are equal. This cannot be undone.",
    irreversible: true,
    subject: [tally(files.map(itemName)), warning],
    fields: box,
    async check(report) {
      const results = await tryAll("release", files, report, await expected());
      const problems = results.flatMap(({ problem }, i) => (problem ? `${itemName(files[i])}: ${problemText(problem)}` : []));
      const outdated = results.at(-1)?.cautionCode === "followed";
      fill(
        warning,
        problems.length > 0 && notice("warn", h("strong", {}, `${counted(problems.length, "file")} cannot be sent.`), tally(problems)),
        outdated && notice("warn", "This feed has delivered a later file. If these are lists, the receiver ends with an older one."),
      );
      if (problems.length === files.length) throw new Refusal("No file of this selection is left to send.");
      fill(box, outdated && field("Send them anyway", { type: "checkbox", name: "anyway", required: true }));
      return warning.hasChildNodes();
    },
    send: async (attempt) => summary(await sendAll("release", places, attempt, await expected()), attempt, files),
  });
}
