import { get } from "./api.js";
import { fill, h } from "./dom.js";

const REUSE_MS = 60_000;

/** The suggestions of tenant, flow, scope and topic fields. They load when such a field gets the focus. */
export function suggestions() {
  const [tenant, flow, scope, topic] = ["tenant", "flow", "scope", "topic"].map((name) => h("datalist", { id: `known-${name}` }));
  /** @param {HTMLElement} list @param {string[]} names */
  const offer = (list, names) => fill(list, [...new Set(names)].sort().map((value) => h("option", { value })));
  let loadedAt = 0;
  addEventListener("focusin", async ({ target }) => {
    if (!(target instanceof HTMLInputElement && target.list) || Date.now() - loadedAt < REUSE_MS) return;
    loadedAt = Date.now();
    const { scopes, topics } = await get("/v1/names").catch(() => ({ scopes: [], topics: [] })); // the fields work without
    offer(tenant, scopes.map((s) => s.split(":")[0]));
    offer(flow, scopes.map((s) => s.split(":")[1]));
    offer(scope, scopes);
    offer(topic, topics);
  });
  return [tenant, flow, scope, topic];
}
