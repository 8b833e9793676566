import { get, post } from "../api.js";
import { fill, h } from "../dom.js";
import { counted } from "../format.js";
import { listing, loaded } from "../table.js";
import { badge, button, card, code, empty, heading, later, notice, time } from "../ui.js";

/** The API keeps the released name of the cache check. @param {Api["Finding"]} f */
const area = (f) => (f.area === "witness" ? "cache" : f.area);

/** @type {Column<Api["Finding"]>[]} */
const columns = [
  { name: "State", value: (f) => f.level, cell: (f) => badge(f.level) },
  { name: "Area", value: area, cell: (f) => h("strong", {}, area(f)) },
  { name: "Finding", kind: "wide", value: (f) => f.text, cell: (f) => [f.text, f.repair && h("small", {}, "Repair: ", code(f.repair))] },
  { name: "Repair", kind: "csv", value: (f) => f.repair },
];

/** @param {View} view */
export async function health({ me }) {
  const title = heading("Health", "The state of this process and of the whole installation");
  if (!me.allTenants) {
    return [title, h("div", "card", empty("lock", "Health requires access to all tenants", "Its findings name topics and rules that tenants share."))];
  }
  const mayRun = me.roles.includes("operate");
  const about = [code("dedup doctor"), " checks topics, ACLs, Redis, PostgreSQL, months and every filter's rules.", !mayRun && " It requires the role operate."];
  const report = h("div", {}, empty("health", "Not checked yet", about));
  const run = () => fill(report, later(post("/v1/doctor").then(findings), "Checking Kafka, PostgreSQL and Redis…"));
  return [
    title,
    card("This process", later(get("/v1/status").then(findings))),
    card("Installation", report, mayRun && button("Run checks", run, "small primary")),
  ];
}

/** @param {Api["Findings"]} report */
async function findings({ at, items }) {
  const [failures, warnings, fine] = ["FAIL", "warn", "ok"].map((level) => items.filter((f) => f.level === level));
  const sorted = [...failures, ...warnings, ...fine];
  const summary = `${counted(failures.length, "failure")} and ${counted(warnings.length, "warning")} at `;
  return [notice(sorted[0]?.level ?? "ok", summary, time(at)), h("div", "findings", await listing("health", loaded(sorted, 100), columns, null))];
}
