import { url } from "./navigation.js";

/** An error response, or status 0 if none arrived. */
export class ApiError extends Error {
  /** @param {number} status @param {Partial<Api["Problem"]>} problem */
  constructor(status, problem) {
    super(describe(problem) || `The server answered with HTTP status ${status}.`);
    this.status = status;
    this.code = problem.code;
  }
}

/** @param {Partial<Api["Problem"]>} problem */
export function describe({ title = "", detail = title, errors = [] }) {
  const fields = errors.filter((e) => !detail.includes(e.message)).map((e) => `${e.location}: ${e.message}`);
  const withPlainTimes = detail.replace(/ at (\d{4}-\d\d-\d\d)T([\d:]{8})[.\d]*Z/g, " at $1 $2 UTC");
  return [withPlainTimes, ...fields].join("; ");
}

/** @param {string} path @param {Params} [params] @param {RequestInit} [init] */
export async function request(path, params, init) {
  const headers = new Headers(init?.headers);
  headers.set("X-Dedup-Console", "1");
  const response = await fetch(url(path, params), { ...init, headers }).catch(() => {
    throw new ApiError(0, { detail: "The server did not answer. It is safe to try again." });
  });
  if (response.ok) return response;
  if (response.status === 401) dispatchEvent(new Event("unauthenticated"));
  throw new ApiError(response.status, await response.json().catch(() => ({})));
}

/** @template {Route} P @param {P} path @param {Params} [params] @returns {Promise<Result<P, "get">>} */
export async function get(path, params) {
  return (await request(path, params)).json();
}

/**
 * @template {Route} P
 * @param {P} path @param {object} [body] @param {string} [id] replaces {id} in the path
 * @returns {Promise<Result<P, "post">>}
 */
export async function post(path, body, id = "") {
  const init = { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) };
  return (await request(path.replace("{id}", encodeURIComponent(id)), {}, init)).json();
}

/** @template {Route} P @param {P} path @param {Params} params @param {File} file @param {Headers} headers @returns {Promise<Result<P, "post">>} */
export async function upload(path, params, file, headers = new Headers()) {
  if (!headers.has("Content-Type")) headers.set("Content-Type", "application/octet-stream");
  const init = { method: "POST", headers, body: file };
  try {
    return await (await request(path, params, init)).json();
  } catch (error) {
    // The server may close the connection before a large upload ends.
    if (!(error instanceof ApiError) || ![0, 413].includes(error.status)) throw error;
    throw new Error(`${file.name} could not be uploaded. It must be a file within the limit http.max_body. ${error.message}`, { cause: error });
  }
}
