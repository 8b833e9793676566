import { randomUUID } from "node:crypto";
import { checkText, DedupError, isProblem, isTemporary, retry, send, textProblem, type ClientOptions } from "./http.js";
import type { BatchResult, CheckOptions, CheckRequest, DocumentOptions, DocumentVerdict, Entry, LookupResult, Rejection, RejectRequest, SearchPage, SearchQuery, Verdict } from "./types.js";

/** Calls one dedup-ledger server. Retries reuse the attempt, so a lost NEW is answered NEW again. */
export class DedupClient {
  readonly #options: ClientOptions;

  constructor(options: ClientOptions) {
    if (!/^https?:\/\//.test(options.url)) throw new TypeError("url must start with http:// or https://");
    this.#options = options;
  }

  /** Registers a message unless its key is known. `ttlSeconds` defaults to the flow's window. */
  async checkAndRegister(scope: string, key: string, payloadSha256: string, ttlSeconds?: number, options: CheckOptions = {}): Promise<Verdict> {
    const request = withAttempt({ ...options, scope, key, payloadSha256, ttlSeconds });
    const response = await retry(this.#options, () => send(this.#options, "/v1/check-and-register", nextTry(request)));
    return toVerdict(response, request.attempt);
  }

  /** Has the server judge one document as the filter would, and register it. */
  async checkDocument(scope: string, document: Uint8Array, options: DocumentOptions = {}): Promise<DocumentVerdict> {
    const attempt = options.attempt ?? randomUUID();
    const response = await this.#call<DocumentVerdict>("/v1/check-and-register", { ...options, scope, attempt, document: Buffer.from(document).toString("base64") });
    const verdict = toVerdict(response, attempt);
    if (typeof response.process !== "boolean") throw new DedupError("the response is not the verdict on a document");
    return { ...verdict, process: response.process };
  }

  /** Returns a verdict or a problem for each item, in order. */
  async checkAndRegisterBatch(items: CheckRequest[]): Promise<BatchResult[]> {
    const requests = items.map(withAttempt);
    const results: BatchResult[] = [];
    requests.forEach((request, index) => {
      const problem = textProblem("body", request);
      if (problem) results[index] = { problem, attempt: request.attempt };
    });
    let undecided = [...items.keys()].filter((index) => !results[index]);
    if (undecided.length === 0 && items.length > 0) return results;
    let answered = false;
    try {
      await retry(this.#options, async () => {
        const received = await this.#sendBatch(undecided.map((index) => nextTry(requests[index])));
        answered = true;
        undecided.forEach((index, i) => (results[index] = received[i]));
        undecided = undecided.filter((index) => isTemporary(results[index].problem?.status ?? 200));
        if (undecided.length > 0) throw new DedupError("some items are undecided", { retryAfterMs: 0 });
      });
    } catch (error) {
      // A failed retry must not hide the verdicts of the other items.
      if (!answered) throw error;
    }
    return results;
  }

  /** Reports which keys are registered, in order. It reserves nothing, so the result is no verdict. */
  async lookup(scope: string, keys: string[], options: Pick<CheckOptions, "fresh"> = {}): Promise<LookupResult[]> {
    const { results } = await this.#call<{ results: LookupResult[] }>("/v1/lookup", { scope, keys, fresh: options.fresh });
    if (results?.length !== keys.length) throw new DedupError("the response does not have one result per key");
    return results;
  }

  /** Undoes a NEW that could not be processed, so that the next copy is NEW. */
  async withdraw(scope: string, key: string, attempt: string): Promise<Entry> {
    const entry = await this.#call<Entry>("/v1/withdraw", { scope, key, attempt });
    if (!entry.id) throw new DedupError("the response does not confirm the withdrawal");
    return entry as Entry;
  }

  /** Says that a clean record was not processed, and is wanted if it comes again. Not for a duplicate or a fraud. */
  async reject(request: RejectRequest): Promise<Rejection> {
    const rejection = await this.#call<Rejection>("/v1/reject", request);
    if (!rejection.state) throw new DedupError("the response does not confirm the rejection");
    return rejection as Rejection;
  }

  /** Returns one page of accepted messages. */
  async search(query: SearchQuery): Promise<SearchPage> {
    checkText("query", query);
    const parameters = new URLSearchParams();
    for (const [name, value] of Object.entries(query)) {
      if (value !== undefined) parameters.set(name, value instanceof Date ? value.toISOString() : String(value));
    }
    const page = await this.#call<SearchPage>(`/v1/registrations?${parameters.toString()}`);
    if (!page.items) throw new DedupError("the response is not a search result");
    return page as SearchPage;
  }

  #call<T>(path: string, body?: object): Promise<Partial<T>> {
    return retry(this.#options, () => send<T>(this.#options, path, body));
  }

  async #sendBatch(items: { attempt: string }[]): Promise<BatchResult[]> {
    const { results } = await send<{ results: unknown[] }>(this.#options, "/v1/check-and-register/batch", { items });
    if (results?.length !== items.length) throw new DedupError("the response does not have one result per item");
    return results.map((result, i) => {
      const { attempt } = items[i];
      return isProblem(result) ? { problem: result, attempt } : { verdict: toVerdict(result, attempt) };
    });
  }
}

function withAttempt(request: CheckRequest): CheckRequest & { attempt: string } {
  return { ...request, attempt: request.attempt ?? randomUUID() };
}

/**
 * Returns the body of this try, and makes further tries bypass the cache. A lost response may
 * have been NEW while Redis still holds the key's withdrawn row, which would answer SEEN.
 */
function nextTry<T extends CheckRequest>(request: T): T {
  const body = { ...request };
  request.fresh = true;
  return body;
}

function toVerdict(value: unknown, attempt: string): Verdict {
  const status = (value as Partial<Verdict> | null)?.status;
  if (status !== "NEW" && status !== "SEEN") throw new DedupError("the response is not a verdict");
  return { ...(value as Verdict), attempt };
}
