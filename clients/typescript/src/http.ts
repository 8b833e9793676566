import { setTimeout as sleep } from "node:timers/promises";
import { malformedField } from "./text.js";
import type { Problem } from "./types.js";

export interface ClientOptions {
  /** Base URL, such as http://127.0.0.1:8080. */
  url: string;
  /** A function is called for every request, so the token can be rotated. */
  token?: string | (() => string | Promise<string>);
  /** How often a request is sent at most. Default 5. */
  tries?: number;
  /** Limits one try of a registration or withdrawal. Default 10,000. */
  timeoutMs?: number;
  fetch?: typeof fetch;
}

const longestWaitMs = 30_000;
const searchTimeoutMs = 120_000;

/** The call failed and its outcome may be unknown. Neither process nor drop the message. */
export class DedupError extends Error {
  override name = "DedupError";
  /** Set if the API refused the request, or the client did before sending it. */
  problem?: Problem;
  /** Set if the same request may succeed later. */
  retryAfterMs?: number;

  constructor(message: string, details: { problem?: Problem; retryAfterMs?: number; cause?: unknown } = {}) {
    super(message, details);
    this.problem = details.problem;
    this.retryAfterMs = details.retryAfterMs;
  }
}

export function isProblem(value: unknown): value is Problem {
  return typeof (value as Partial<Problem> | null)?.code === "string";
}

export function isTemporary(status: number): boolean {
  return [408, 429, 502, 503].includes(status);
}

/** Finds a lone surrogate, which the server would read as U+FFFD, so that two keys would be one. */
export function textProblem(location: "body" | "query", fields: object): Problem | undefined {
  const field = malformedField(fields);
  if (field === undefined) return undefined;
  const code = location === "body" ? "json.malformed" : "query.malformed";
  return { status: 400, code, title: "The request was not sent", detail: `${location}.${field} contains a lone surrogate` };
}

export function checkText(location: "body" | "query", fields: object): void {
  const problem = textProblem(location, fields);
  if (problem) throw new DedupError(`${problem.code}: ${problem.detail}`, { problem });
}

/** Repeats an idempotent request while it fails in a way that may pass. */
export async function retry<T>(options: ClientOptions, request: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await request();
    } catch (error) {
      const requested = error instanceof DedupError ? error.retryAfterMs : undefined;
      if (requested === undefined || requested > longestWaitMs || tries >= (options.tries ?? 5)) throw error;
      const backoff = Math.min(50 * 2 ** tries, longestWaitMs) * (0.75 + Math.random() / 2);
      await sleep(Math.max(backoff, requested));
    }
  }
}

/** Sends one POST, or a GET if there is no body. The caller must check the response's shape. */
export async function send<T>(options: ClientOptions, path: string, body?: object): Promise<Partial<T>> {
  if (body) checkText("body", body);
  const token = typeof options.token === "function" ? await options.token() : options.token;
  let response: Response;
  let json: object;
  try {
    response = await (options.fetch ?? fetch)(options.url.replace(/\/$/, "") + path, {
      method: body ? "POST" : "GET",
      headers: { "content-type": "application/json", ...(token && { authorization: `Bearer ${token.trim()}` }) },
      body: body && JSON.stringify(body),
      redirect: "manual", // a redirect could leak the token
      signal: AbortSignal.timeout(body ? (options.timeoutMs ?? 10_000) : searchTimeoutMs),
    });
    json = parseObject(await response.text());
  } catch (cause) {
    throw new DedupError(`no response from ${options.url}`, { cause, retryAfterMs: 0 });
  }
  if (!response.ok) throw responseError(response, isProblem(json) ? json : undefined);
  return json;
}

function parseObject(text: string): object {
  try {
    return Object(JSON.parse(text)) as object;
  } catch {
    return {}; // for example a proxy's error page
  }
}

function responseError({ status, headers }: Response, problem?: Problem): DedupError {
  // A proxy's 504 may pass. The API's own asks for a narrower search.
  const temporary = isTemporary(status) || (status === 504 && !problem);
  const message = problem ? `${problem.code}: ${problem.detail ?? problem.title}` : `HTTP status ${String(status)}`;
  const retryAfterMs = temporary ? Number(headers.get("retry-after")) * 1000 || 0 : undefined;
  return new DedupError(message, { problem, retryAfterMs });
}
