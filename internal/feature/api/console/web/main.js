import { get, request } from "./api.js";
import { fill, h, icon } from "./dom.js";
import { atLeast } from "./format.js";
import { hub, learnHub } from "./hub.js";
import { pressKey } from "./keys.js";
import { poll } from "./live.js";
import { currentPath, currentQuery, go, openFile, url } from "./navigation.js";
import { actions } from "./pages/actions.js";
import { feeds } from "./pages/feeds.js";
import { flows } from "./pages/flows.js";
import { health } from "./pages/health.js";
import { message } from "./pages/message.js";
import { overview } from "./pages/overview.js";
import { partners } from "./pages/partners.js";
import { review } from "./pages/review.js";
import { search } from "./pages/search.js";
import { brand, followSignInLink, signIn, signOut } from "./pages/signin.js";
import { rowCount } from "./queue.js";
import { statusPill } from "./status.js";
import { suggestions } from "./suggest.js";
import { button, form, later } from "./ui.js";

/** The server lists the same paths. @type {Record<string, {title: string, icon?: import("./dom.js").Icon, needs?: keyof typeof hub, render: (view: View) => Promise<Child>}>} */
const pages = {
  "/": { title: "Overview", icon: "overview", render: overview },
  "/search": { title: "Search", icon: "search", render: search },
  "/m": { title: "Message", render: message },
  "/review": { title: "Review", icon: "review", render: review },
  "/feeds": { title: "Feeds", icon: "feeds", needs: "feeds", render: feeds },
  "/partners": { title: "Partners", icon: "partners", needs: "senders", render: partners },
  "/actions": { title: "Actions", icon: "actions", render: actions },
  "/flows": { title: "Flows", icon: "flows", render: flows },
  "/health": { title: "Health", icon: "health", render: health },
};

function showTitle() {
  const count = document.querySelector("aside .count:not([hidden])")?.textContent;
  document.title = `${count ? `(${count}) ` : ""}${pages[currentPath()].title} · dedup-ledger`;
}

/** The number of open items, for the navigation and for the title, which a hidden tab shows too. */
function openCount() {
  const count = h("span", { className: "count", hidden: true });
  /** @param {Partial<HTMLElement>} props */
  function show(props) {
    Object.assign(count, props);
    if (count.isConnected) showTitle();
  }
  async function update() {
    const c = await get("/v1/review/counts");
    const total = rowCount(c) + c.gaps;
    show({ textContent: atLeast(total, c.capped), title: "Open items", hidden: total === 0 });
  }
  poll(count, 15, update, (why) => show({ textContent: "?", title: why, hidden: false }), true);
  return count;
}

/** Draws what all pages share, and returns a function that shows the current page. @param {Api["Identity"]} me @param {boolean} hasSession */
function frame(me, hasSession) {
  const links = Object.entries(pages).flatMap(([path, p]) => (p.icon ? [{ path, a: h("a", { href: url(path) }, icon(p.icon), p.title, path === "/review" && [" ", openCount()]) }] : []));
  const box = h("input", { name: "q", type: "search", placeholder: "Search, or drop a file anywhere", ariaLabel: "Quick search" });
  const tenants = me.allTenants ? "All tenants" : (me.tenant ?? "Selected tenants");
  const top = h(
    "header",
    "top",
    form("quick", (values) => go(url("/search", values)), icon("search"), box, h("kbd", {}, "/")),
    me.allTenants && statusPill(),
    h("span", "badge", tenants),
    h("strong", { title: `Roles: ${me.roles.join(", ")}` }, me.actor),
    hasSession && button("Sign out", signOut, "small"),
  );
  const main = h("main", { tabIndex: -1 });
  const side = h("aside", {}, brand(), h("nav", { ariaLabel: "Pages" }, links.map(({ a }) => a)), h("small", {}, "Times are in UTC"));
  fill(document.body, h("div", "app", side, top, main), suggestions());
  function markLinks() {
    for (const { path, a } of links) {
      const { needs } = pages[path];
      a.ariaCurrent = path === currentPath() ? "page" : null;
      a.hidden = Boolean(needs && !hub[needs] && !a.ariaCurrent);
    }
  }
  poll(side, 30, () => learnHub().then(markLinks), () => {}); // learnHub does not fail
  return () => {
    const page = pages[currentPath()];
    markLinks();
    document.querySelector("dialog")?.remove();
    box.value = "";
    showTitle();
    fill(main, later(page.render({ me, query: currentQuery(), file: history.state?.file })));
    main.focus({ preventScroll: true });
  };
}

/** @param {MouseEvent} event */
function followLink(event) {
  const a = event.target instanceof Element && event.target.closest(".app a");
  if (!(a instanceof HTMLAnchorElement) || a.target || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  event.preventDefault();
  go(a.href);
}

/** @param {DragEvent} event */
function dragFile(event) {
  if (!event.dataTransfer?.types.includes("Files")) return;
  event.preventDefault();
  document.body.classList.toggle("dragging", event.type === "dragover");
  if (event.type === "drop") openFile(event.dataTransfer.files[0]);
}

async function start() {
  await followSignInLink();
  const response = await request("/v1/whoami");
  const show = frame(await response.json(), response.headers.has("X-Dedup-Console"));
  history.scrollRestoration = "manual"; // pages load after the browser would scroll
  addEventListener("popstate", show);
  addEventListener("unauthenticated", () => signIn(new Error("Your session has ended.")), { once: true });
  addEventListener("click", followLink);
  addEventListener("keydown", pressKey);
  window.ondragover = window.ondragleave = window.ondrop = dragFile;
  show();
}

function open() {
  start().catch((error) => signIn(error, open));
}

// A link that differs from the open page only after # loads nothing.
addEventListener("hashchange", () => location.hash.startsWith("#secret=") && location.reload());
open();
