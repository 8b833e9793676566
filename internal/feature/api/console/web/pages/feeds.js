import { answerName } from "../answers.js";
import { get, post } from "../api.js";
import { confirm } from "../dialog.js";
import { h } from "../dom.js";
import { recentFiles, shortHash } from "../feedfiles.js";
import { scopeName } from "../format.js";
import { heldFiles } from "../heldfiles.js";
import { live } from "../live.js";
import { here, url } from "../navigation.js";
import { shownAt, toDecideOn } from "../shown.js";
import { listing, table } from "../table.js";
import { button, card, empty, fileName, filters, heading, link, notice, tabs, time } from "../ui.js";

const SECONDS = 15;

/** @param {Api["FeedAnswer"]} answer */
const filesOf = (answer) => (answer.name || "Unnamed files") + (answer.empty ? " (empty)" : "");

/** @param {Api["FeedAnswer"]} answer */
const nameOf = (answer) => [fileName(filesOf(answer)), " from ", fileName(answer.sender || answer.scope)];

/** The files that waited for an answer were decided when it was given. @param {Api["FeedAnswer"]} answer */
const lastDecided = (answer) => answer.lastDecidedAt ?? (answer.settled ? answer.at : undefined);

/** @param {string | undefined} at */
const timeOrNever = (at) => (at ? time(at) : "never");

/** @param {View} view @param {boolean} forgotten @returns {Column<Api["FeedAnswer"]>[]} */
function answerColumns({ me }, forgotten) {
  const mayForget = me.roles.includes("operate") && !forgotten;
  const fileOf = (/** @type {Api["FeedAnswer"]} */ a) => [link(url("/feeds", { feed: a.feed }), fileName(filesOf(a))), h("small", {}, a.sender && [fileName(a.sender), " · "], a.scope)];
  return [
    { name: "File", kind: "wide", value: filesOf, cell: fileOf },
    { name: "Sender", kind: "csv", value: (a) => a.sender },
    { name: "Answer", kind: "wide", value: answerName, cell: (a) => [answerName(a), h("small", {}, a.reason)] },
    { name: "Files decided", kind: forgotten ? "csv" : "number", value: (a) => a.decided + (a.settled ?? 0) },
    { name: "Last decided", kind: forgotten ? "csv" : "time", value: lastDecided, cell: (a) => timeOrNever(lastDecided(a)) },
    { name: forgotten ? "Forgotten by" : "Given by", value: (a) => a.actor, cell: (a) => [fileName(a.actor), h("small", {}, time(a.at))] },
    { name: "", kind: mayForget ? "buttons" : "csv", cell: (a) => button("Forget", () => forget(a), "small") },
    { name: forgotten ? "Forgotten at" : "Given at", kind: "csv", value: (a) => a.at },
    { name: "Reason", kind: "csv", value: (a) => a.reason },
    { name: "Scope", kind: "csv", value: (a) => a.scope },
    { name: "Feed", kind: "csv", value: (a) => a.feed },
    { name: "Contents", kind: "csv", value: (a) => a.contents },
  ];
}

/** @param {View} view */
export async function feeds(view) {
  const { tenant, flow, feed, show } = view.query;
  if (feed) return oneFeed(view, feed);

  const forgotten = show === "forgotten";
  const which = tabs("Answers", [["In force", here({ show: "" }), !forgotten], ["Forgotten", here({ show: "forgotten" }), forgotten]]);
  const none = empty("feeds", forgotten ? "No forgotten answers" : "No answers", "If a partner sends an equal or empty file, the review queue asks you once. Your answer then appears here.");
  const source = (cursor = "") => get("/v1/feeds", { tenant, flow, cursor, show: forgotten ? "forgotten" : "all" });
  return [
    heading("Feeds", "Files that come again and again, and what happens to their equal or empty copies", filters(view, { tenant: "Tenant", flow: "Flow" })),
    card("Answers", live(SECONDS, () => toDecideOn(source), (first) => listing("feeds", source, answerColumns(view, forgotten), none, { first })), which),
  ];
}

/** @param {View} view @param {string} feed */
async function oneFeed(view, feed) {
  const [{ answer, contentAnswers = [], files, more }, held] = await toDecideOn(() => Promise.all([get("/v1/feeds/files", { feed }), heldFiles(view.me, feed)]));
  const answers = answer ? [...contentAnswers, answer] : contentAnswers;
  const name = answers.length > 0 ? nameOf(answers[0]) : fileName(files[0].name || "Unnamed files");
  const about = answers.length > 0 ? "An answer for one content outranks the wide one" : "It has no answer, so its equal or empty files go to review";
  const contentOf = (/** @type {Api["FeedFile"]} */ file) => shortHash(file.contents);
  return [
    heading(name, about),
    answers.length > 0 && card("Answers", table(answerColumns(view, false), answers)),
    held,
    card("Recent files", recentFiles(files, contentOf), more && h("span", "muted", "The feed has older files too")),
  ];
}

/** @param {Api["FeedAnswer"]} answer */
function forget(answer) {
  const since = shownAt();
  const request = async (/** @type {object} */ common) => post("/v1/feeds/forget", { feed: answer.feed, only: answer.contents ?? "wide", unchangedSince: await since(), ...common });
  confirm({
    title: `Forget the answer “${answerName(answer)}”`,
    verb: "Forget",
    effect: "Its next file goes to review again, unless another answer of the feed decides. Files that were held stay held, and the feed's page lists them.",
    subject: h("strong", "about", nameOf(answer), ` (${scopeName(answer.scope)})`),
    noDryRun: true,
    async check() {
      await request({ reason: "dry run", dryRun: true });
      return false;
    },
    async send({ common }) {
      const { warning } = await request(common);
      return [notice("ok", "Done: the answer is forgotten."), warning && notice("warn", warning)];
    },
  });
}
