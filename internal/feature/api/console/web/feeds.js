import { get, post } from "./api.js";
import { confirm } from "./dialog.js";
import { fill, h } from "./dom.js";
import { counted, messageName, number } from "./format.js";
import { url } from "./navigation.js";
import { sendAll, summary } from "./requests.js";
import { table } from "./table.js";
import { choice, field, link, loading, notice, time } from "./ui.js";

/** @typedef {import("./operations.js").Item} Item */
/** @typedef {import("./dialog.js").Attempt} Attempt */

export const answerNames = { counts: "Each one counts", repeats: "They are repeats" };

/** What each answer does, and its risk. */
const meanings = {
  equal: {
    counts: ["Deliver them. Right for a list that has not changed, or a file that says “nothing today”.", "If the partner resends an order, it is delivered again."],
    repeats: ["Hold them, also those that wait now. Right for a file that is sent in a loop.", "A new order with the same lines is held, and so is a list that returns to an earlier state. Nobody is told."],
  },
  empty: {
    counts: ["Deliver them. Right if the receiver waits for an empty file, as a signal.", "An upload that has failed is delivered as an empty file too."],
    repeats: ["Hold them, also those that wait now. Right if the receiver does not need them.", "Nobody notices an upload that has failed and left an empty file."],
  },
};

/** Whether an answer can decide this item. @param {Item} item */
export const isFeedItem = ({ feed, reason = "" }) => Boolean(feed) && ["drift.equal_file", "empty_payload"].includes(reason);

/** The queue with each waiting file of an item's feed. @param {Item} item */
export const feedUrl = ({ feed, status }) => url("/review", { queue: status === "INVALID" && "invalid", feed });

/** Equal files get the same letter. @param {Api["FeedFile"][]} files newest first @param {boolean | undefined} empty */
export function recentFiles(files, empty) {
  const contents = [...new Set(files.map((file) => file.contents).reverse())];
  const letterOf = (/** @type {Api["FeedFile"]} */ file) => String.fromCharCode("A".charCodeAt(0) + contents.indexOf(file.contents));
  /** @type {Column<Api["FeedFile"]>[]} */
  const columns = [
    { name: "Arrived", cell: (file) => (file.place ? link(url("/review", { place: file.place }), time(file.at)) : time(file.at)) },
    { name: "File", kind: "wide", cell: (file) => h("bdi", {}, file.name) },
    { name: "Content", cell: (file) => (empty ? "empty" : letterOf(file)) },
    { name: "Outcome", cell: (file) => [file.outcome, file.byAnswer && " by the answer"] },
  ];
  return h(
    "div",
    "recent",
    h("strong", {}, "Recent files"),
    !empty && h("span", "muted", " Equal ones have the same letter."),
    h("div", { className: "rows", tabIndex: 0 }, table(columns, files)),
  );
}

/** Asks the one question of a feed. @param {Item} item one of its waiting files */
export function askAboutFeed(item) {
  const empty = item.status === "INVALID";
  const [history, questions] = [h("div", "slot"), h("div", "questions")];
  let until = "";

  /** @param {Attempt["report"]} report */
  async function check(report) {
    report(loading());
    const [feed, counts, outdated] = await Promise.all([
      get("/v1/feeds/files", { feed: item.feed }),
      get("/v1/review/counts", { feed: item.feed }),
      !empty && isOutdated(item.place),
      post("/v1/feeds/answer", { place: item.place, answer: "counts", reason: "dry run", dryRun: true }), // says why this feed can have none
    ]);
    until = counts.until;
    const answered = feed.answer && notice("info", `${feed.answer.actor} has already answered “${answerNames[feed.answer.answer]}”: ${feed.answer.reason}`);
    fill(history, recentFiles(feed.files, empty), answered);
    fill(questions, answerFields(empty, counts.drifts + counts.deadLetters, outdated));
    return true; // an Enter that was typed meanwhile has chosen nothing
  }

  confirm({
    title: messageName(item),
    effect: `What should happen whenever this file comes ${empty ? "empty" : "with the same content as before"}? You can take your answer back on the page Feeds.`,
    verb: "Save answer",
    irreversible: true,
    noDryRun: true,
    subject: [history, item.otherSender && notice("warn", "This file equals one from another sender, ", h("bdi", {}, item.otherSender), ". So it may be an order of its own, and no repeat.")],
    fields: questions,
    check,
    async send(attempt) {
      const done = await post("/v1/feeds/answer", { place: item.place, answer: attempt.values.answer, ...attempt.common });
      const saved = [notice("ok", `Saved: ${answerNames[done.answer]}.`), done.warning && notice("warn", done.warning)];
      if (done.answer === "counts") return [saved, await sendWaiting(item, until, attempt)];
      const left = done.waiting > 0 && notice("warn", `Left open, because they equal another feed's file or are being sent: ${counted(done.waiting, "file")}.`);
      return [saved, notice("ok", `Dismissed: ${counted(done.dismissed, "file")}.`), left];
    },
  });
}

