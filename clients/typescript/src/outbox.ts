import { malformedField } from "./text.js";
import { sqlState, type Transaction } from "./transaction.js";

export interface OutboxMessage {
  /** Selects the agreement. */
  partner: string;
  /** Identifies the business fact for this partner, such as "order/4711". */
  intention: string;
  /** The whole message; a string is stored as UTF-8. Its key element is overwritten and may be empty. */
  payload: Uint8Array | string;
  /** Fills {type} in the key format. */
  type?: string;
  /** Sent with every attempt. */
  headers?: Record<string, string>;
}

export interface PutResult {
  /** A bigint in decimal. */
  id: string;
  key: string;
  /** False if the intention was already stored. */
  created: boolean;
}

const codesByState = {
  DO001: "no_agreement",
  DO002: "payload_changed",
  DO003: "key_does_not_fit",
  DO004: "malformed_envelope",
  DO005: "counter_exhausted",
  DO006: "invalid",
  "22021": "invalid", // NUL in text
  "22P05": "invalid", // NUL in JSON
  "23514": "invalid", // a check constraint, whose name states the rule
  "42883": "not_migrated",
  "42P01": "not_migrated",
} as const;

export type OutboxErrorCode = (typeof codesByState)[keyof typeof codesByState];

/** The outbox refused the message and stored nothing. */
export class OutboxError extends Error {
  override name = "OutboxError";

  constructor(readonly code: OutboxErrorCode, message: string, options?: ErrorOptions) {
    super(code === "not_migrated" ? "the outbox is missing; run dedup outbox migrate" : message, options);
  }
}

const maxPayload = 32 << 20;

/** What node-postgres adds to a pool, and to a client of a version that reports its status. */
interface Status {
  readonly totalCount?: never;
  getTransactionStatus?(): unknown;
}

/** Reports whether a statement on `tx` would commit at once. */
async function autocommits(tx: Transaction & Status): Promise<boolean> {
  if ("totalCount" in tx) return true;
  const idle = (): boolean => tx.getTransactionStatus?.() === "I";
  if (idle()) await tx.query("select"); // the caller's BEGIN may still be queued
  return idle();
}

/**
 * Stores a message, to be sent once `tx` commits. Repeating an intention returns its row,
 * unless the payload differs. After an error, roll `tx` back.
 */
export async function put(tx: Transaction & Status, message: OutboxMessage): Promise<PutResult> {
  const { partner, intention, payload, type = "", headers = {} } = message;
  if (Buffer.byteLength(payload) > maxPayload) throw new OutboxError("invalid", "the payload exceeds 32 MiB");
  const malformed = malformedField({ partner, intention, payload, type, headers });
  if (malformed !== undefined) throw new OutboxError("invalid", `${malformed} contains a lone surrogate`);
  if (await autocommits(tx)) {
    throw new OutboxError("invalid", "put needs a client on which you have run BEGIN, or the message would be sent even if your work rolls back");
  }
  try {
    const values = [partner, intention, Buffer.from(payload), type, JSON.stringify(headers)];
    const { rows } = await tx.query("select id::text, key, created from dedup_outbox_put($1, $2, $3, $4, $5)", values);
    return rows[0] as PutResult;
  } catch (cause) {
    const code = (codesByState as Partial<Record<string, OutboxErrorCode>>)[String(sqlState(cause))];
    throw code ? new OutboxError(code, (cause as Error).message, { cause }) : cause;
  }
}
