import { ApiError, request } from "../api.js";
import { fill, h } from "../dom.js";
import { currentPath, url } from "../navigation.js";
import { code, failure, field, form, link } from "../ui.js";

export const brand = () => h("div", "brand", h("img", { src: "console/logo.svg", alt: "" }), "dedup-ledger");

const RETRY_SECONDS = 3;

/** Replaces the console with the sign-in form, or with the reason why the server is unavailable. @param {unknown} error @param {() => void} [retry] */
export async function signIn(error, retry = () => location.reload()) {
  if (error instanceof ApiError && ![401, 403].includes(error.status)) return notReady(error, retry);
  const firstVisit = error instanceof ApiError && error.code === "auth.missing";
  const problem = h("div", "slot", !firstVisit && failure(error));
  const { oidc, secret } = await request("/v1/session").then((response) => response.json()).catch(() => ({}));
  const sso = oidc && link(url("/v1/signin", { return: currentPath() + location.search }), "Sign in with SSO", "button primary");
  const how = secret ? ["Use the token that ", code("dedup token secret"), " prints."] : [sso ? "Or use" : "Use", " an API token with the role ", code("read"), "."];
  const content = [
    h("h1", {}, "Sign in"),
    sso,
    h("p", "muted", how),
    field("Token", { name: "token", type: "password", required: true, autofocus: !sso, autocomplete: "current-password" }),
    problem,
    h("button", sso ? "button" : "button primary", "Sign in"),
  ];
  const panel = form("card column", ({ token }) => openSession(token).then(() => location.reload(), (e) => fill(problem, failure(e))), content);
  fill(document.body, h("main", "signin", brand(), panel));
}

/** @param {ApiError} error @param {() => void} retry */
function notReady(error, retry) {
  const panel = h("section", "card column", h("h1", {}, "The server is not ready"), failure(error), h("p", "muted", "This page opens by itself when it is."));
  fill(document.body, h("main", "signin", brand(), panel));
  setTimeout(retry, RETRY_SECONDS * 1000);
}

/** The secret of the link that dedup run prints, until it has been used. */
let linkSecret = "";

/** Signs in with that secret, and keeps it out of the address bar. */
export async function followSignInLink() {
  const secret = new URLSearchParams(location.hash.slice(1)).get("secret");
  if (secret) {
    linkSecret = secret;
    history.replaceState(history.state, "", location.pathname + location.search);
  }
  if (linkSecret) await openSession(linkSecret);
  linkSecret = "";
}

/** @param {string} token */
async function openSession(token = "") {
  if (!/^[ -~]+$/.test(token)) throw new Error("A token consists of ASCII characters. Copy it again.");
  const headers = { Authorization: `Bearer ${token}` };
  await request("/v1/whoami", {}, { headers });
  await request("/v1/session", {}, { method: "POST", headers });
}

export async function signOut() {
  try {
    await request("/v1/session", {}, { method: "DELETE" });
    sessionStorage.clear();
    location.reload();
  } catch (error) {
    document.querySelector("main")?.prepend(failure(error));
  }
}
