import { get } from "./api.js";
import { fill, h } from "./dom.js";

/** Summaries by record and hash. Each read is audited, so none is repeated. @type {Map<string, Child>} */
const known = new Map();

/** @type {WeakMap<Element, () => Promise<void>>} */
const loaders = new WeakMap();
const inSight = new WeakSet();
let turn = Promise.resolve();

const observer = new IntersectionObserver((entries) => {
  for (const { target, isIntersecting } of entries) {
    inSight[isIntersecting ? "add" : "delete"](target);
    if (!target.isConnected) observer.unobserve(target);
    if (isIntersecting) turn = turn.then(() => (target.isConnected && inSight.has(target) ? loaders.get(target)?.() : undefined));
  }
});

/** Whether the list may read payloads. A link from elsewhere must not cause audit events. @param {Api["Identity"]} me */
export const readsPayloads = (me) => me.roles.includes("payload") && Boolean(history.state);

/** One line on why an item is held. A drift's difference is read when its row comes into sight. @param {Api["Identity"]} me @param {Api["ReviewItem"]} item */
export function changeOf(me, { place, status, origin, payloadSha256, summary }) {
  const id = `${place} ${payloadSha256}`;
  const cell = h("div", "change");
  const show = (text = known.get(id)) => fill(cell, typeof text === "string" ? h("code", { title: text }, text) : (text ?? summary));
  show();
  if (status !== "DRIFT" || origin.gate !== "kafka" || !readsPayloads(me) || known.has(id)) return cell;
  loaders.set(cell, async () => {
    if (known.has(id)) return show();
    try {
      const d = await get("/v1/diff", { place, original: "auto" });
      known.set(id, d.summary ?? h("span", {}, summary, h("small", {}, d.notes?.join(" "))));
      show();
    } catch (error) {
      fill(cell, summary, h("small", {}, error instanceof Error && error.message));
    }
  });
  observer.observe(cell);
  return cell;
}
