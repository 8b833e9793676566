import { setTimeout as sleep } from "node:timers/promises";
import { classify, origin, toDeadLetter, UnavailableError, type Delivery } from "./deadletter.js";
import { factsOf } from "./facts.js";
import { toName } from "./inbox.js";
import { header, type Logger, type Producer } from "./kafka.js";
import { Failures, Outage, type AttemptStart } from "./outage.js";
import type { Counts, Handler, Settings } from "./options.js";
import { markAndHandle, sqlState, type Connection, type Failure } from "./transaction.js";

// Stops a record that itself breaks the connection.
const maxLostConnections = 20;

/** A record's attempts so far. */
export class History {
  finished = false;
  /** When the next attempt is due, by performance.now(). */
  dueAt = 0;
  tries = 0;
  endedTransaction = false;
  /** Set once the record is to become a dead letter. */
  letter?: { code: string; attempts: number };
  readonly handler: Failures;
  readonly lost: Failures;

  constructor(maxAttempts: number) {
    this.handler = new Failures(maxAttempts);
    this.lost = new Failures(Math.max(maxAttempts, maxLostConnections));
  }
}

/** Makes the attempts and dead letters of one run. */
export class Worker<C extends Connection> {
  readonly #outage: Outage;
  readonly #log: Logger;
  #loggedAt = -Infinity;

  constructor(
    private readonly settings: Settings<C>,
    private readonly handler: Handler<C>,
    private readonly producer: Producer,
    private readonly counts: Counts,
  ) {
    this.#outage = new Outage(settings.patienceMs, settings.maxBackoffMs);
    this.#log = producer.logger();
  }

  /** Finishes the record or sets its next time. It throws if the runner cannot go on. */
  async advance(delivery: Delivery, history: History): Promise<void> {
    if (!history.letter) await this.#attempt(delivery, history);
    if (history.letter) await this.#deadLetter(delivery, history, history.letter);
    const { minBackoffMs, maxBackoffMs } = this.settings;
    history.dueAt = performance.now() + Math.min(minBackoffMs * 2 ** history.tries++, maxBackoffMs) * (1 - Math.random() / 2);
  }

  async #attempt(delivery: Delivery, history: History): Promise<void> {
    const { pool, consumer, timeoutMs, minBackoffMs } = this.settings;
    const { id, code } = readId(delivery);
    if (id === undefined) {
      history.letter = { code, attempts: 1 };
      return;
    }
    const timeout = new AbortController();
    const timer = setTimeout(() => timeout.abort(new DOMException("the attempt timed out", "TimeoutError")), timeoutMs);
    const start = this.#outage.start();
    const message = { ...delivery, id, facts: factsOf(delivery) };
    const outcome = await markAndHandle(pool, consumer, id, (tx) => this.handler(tx, message, timeout.signal), timeout.signal);
    clearTimeout(timer);
    if (typeof outcome !== "boolean") {
      this.#log.debug("inbox attempt failed", { origin: origin(delivery), error: String(outcome.error) });
      this.#charge(history, start, outcome);
      const unavailable = outcome.step === "mark" || outcome.error instanceof UnavailableError;
      if (this.#outage.widespread || unavailable) await sleep(minBackoffMs); // many keys must not flood a service that is down
    } else if (!outcome && history.endedTransaction) {
      history.letter = { code: "transaction.ended", attempts: history.handler.all }; // the handler committed the mark, and failed afterwards
    } else {
      if (outcome) this.#outage.succeed(start);
      this.counts[outcome ? "handled" : "duplicate"]++;
      history.finished = true;
    }
  }

  #charge(history: History, start: AttemptStart, failure: Failure): void {
    if (failure.step === "mark") { // not the message's fault, so it costs no attempt
      if (sqlState(failure.error) === "42P01") throw new Error("table dedup_inbox is missing; call migrate()", { cause: failure.error });
      this.#logOutage("inbox marks are unavailable; retrying", { error: String(failure.error) });
      return;
    }
    history.endedTransaction ||= failure.ended ?? false;
    if (failure.error instanceof UnavailableError) {
      this.#logOutage("inbox handler's service is unavailable; retrying", {});
      return;
    }
    const failures = failure.connectionLost ? history.lost : history.handler;
    const { code, permanent } = classify(failure);
    if (permanent) history.letter = { code, attempts: Math.min(failures.all + 1, failures.limit) };
    else if (this.#outage.fail(start, failures)) history.letter = { code, attempts: failures.limit };
    else if (failures.alone > 0) history.tries = failures.alone; // an outage's long waits are over
    else if (failures.all >= failures.limit) this.#logOutage("inbox handler fails and no record succeeds; waiting", { code });
  }

  async #deadLetter(delivery: Delivery, history: History, { code, attempts }: { code: string; attempts: number }): Promise<void> {
    const { consumer, deadLetterTopic: topic } = this.settings;
    try {
      await this.producer.send(topic, toDeadLetter(delivery, consumer, code, attempts));
    } catch (cause) {
      if (!this.producer.isRetriable(cause)) throw new Error(`writing ${origin(delivery)} to ${topic}: ${String(cause)}`, { cause });
      this.#logOutage("inbox cannot write a dead letter; retrying", { topic, error: String(cause) });
      return;
    }
    this.counts.dead++;
    history.finished = true;
    this.#log.warn("inbox wrote a dead letter", { consumer, origin: origin(delivery), code });
  }

  #logOutage(message: string, fields: object): void {
    if (performance.now() - this.#loggedAt < 10_000) return;
    this.#loggedAt = performance.now();
    this.#log.error(message, { consumer: this.settings.consumer, ...fields });
  }
}

/** Accepts the same IDs as the Go runner. */
function readId(delivery: Delivery): { id: string; code?: undefined } | { id?: undefined; code: string } {
  const value = header(delivery, "dedup-id");
  if (!value?.toString().trim()) return { code: "id.missing" };
  try {
    const id = toName("id", value);
    return /\p{Cc}/u.test(id) ? { code: "id.malformed" } : { id };
  } catch {
    return { code: "id.malformed" };
  }
}
