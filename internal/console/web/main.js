import { request } from "./api.js";
import { fill, h, icon } from "./dom.js";
import { currentPath, currentQuery, go, openFile, url } from "./navigation.js";
import { actions } from "./pages/actions.js";
import { flows } from "./pages/flows.js";
import { health } from "./pages/health.js";
import { message } from "./pages/message.js";
import { overview } from "./pages/overview.js";
import { review } from "./pages/review.js";
import { search } from "./pages/search.js";
import { brand, signIn, signOut } from "./pages/signin.js";
import { button, form, later } from "./ui.js";

/** The server lists the same paths. @type {Record<string, {title: string, icon?: import("./dom.js").Icon, render: (view: View) => Promise<Child>}>} */
const pages = {
  "/": { title: "Overview", icon: "overview", render: overview },
  "/search": { title: "Search", icon: "search", render: search },
  "/m": { title: "Message", render: message },
  "/review": { title: "Review", icon: "review", render: review },
  "/actions": { title: "Actions", icon: "actions", render: actions },
  "/flows": { title: "Flows", icon: "flows", render: flows },
  "/health": { title: "Health", icon: "health", render: health },
};

/** @param {Api["Identity"]} me @param {boolean} hasSession */
function render(me, hasSession) {
  const page = pages[currentPath()];
  const links = Object.entries(pages).map(
    ([path, p]) => p.icon && h("a", { href: url(path), ariaCurrent: p === page ? "page" : null }, icon(p.icon), p.title),
  );
  const box = h("input", { name: "q", type: "search", placeholder: "Search, or drop a file anywhere", ariaLabel: "Quick search" });
  const tenants = me.allTenants ? "All tenants" : (me.tenant ?? "Selected tenants");
  const top = h(
    "header",
    "top",
    form("quick", (values) => go(url("/search", values)), icon("search"), box, h("kbd", {}, "/")),
    h("span", "badge", tenants),
    h("strong", { title: `Roles: ${me.roles.join(", ")}` }, me.actor),
    hasSession && button("Sign out", signOut, "small"),
  );
  const main = h("main", { tabIndex: -1 }, later(page.render({ me, query: currentQuery(), file: history.state?.file })));
  document.title = `${page.title} · dedup-ledger`;
  fill(document.body, h("div", "app", h("aside", {}, brand(), h("nav", {}, links), h("small", {}, "Times are in UTC")), top, main));
  main.focus({ preventScroll: true });
}

/** @param {MouseEvent} event */
function followLink(event) {
  const a = event.target instanceof Element && event.target.closest("a");
  if (!a || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  event.preventDefault();
  go(a.href);
}

/** @param {KeyboardEvent} event */
function focusSearch(event) {
  if (event.key !== "/" || event.target instanceof HTMLInputElement) return;
  event.preventDefault();
  document.querySelector("input")?.focus();
}

/** @param {DragEvent} event */
function dragFile(event) {
  if (!event.dataTransfer?.types.includes("Files")) return;
  event.preventDefault();
  document.body.classList.toggle("dragging", event.type === "dragover");
  if (event.type === "drop") openFile(event.dataTransfer.files[0]);
}

async function start() {
  const response = await request("/v1/whoami");
  /** @type {Api["Identity"]} */
  const me = await response.json();
  const show = () => render(me, response.headers.has("X-Dedup-Console"));
  addEventListener("popstate", show);
  addEventListener("unauthenticated", () => signIn(new Error("Your token is no longer valid.")));
  addEventListener("click", followLink);
  addEventListener("keydown", focusSearch);
  window.ondragover = window.ondragleave = window.ondrop = dragFile;
  show();
}

start().catch(signIn);
