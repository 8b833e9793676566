import { get } from "./api.js";

/** When the page last read what it shows, by the ledger's clock. @type {string | undefined} */
let readAt;
addEventListener("popstate", () => (readAt = undefined));

export const ledgerTime = async () => (await get("/v1/review/time")).now;

/** Loads what a clerk may decide on, and notes the time before that. @template Data @param {() => Promise<Data>} load */
export async function toDecideOn(load) {
  const now = await ledgerTime();
  const data = await load();
  readAt = now;
  return data;
}

/** The `unchangedSince` of a dialog that opens now. The page may refresh behind it, but the clerk does not see that. */
export function shownAt() {
  let at = readAt;
  return async () => (at ??= await ledgerTime());
}
