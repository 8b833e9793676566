/** What was known when an attempt started. */
export interface AttemptStart {
  number: number;
  succeeded: number;
  at: number;
}

/** Counts one record's failures against a limit. */
export class Failures {
  all = 0;
  alone = 0;
  patientUntil = 0;
  startedByFirst = 0;

  constructor(readonly limit: number) {}
}

/**
 * Tells a record that fails alone from a time when everything fails, like inbox/outage.go.
 *
 * A record fails alone once a handler has succeeded that started after the record's first
 * failure. One that started earlier may have made its call just before the service went down.
 *
 * While nothing succeeds, a record is retried for the patience. Once that has run out, the
 * records that follow get only their attempts, until one succeeds or there is a pause.
 */
export class Outage {
  #started = 0;
  #succeeded = 0;
  /** The records that began to fail since the last success. */
  #failing = 0;
  #gaveUpAt = -Infinity;

  constructor(private readonly patienceMs: number, private readonly pauseMs: number) {}

  get widespread(): boolean {
    return this.#failing >= 8;
  }

  start(): AttemptStart {
    return { number: ++this.#started, succeeded: this.#succeeded, at: performance.now() };
  }

  succeed(attempt: AttemptStart): void {
    this.#succeeded = Math.max(this.#succeeded, attempt.number);
    this.#failing = 0;
    this.#gaveUpAt = -Infinity;
  }

  /** Adds a failure, and reports whether to give up on the record. */
  fail(attempt: AttemptStart, failures: Failures): boolean {
    if (++failures.all === 1) {
      this.#failing++;
      failures.startedByFirst = this.#started;
      if (attempt.at - this.#gaveUpAt > this.pauseMs) failures.patientUntil = attempt.at + this.patienceMs;
    } else if (attempt.succeeded > failures.startedByFirst) {
      return ++failures.alone + 1 >= failures.limit; // the first failure counts too
    }
    if (failures.all < failures.limit || attempt.at < failures.patientUntil) return false;
    this.#gaveUpAt = performance.now();
    return true;
  }
}
