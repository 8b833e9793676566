import { get, post } from "../api.js";
import { confirm } from "../dialog.js";
import { h } from "../dom.js";
import { answerNames, recentFiles } from "../feeds.js";
import { live } from "../live.js";
import { url } from "../navigation.js";
import { listing } from "../table.js";
import { button, card, empty, filters, heading, link, notice, time } from "../ui.js";

const SECONDS = 15;

/** @param {Api["FeedAnswer"]} answer */
const filesOf = (answer) => (answer.name || "Unnamed files") + (answer.empty ? " (empty)" : "");

/** @param {Api["FeedAnswer"]} answer */
const nameOf = (answer) => [h("bdi", {}, filesOf(answer)), " from ", h("bdi", {}, answer.sender || answer.scope)];

/** @param {View} view */
export async function feeds(view) {
  const { tenant, flow, feed } = view.query;
  if (feed) return oneFeed(view, feed);
  /** @type {Column<Api["FeedAnswer"]>[]} */
  const columns = [
    { name: "File", value: filesOf, cell: (a) => link(url("/feeds", { feed: a.feed }), h("bdi", {}, filesOf(a))) },
    { name: "Sender", value: (a) => a.sender, cell: (a) => [h("bdi", {}, a.sender), h("small", {}, a.scope)] },
    { name: "Answer", kind: "wide", value: (a) => answerNames[a.answer], cell: (a) => [answerNames[a.answer], h("small", {}, a.reason)] },
    { name: "Files decided", kind: "number", value: (a) => a.decided },
    { name: "Given by", value: (a) => a.actor, cell: (a) => [a.actor, h("small", {}, time(a.at))] },
    { name: "", kind: "buttons", cell: (a) => forgetButton(view, a) },
    { name: "Given at", kind: "csv", value: (a) => a.at },
    { name: "Reason", kind: "csv", value: (a) => a.reason },
    { name: "Scope", kind: "csv", value: (a) => a.scope },
    { name: "Feed", kind: "csv", value: (a) => a.feed },
  ];
  const none = empty("feeds", "No answers", "If a partner sends an equal or empty file, the review queue asks you once. Your answer then appears here.");
  const source = (cursor = "") => get("/v1/feeds", { tenant, flow, cursor });
  return [
    heading("Feeds", "Files that come again and again, and what happens to their equal or empty copies", filters(view, { tenant: "Tenant", flow: "Flow" })),
    card("Answers", live(SECONDS, source, (first) => listing("feeds", source, columns, none, { first }))),
  ];
}

/** @param {View} view @param {string} feed */
async function oneFeed(view, feed) {
  const { answer, files } = await get("/v1/feeds/files", { feed });
  if (!answer) return [heading("Feed", "It has no answer, so its equal or empty files go to review"), recentFiles(files, false)];
  return [heading(nameOf(answer), `${answer.actor} has answered “${answerNames[answer.answer]}”: ${answer.reason}`, forgetButton(view, answer)), recentFiles(files, answer.empty)];
}

/** @param {View} view @param {Api["FeedAnswer"]} answer */
const forgetButton = ({ me }, answer) => me.roles.includes("operate") && button("Forget", () => forget(answer), "small");

/** @param {Api["FeedAnswer"]} answer */
function forget(answer) {
  confirm({
    title: `Forget the answer “${answerNames[answer.answer]}”`,
    verb: "Forget",
    effect: "The next equal or empty file goes to review again. Files that were held stay held.",
    subject: h("strong", "about", nameOf(answer)),
    noDryRun: true,
    async send({ common }) {
      const { warning } = await post("/v1/feeds/forget", { feed: answer.feed, ...common });
      return [notice("ok", "Done: this feed asks again."), warning && notice("warn", warning)];
    },
  });
}
