import { get } from "./api.js";

const WAIT_MS = 2000;

/** The kinds of message that the hub is known to have. A hub of plain messages gets neither the words nor the pages of EDI. */
export const hub = { documents: false, senders: false, feeds: false };

/** Adds what the hub has got since. If the server does not tell in time, nothing stays hidden. */
export async function learnHub() {
  if (hub.documents && hub.senders && hub.feeds) return;
  const unknown = { documents: true, senders: true, feeds: true };
  /** @type {Promise<typeof unknown>} */
  const late = new Promise((resolve) => setTimeout(resolve, WAIT_MS, unknown));
  const known = await Promise.race([get("/v1/names").catch(() => unknown), late]);

  hub.documents ||= known.documents;
  hub.senders ||= known.senders;
  hub.feeds ||= known.feeds;
}

/** What the queue calls its items. */
export const itemsName = () => (hub.documents ? "Documents" : "Messages");
