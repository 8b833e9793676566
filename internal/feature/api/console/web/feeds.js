import { answerChoices, answerName, answerOf } from "./answers.js";
import { get, post } from "./api.js";
import { confirm } from "./dialog.js";
import { fill, h } from "./dom.js";
import { coverage, firstLines, readPreview, recentFiles } from "./feedfiles.js";
import { counted, number, scopeName } from "./format.js";
import { url } from "./navigation.js";
import { itemName, sendAll, summary } from "./requests.js";
import { ledgerTime, shownAt } from "./shown.js";
import { choice, field, notice } from "./ui.js";

/** @typedef {import("./operations.js").Item} Item */
/** @typedef {import("./dialog.js").Attempt} Attempt */

const TAKE_BACK = "You can take your answer back on the page Feeds.";
const AFTER_PAUSE = "Its loop had ended with a pause of more than six hours. Close this dialog and choose Release, or Dismiss if the partner confirms that it is the old order. Its copies stay held.";

/** Whether an answer can decide this item. @param {Item} item */
export const isFeedItem = ({ feed, reason = "" }) => Boolean(feed) && ["drift.equal_file", "empty_payload"].includes(reason);

/** The queue with each waiting file of an item's feed. @param {Item} item */
export const feedUrl = ({ feed, status }) => url("/review", { queue: status === "INVALID" && "invalid", feed });

/** A dry run also says why a file can have no answer. @param {{place?: string}} file @param {boolean} thisContent @param {string} [unchangedSince] */
const tryAnswer = ({ place }, thisContent, unchangedSince) => post("/v1/feeds/answer", { place, answer: "counts", thisContent, unchangedSince, reason: "dry run", dryRun: true });

/** Asks what becomes of a file's later copies. @param {Item} item a waiting file of a feed */
export function askAboutFeed(item) {
  const empty = item.status === "INVALID";
  const [seen, questions] = [h("div", "seen"), h("div", "questions")];
  const sincePage = shownAt();
  let since = "";
  /** The feed's open items, as the dialog has counted them. @type {Api["ReviewItem"][]} */
  let waitingSeen = [];

  async function check() {
    since = await ledgerTime(); // the dialog shows the feed anew, and takes only this file from the page
    const own = await tryAnswer(item, true, await sincePage());
    const [feed, files, outdated, wide] = await Promise.all([
      get("/v1/feeds/files", { feed: item.feed }),
      waitingFiles(item.feed),
      !empty && isOutdated(item.place),
      tryAnswer(item, false),
    ]);
    const preview = empty ? "The file is empty." : await readPreview(item.place);
    waitingSeen = files;

    const sending = h("fieldset", "choices sending");
    const waiting = { all: wide.waiting, copies: empty ? wide.waiting : (own.waitingCopies ?? 0) };
    const choices = empty ? answerChoices("empty", "Every empty file of this sender and name") : [answerChoices("content", "Only this content"), answerChoices("wide", "Every equal file of its feed", coverage(wide.covers, preview))];
    const ownAnswer = feed.contentAnswers?.find((a) => a.contents === own.contents);
    const afterPause = ownAnswer?.answer === "repeats" && item.state === "open"; // that answer leaves no other copy open
    fill(seen, afterPause && notice("warn", h("strong", {}, "This may be a new order. "), AFTER_PAUSE), whatWasSeen(item, feed, own.contents, preview));
    fill(questions, choices, sending);
    for (const option of questions.querySelectorAll("input")) {
      const { answer, thisContent } = answerOf(option.value);
      option.disabled = afterPause && thisContent && answer === "repeats";
      option.onchange = () => fill(sending, answer === "counts" && sendingFields(thisContent ? waiting.copies : waiting.all, waiting.copies, outdated));
    }
    return true; // an Enter that was typed meanwhile has chosen nothing
  }

  confirm({
    title: itemName(item),
    effect: `What should happen whenever this file comes ${empty ? "empty" : "with the same content as before"}? ${TAKE_BACK}`,
    verb: "Save answer",
    irreversible: true,
    noDryRun: true,
    subject: seen,
    fields: questions,
    check,
    async send(attempt) {
      const done = await saveAnswer(item.place, attempt, since);
      return [saved(done), done.answer === "counts" ? await sendWaiting(item, done, waitingSeen, attempt) : dismissed(done)];
    },
  });
}

/** Asks about a file that a wide answer delivers again and again. @param {Api["FeedFile"]} file its newest copy @param {number} deliveries */
export function askAboutLoop(file, deliveries) {
  const since = shownAt();
  const seen = h("div", "seen");
  confirm({
    title: file.name || "An unnamed file",
    effect: `“Each one counts” has delivered this file ${number(deliveries)} times. If it is an order, tell the receiver. ${TAKE_BACK}`,
    verb: "Save answer",
    irreversible: true,
    noDryRun: true,
    subject: seen,
    fields: h("div", "questions", answerChoices("content", "Only this content")),
    async check() {
      const { scope, sender } = await tryAnswer(file, true, await since());
      fill(seen, h("strong", {}, "This file", sender && ` from ${sender}`, ` (${scopeName(scope)})`), firstLines(await readPreview(file.place)));
      return true;
    },
    send: async (attempt) => saved(await saveAnswer(file.place, attempt, await since())),
  });
}