/** @param {boolean} empty @param {number} waiting files @param {boolean} outdated the feed has delivered a later file */
function answerFields(empty, waiting, outdated) {
  const sending = h(
    "fieldset",
    { className: "choices sending", disabled: true },
    waiting > 1 ? h("legend", {}, `${number(waiting)} files wait now`) : !outdated && h("p", "muted", "The file that waits is sent now."),
    waiting > 1 && [
      choice("others", "dismiss", "Send this one, and dismiss the others. For a list, the newest is enough"),
      choice("others", "send", `Send all ${number(waiting)}, oldest first. For orders, each is needed`),
      choice("others", "keep", "Send this one, and decide on the others later"),
    ],
    outdated && notice("warn", "A later file has been delivered since. An older list would replace it, so this one is sent only if you tick the box."),
    outdated && field("Send it anyway", { type: "checkbox", name: "anyway" }),
  );
  const answers = /** @type {const} */ (["counts", "repeats"]).map((answer) => {
    const [effect, risk] = meanings[empty ? "empty" : "equal"][answer];
    const option = choice("answer", answer, h("strong", {}, answerNames[answer]), h("div", {}, effect), h("div", "muted", `Risk: ${risk}`));
    option.onchange = () => void (sending.disabled = answer !== "counts");
    return option;
  });
  return [h("fieldset", { className: "choices answers", ariaLabel: "Your answer" }, answers), sending];
}

/** Whether a file's feed has delivered a later one. @param {string | undefined} place */
async function isOutdated(place) {
  const { items } = await post("/v1/release", { places: [place], reason: "dry run", dryRun: true });
  const [{ problem, cautionCode }] = items;
  if (problem && problem.status >= 500) throw new Error(problem.detail);
  return cautionCode === "followed";
}

/** Oldest first. @param {string | undefined} feed @param {string} until leaves out what came after the dialog had opened */
async function waitingFiles(feed, until) {
  /** @type {Api["ReviewItem"][]} */
  const files = [];
  let cursor = "";
  do {
    const page = await get("/v1/review", { feed, until, cursor, limit: 500 });
    files.push(...page.items);
    cursor = page.next ?? "";
  } while (cursor);
  return files;
}

/** The files that follow the chosen one and differ from it. If they were dismissed, the receiver would keep an older list. @param {Api["ReviewItem"][]} waiting @param {Item} chosen */
function laterContents(waiting, chosen) {
  const at = waiting.findIndex((file) => file.place === chosen.place);
  return at < 0 ? [] : waiting.slice(at + 1).filter((file) => file.key !== waiting[at].key);
}

/** Deals with the files that waited for "Each one counts". @param {Item} item @param {string} until @param {Attempt} attempt */
async function sendWaiting(item, until, attempt) {
  const { others, anyway } = attempt.values;
  const waiting = await waitingFiles(item.feed, until);
  const places = others === "send" ? waiting.map((file) => file.place) : [item.place ?? ""];
  const action = item.status === "INVALID" ? "redrive" : "release"; // the filter now delivers an empty file
  const withheld = action === "release" && !anyway && places.length > 0 && (await isOutdated(places.at(-1)));

  const sent = await sendAll(action, withheld ? [] : places, attempt, { expectState: "open" });
  const results = [withheld ? notice("warn", "Not sent, because a later file has been delivered. Dismiss it if the receiver does not need it.") : outcomeOf("Sent", sent, attempt)];
  if (others === "dismiss" && !sent.some((one) => one.problem)) {
    const later = new Set(laterContents(waiting, item));
    const rest = waiting.filter((file) => file.place !== item.place && !later.has(file)).map((file) => file.place);
    if (rest.length > 0) results.push(outcomeOf("Dismissed", await sendAll("dismiss", rest, attempt), attempt));
    if (later.size > 0) results.push(notice("warn", `Left open, because they came later and have other contents: ${counted(later.size, "file")}.`));
  }
  return results;
}

/** @param {string} verb @param {import("./requests.js").Outcome[]} all @param {Attempt} attempt @returns {Child} */
function outcomeOf(verb, all, attempt) {
  const failed = all.some((one) => one.problem || one.verdict === "INVALID");
  return failed ? summary(all, attempt) : notice("ok", `${verb}: ${counted(all.length, "file")}.`);
}
