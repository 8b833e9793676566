import type { Facts } from "./facts.js";

/** Optional fields of a registration. */
export interface CheckOptions {
  /** An ID that survives redelivery. The default is random and protects only the retries within one call. */
  attempt?: string;
  /** The caller's name, shown to auditors. */
  sourceService?: string;
  durability?: "strict" | "fast";
  /** Bypass the Redis cache. */
  fresh?: boolean;
}

export interface CheckRequest extends CheckOptions {
  scope: string;
  key: string;
  payloadSha256: string;
  /** Default: the flow's window. */
  ttlSeconds?: number;
}

/** A key in the ledger. Times are RFC 3339 in UTC. */
export interface Entry {
  /** The same for every copy, so it works as a downstream idempotency key. */
  id: string;
  scope: string;
  key: string;
  firstSeenAt: string;
  expiresAt: string;
  retryCount: number;
}

export interface Verdict extends Entry {
  status: "NEW" | "SEEN";
  /** The payload differs from the first copy's. */
  payloadHashDrift: boolean;
  firstPayloadSha256?: string;
  reason?: string;
  answeredBy: "hot" | "cold";
  sameAttempt: boolean;
  /** The attempt that was sent; `withdraw` needs it. */
  attempt: string;
}

export interface DocumentOptions extends Pick<CheckOptions, "attempt" | "sourceService"> {
  /** The headers that its Kafka record would have, such as dedup-key. */
  headers?: Record<string, string>;
  /** The partner that sent it, for a file that names none. It changes no key. */
  sender?: string;
  /** The raw topic that its Kafka record would have. An entry in topics.ids then says where the ID is. */
  topic?: string;
}

export interface DocumentVerdict extends Verdict {
  /** The document is new, or a new version. Go by this, not by `status`. */
  process: boolean;
  /** Of a new version: the first version's `id`. */
  versionOf?: string;
  /** What the document is. */
  facts?: Facts;
}

export type LookupResult =
  | { found: true; id: string; firstSeenAt: string; expiresAt: string; answeredBy: "hot" | "cold" }
  | { found: false; answeredBy: "cold" };

/** An error response (RFC 9457). */
export interface Problem {
  status: number;
  code: string;
  title: string;
  detail?: string;
  errors?: { location: string; message: string }[];
}

export type BatchResult =
  | { verdict: Verdict; problem?: undefined }
  | { verdict?: undefined; problem: Problem; attempt: string };

/** Names a clean record by its headers `dedup-scope`, `dedup-key`, `dedup-id` and `dedup-replay-id`, as topic/partition/offset, or by its file's hash. */
export type RejectRequest = ({ scope: string; key: string; id: string; replayId?: string } | { place: string } | { sha256: string; fileName?: string; tenant?: string }) & { reason: string; dryRun?: boolean };

export interface Rejection {
  /** `open` after a dry run. */
  state: "rejected" | "open";
  /** It was rejected before, so nothing has changed. */
  repeated?: boolean;
  action?: string;
  id: string;
  place: string;
  scope: string;
  key: string;
  /** A held copy that now awaits review. */
  item?: string;
  /** The state of the delivery's own review item. */
  itemState?: "open" | "held" | "repeated" | "replaced" | "dismissed";
  warning?: string;
}

/** Set exactly one of `key`, `keyPrefix`, `q` and `payloadSha256`. */
export interface SearchQuery {
  key?: string;
  keyPrefix?: string;
  /** An invoice or control number. */
  q?: string;
  payloadSha256?: string;
  scope?: string;
  tenant?: string;
  since?: Date | string;
  until?: Date | string;
  archive?: boolean;
  limit?: number;
  /** `next` of the previous page. */
  cursor?: string;
}

export interface Registration extends Entry {
  flow: string;
  payloadSha256: string;
  lastSeenAt: string;
  driftCount: number;
  closedAt?: string;
  closedBy?: string;
  /** Why the consumer rejected or withdrew this delivery. */
  rejected?: string;
  sourceService?: string;
  place?: string;
}

export interface SearchPage {
  items: Registration[];
  next: string | null;
  /** Check `notCovered`, `skippedMonths` and `purgedUntil` before trusting an empty result. */
  searched: { since: string; until: string; archive: boolean; notCovered: string[]; skippedMonths?: SkippedMonth[]; purgedUntil?: string };
}

/** An archived month that a search leaves out. */
export interface SkippedMonth {
  month: string;
  reason: "excluded" | "frozen" | "thawing" | "unavailable" | "unsupported";
}