/** @param {Item} item @param {Api["Feed"]} feed @param {string | undefined} contents the item's @param {Api["FilePreview"] | string} preview */
function whatWasSeen(item, feed, contents, preview) {
  const given = [...(feed.contentAnswers ?? []).filter((a) => a.contents === contents), ...(feed.answer ? [feed.answer] : [])];
  const contentOf = (/** @type {Api["FeedFile"]} */ file) => (!contents || file.contents === contents ? "the same" : "other");
  return [
    item.otherSender && notice("warn", "This file equals one from another sender, ", h("bdi", {}, item.otherSender), ". So it may be an order of its own, and no repeat."),
    given.map((a) => notice("info", `${a.actor} has already answered “${answerName(a)}”: ${a.reason}`)),
    h("strong", {}, "This file"),
    firstLines(preview),
    h("strong", {}, "Recent files of its feed"),
    recentFiles(feed.files, contentOf),
  ];
}

/** @param {number} covered waiting files @param {number} copies those with this content @param {boolean} outdated the feed has delivered a later file */
function sendingFields(covered, copies, outdated) {
  return [
    covered > 1 ? h("legend", {}, `${number(covered)} such files wait now`) : !outdated && h("p", {}, "This file is sent now."),
    copies > 1 && choice("others", "dismiss", `Send this one, and dismiss its ${copies === 2 ? "copy" : `${number(copies - 1)} copies`}`),
    covered > 1 && [choice("others", "send", `Send all ${number(covered)}, oldest first. For orders, each is needed`), choice("others", "keep", "Send this one, and decide on the others later")],
    outdated && notice("warn", "A later file has been delivered since. An older list would replace it, so this one is sent only if you tick the box."),
    outdated && field("Send it anyway", { type: "checkbox", name: "anyway" }),
  ];
}

/** @param {string | undefined} place @param {Attempt} attempt @param {string} unchangedSince */
const saveAnswer = (place, { values, common }, unchangedSince) => post("/v1/feeds/answer", { place, unchangedSince, ...answerOf(values.answer), ...common });

/** @param {Api["AnswerResponse"]} done */
const saved = (done) => [notice("ok", `Saved: ${answerName(done)}.`), done.warning && notice("warn", done.warning)];

/** What an answer that holds files has done with those that waited. @param {Api["AnswerResponse"]} done */
function dismissed({ contents, dismissed: count, waiting, waitingCopies = 0 }) {
  const advice = "Release each, unless the partner confirms that it is the old one.";
  const afterPause = waitingCopies > 0 && notice("warn", `Left open, because they came after a pause and may be new orders: ${counted(waitingCopies, "file")}. ${advice}`);
  const why = contents ? "they have other contents" : "they equal another feed's file or are being sent";
  return [notice(count > 0 ? "ok" : "info", `Dismissed: ${counted(count, "file")}.`), afterPause, leftOpen(why, waiting - waitingCopies)];
}

/** @param {string} why @param {number} files */
const leftOpen = (why, files) => files > 0 && notice("warn", `Left open, because ${why}: ${counted(files, "file")}.`);

/** Whether a file's feed has delivered a later one. @param {string | undefined} place */
async function isOutdated(place) {
  const { items } = await post("/v1/release", { places: [place], reason: "dry run", dryRun: true });
  const [{ problem, cautionCode }] = items;
  if (problem && problem.status >= 500) throw new Error(problem.detail);
  return cautionCode === "followed";
}

/** Oldest first. @param {string | undefined} feed */
async function waitingFiles(feed) {
  /** @type {Api["ReviewItem"][]} */
  const files = [];
  let cursor = "";
  do {
    const page = await get("/v1/review", { feed, cursor, limit: 500 });
    files.push(...page.items);
    cursor = page.next ?? "";
  } while (cursor);
  return files;
}

/**
 * Deals with the files that waited for an answer that delivers them. It dismisses only copies of the file that it
 * sends, because another content may be another site's list.
 * @param {Item} item @param {Api["AnswerResponse"]} answer @param {Api["ReviewItem"][]} waiting @param {Attempt} attempt
 */
async function sendWaiting(item, answer, waiting, attempt) {
  const { others, anyway } = attempt.values;
  const copies = waiting.filter((file) => file.key === item.key);
  const covered = answer.contents ? copies : waiting;
  const places = others === "send" ? covered.map((file) => file.place) : [item.place ?? ""];
  const action = item.status === "INVALID" ? "redrive" : "release"; // the filter now delivers an empty file
  const withheld = action === "release" && !anyway && places.length > 0 && (await isOutdated(places.at(-1)));

  const sent = await sendAll(action, withheld ? [] : places, attempt, { expectState: "open" });
  const results = [withheld ? notice("warn", "Not sent, because a later file has been delivered. Dismiss it if the receiver does not need it.") : outcomeOf("Sent", sent, attempt)];
  const rest = copies.filter((file) => file.place !== item.place).map((file) => file.place);
  if (others === "dismiss" && rest.length > 0 && !sent.some((one) => one.problem)) results.push(outcomeOf("Dismissed", await sendAll("dismiss", rest, attempt, { expectState: "open" }), attempt));
  if (answer.contents || others !== "send") results.push(leftOpen("they have other contents", waiting.length - copies.length));
  return [results, await cameMeanwhile(item.feed, waiting)];
}

/** An answer decides only the files that come after it. @param {string | undefined} feed @param {Api["ReviewItem"][]} seen */
async function cameMeanwhile(feed, seen) {
  const known = new Set(seen.map((file) => file.place));
  const others = (await waitingFiles(feed)).filter((file) => !known.has(file.place));
  return leftOpen("they came while this dialog was open", others.length);
}

/** @param {string} verb @param {import("./requests.js").Outcome[]} all @param {Attempt} attempt @returns {Child} */
function outcomeOf(verb, all, attempt) {
  const failed = all.some((one) => one.problem || one.verdict === "INVALID");
  return failed || all.length === 0 ? summary(all, attempt) : notice("ok", `${verb}: ${counted(all.length, "file")}.`);
}
