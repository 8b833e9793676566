import { ApiError, request } from "../api.js";
import { fill, h } from "../dom.js";
import { currentPath, url } from "../navigation.js";
import { button, code, failure, field, form, link } from "../ui.js";

export const brand = () => h("div", "brand", h("img", { src: "console/logo.svg", alt: "" }), "dedup-ledger");

/** Replaces the console with the sign-in form, or with the reason why the server is unavailable. @param {unknown} error */
export async function signIn(error) {
  const unavailable = error instanceof ApiError && ![401, 403].includes(error.status);
  const firstVisit = error instanceof ApiError && error.code === "auth.missing";
  const problem = h("div", "slot", !firstVisit && failure(error));
  const { oidc } = await request("/v1/session").then((response) => response.json()).catch(() => ({}));
  const sso = oidc && link(url("/v1/signin", { return: currentPath() + location.search }), "Sign in with SSO", "button primary");
  const content = unavailable
    ? [h("h1", {}, "The server is not ready"), problem, button("Try again", () => location.reload(), "primary")]
    : [
        h("h1", {}, "Sign in"),
        sso,
        h("p", "muted", sso ? "Or use" : "Use", " an API token with the role ", code("read"), "."),
        field("Token", { name: "token", type: "password", required: true, autofocus: !sso, autocomplete: "current-password" }),
        problem,
        h("button", sso ? "button" : "button primary", "Sign in"),
      ];
  const panel = form("card column", ({ token }) => openSession(token).catch((e) => fill(problem, failure(e))), content);
  fill(document.body, h("main", "signin", brand(), panel));
}

/** @param {string} token */
async function openSession(token = "") {
  if (!/^[ -~]+$/.test(token)) throw new Error("A token consists of ASCII characters. Copy it again.");
  const headers = { Authorization: `Bearer ${token}` };
  await request("/v1/whoami", {}, { headers });
  await request("/v1/session", {}, { method: "POST", headers });
  location.reload();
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
