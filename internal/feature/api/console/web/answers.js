import { h } from "./dom.js";
import { choice } from "./ui.js";

/** @typedef {"content" | "wide" | "empty"} Reach what an answer covers */

/** Each answer's name, what it suits, and its risk. */
const answers = {
  content: {
    counts: ["Deliver each copy of this file", "Right for a file that says “nothing today”, or a trigger.", "If this is an order, each resend is delivered."],
    repeats: ["Hold the copies of this file", "Right for a loop. It ends with a pause of more than six hours.", "An equal new order that comes during the loop is held."],
  },
  wide: {
    counts: ["Each one counts", "Deliver them. Right for a list or a report.", "If the partner resends an order, it is delivered again."],
    repeats: ["They are repeats", "Hold them. Right for files that each carry their own number.", "A new order with the same lines is held, and so is a list that returns to an earlier state. Nobody is told."],
  },
  empty: {
    counts: ["Each one counts", "Deliver them. Right if the receiver waits for an empty file, as a signal.", "An upload that has failed is delivered as an empty file too."],
    repeats: ["They are repeats", "Hold them, also those that wait now. Right if the receiver does not need them.", "Nobody notices an upload that has failed and left an empty file."],
  },
};

/** @param {{answer: "counts" | "repeats", contents?: string}} given */
export const answerName = ({ answer, contents }) => answers[contents ? "content" : "wide"][answer][0];

/** The two answers of one reach, as options named "answer". @param {Reach} reach @param {string} legend @param {Child} [covers] */
export function answerChoices(reach, legend, covers) {
  const options = /** @type {const} */ (["counts", "repeats"]).map((answer) => {
    const [name, suits, risk] = answers[reach][answer];
    return choice("answer", `${reach} ${answer}`, h("strong", {}, name), h("div", {}, suits), h("div", "risk", `Risk: ${risk}`));
  });
  return h("fieldset", "choices answers", h("legend", {}, legend), covers, options);
}

/** The members of a request for a chosen option. @param {string} option */
export function answerOf(option) {
  const [reach, answer] = option.split(" ");
  return { answer, thisContent: reach === "content" };
}
