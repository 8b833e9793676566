const maxPatienceMs = 24 * 3600_000;
const maxFailing = 64; // more cannot lengthen the patience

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
  firstAt = 0;
  startedByFirst = 0;

  constructor(readonly limit: number) {}
}

/**
 * Tells a record that fails alone from a time when everything fails, like inbox/outage.go.
 *
 * A record fails alone once a handler has succeeded that started after the record's first
 * failure. One that started earlier may have made its call just before the service went down.
 */
export class Outage {
  #started = 0;
  #succeeded = 0;
  /** The IDs that failed since the last success. */
  readonly #failing = new Set<string>();

  constructor(private readonly patienceMs: number) {}

  get widespread(): boolean {
    return this.#failing.size >= 8;
  }

  start(): AttemptStart {
    return { number: ++this.#started, succeeded: this.#succeeded, at: performance.now() };
  }

  succeed(attempt: AttemptStart): void {
    this.#succeeded = Math.max(this.#succeeded, attempt.number);
    this.#failing.clear();
  }

  /** Adds a failure, and reports whether to give up on the record. */
  fail(id: string, attempt: AttemptStart, failures: Failures): boolean {
    if (this.#failing.size < maxFailing) this.#failing.add(id);
    if (++failures.all === 1) {
      failures.firstAt = attempt.at;
      failures.startedByFirst = this.#started;
    } else if (attempt.succeeded > failures.startedByFirst) {
      return ++failures.alone + 1 >= failures.limit; // the first failure counts too
    }
    const patienceMs = Math.max(this.patienceMs, Math.min(this.patienceMs * 4 ** (this.#failing.size - 1), maxPatienceMs));
    return failures.all >= failures.limit && attempt.at - failures.firstAt >= patienceMs;
  }
}
