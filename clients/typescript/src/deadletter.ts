import { header, type KafkaRecord, type Letter } from "./kafka.js";
import type { Failure } from "./transaction.js";

/** A record and where it was read. */
export interface Delivery extends KafkaRecord {
  topic: string;
  partition: number;
}

/** Gives a failure the code that its dead letter will carry: up to 64 characters of a-z 0-9 _ . and -. */
export class HandlerError extends Error {
  override name = "HandlerError";
  /** Skips the retries. */
  readonly permanent: boolean;

  constructor(readonly code: string, options: { permanent?: boolean; cause?: unknown } = {}) {
    super(code, options);
    this.permanent = options.permanent ?? false;
  }
}

/** Thrown by a handler whose service is down. The runner retries without limit, even while other records succeed. */
export class UnavailableError extends Error {
  override name = "UnavailableError";
}

/** Marks a parse error, so that the runner dead-letters the message at once. */
export function unreadable(cause: unknown): HandlerError {
  return new HandlerError("message.unreadable", { permanent: true, cause });
}

/** Only a code travels with a dead letter, because error text may quote the payload. */
export function classify({ step, error, connectionLost, ended }: Failure): { code: string; permanent?: boolean } {
  if (connectionLost) return { code: "connection.lost" };
  // Each retry would repeat what the handler wrote outside the transaction.
  if (step === "commit") return ended ? { code: "transaction.ended", permanent: true } : { code: "commit.failed" };
  if (error instanceof HandlerError) return { code: /^[a-z0-9_.-]{1,64}$/.test(error.code) ? error.code : "handler.failed", permanent: error.permanent };
  return { code: error instanceof Error && error.name === "TimeoutError" ? "handler.timeout" : "handler.failed" };
}

export function origin({ topic, partition, offset }: Delivery): string {
  return `${topic}/${String(partition)}/${offset}`;
}

/** Returns a dead letter with the same headers as the Go runner's. */
export function toDeadLetter(delivery: Delivery, consumer: string, code: string, attempts: number): Letter {
  const headers = {
    ...delivery.headers,
    "dedup-inbox-consumer": consumer,
    "dedup-inbox-origin": origin(delivery),
    "dedup-inbox-timestamp": delivery.timestamp,
    "dedup-inbox-code": code,
    "dedup-inbox-attempts": String(attempts),
  };
  return { key: delivery.key, value: delivery.value, headers };
}

/** Restores the record that a dead letter was made from, unless the letter is another consumer's. */
export function fromDeadLetter(letter: Delivery, consumer: string): Delivery | undefined {
  const read = (name: string): string | undefined => header(letter, `dedup-inbox-${name}`)?.toString();
  if (read("consumer") !== consumer) return undefined;
  const [topic, partition, offset] = (read("origin") ?? origin(letter)).split("/");
  const headers = Object.fromEntries(Object.entries(letter.headers ?? {}).filter(([name]) => !name.startsWith("dedup-inbox-")));
  return { ...letter, topic, partition: Number(partition), offset, timestamp: read("timestamp") ?? letter.timestamp, headers };
}
