export { DedupClient } from "./client.js";
export { DedupError, type ClientOptions } from "./http.js";
export { Inbox, type Connection } from "./inbox.js";
export type * from "./types.js";
