import { h, svg } from "./dom.js";
import { HOUR, number, timestamp } from "./format.js";
import { here } from "./navigation.js";
import { tabs } from "./ui.js";

export const OUTCOMES = /** @type {const} */ (["delivered", "resends", "review", "unreadable", "unknown"]);
export const LABELS = { delivered: "Delivered", resends: "Resends", review: "Sent to review", unreadable: "Unreadable", unknown: "Unknown" };
const NONE = { delivered: 0, versions: 0, resends: 0, review: 0, unreadable: 0, unknown: 0 };

/** Only hours that an older release counted have unknown outcomes. @param {Period[]} periods */
export const outcomesIn = (periods) => OUTCOMES.filter((name) => name !== "unknown" || periods.some((p) => p.unknown > 0));

/** @param {{outcomes?: Api["Outcomes"]}} item */
export const outcomesOf = (item) => ({ ...NONE, ...item.outcomes });

/** @typedef {(typeof OUTCOMES)[number]} Outcome */
/** @typedef {{at: string} & Record<Outcome, number>} Period */
/** @typedef {ReturnType<typeof rangeOf>} Range */

const ranges = [
  { name: "24h", label: "24 hours", periods: 24, hours: 1 },
  { name: "7d", label: "7 days", periods: 7, hours: 24 },
  { name: "30d", label: "30 days", periods: 30, hours: 24 },
];

/** A time range that ends now, with the tabs that choose it. @param {string} [name] */
export function rangeOf(name) {
  const range = ranges.find((r) => r.name === name) ?? ranges[0];
  const length = range.hours * HOUR;
  return {
    ...range,
    by: range.hours === 1 ? "hour" : "day",
    since: () => new Date((Math.floor(Date.now() / length) - range.periods + 1) * length).toISOString(),
    tabs: tabs("Range", ranges.map((r) => [r.label, here({ range: r.name }), r === range])),
  };
}

/** @param {Api["HourItem"] | Api["PartnerPeriod"]} item @returns {Period} */
export const countsOf = (item) => ({ at: item.at, ...outcomesOf(item) });

/** @param {Period} period */
export const totalOf = (period) => OUTCOMES.reduce((sum, outcome) => sum + period[outcome], 0);

/** Every period of the range, including those without traffic. @param {Period[]} known @param {Api["Searched"]} searched @param {number} hours per period */
export function periodsOf(known, { since, until }, hours) {
  const [start, length] = [Date.parse(since), hours * HOUR];
  const all = Array.from({ length: (Date.parse(until) - start) / length }, (_, i) => ({ at: new Date(start + i * length).toISOString(), ...NONE }));
  for (const period of known) {
    const sum = all[(Date.parse(period.at) - start) / length];
    if (sum) for (const outcome of OUTCOMES) sum[outcome] += period[outcome];
  }
  return all;
}

/** Segments in proportion to the outcomes. @param {string} className @param {Period} counts */
export function stack(className, counts) {
  const segments = OUTCOMES.filter((outcome) => counts[outcome] > 0).map((outcome) => {
    const segment = h("i", outcome);
    segment.style.flexGrow = String(counts[outcome]);
    return segment;
  });
  return h("div", className, segments);
}

/** @param {Outcome} outcome */
export const swatch = (outcome) => h("span", `swatch ${outcome}`, LABELS[outcome]);

/** @param {Period} period @param {number} top the count at full height */
function bar(period, top) {
  const element = stack("bar", period);
  element.style.height = `${(100 * totalOf(period)) / top}%`;
  return element;
}

/** @param {Period[]} periods @param {boolean} hourly @param {readonly Outcome[]} outcomes in the tooltips */
export function barChart(periods, hourly, outcomes = outcomesIn(periods)) {
  const step = roundUp(Math.max(4, ...periods.map(totalOf)) / 4);
  const axis = [4, 3, 2, 1, 0].map((i) => h("span", {}, (i * step).toLocaleString("en", { notation: "compact" })));
  const labelEvery = Math.ceil(periods.length / 6);
  const bars = periods.map((period, i) => {
    const { at } = period;
    const title = hourly ? `${timestamp(at).slice(0, 16)} UTC` : at.slice(0, 10);
    const lines = outcomes.map((outcome) => h("div", {}, swatch(outcome), number(period[outcome])));
    return h(
      "div",
      { className: "period", tabIndex: 0, role: "group", ariaLabel: title },
      bar(period, 4 * step),
      i % labelEvery === 0 && h("small", {}, hourly ? at.slice(11, 16) : at.slice(5, 10)),
      h("div", i < periods.length / 2 ? "tip after" : "tip before", h("strong", {}, title), lines),
    );
  });
  return h("div", "chart", h("div", "axis", axis), h("div", "plot", bars));
}

/** Bars that fit into a table row, scaled to their own highest. @param {Period[]} periods */
export function miniChart(periods) {
  const top = Math.max(1, ...periods.map(totalOf));
  return h("div", "mini", periods.map((period) => bar(period, top)));
}

/** Rounds up to one significant digit. @param {number} n */
function roundUp(n) {
  const unit = 10 ** Math.floor(Math.log10(n));
  return Math.ceil(n / unit) * unit;
}

/** @param {number[]} values */
export function sparkline(values) {
  const most = Math.max(1, ...values);
  return svg("sparkline", "M" + values.map((v, i) => `${(24 * i) / Math.max(1, values.length - 1)} ${23 - (22 * v) / most}`).join("L"));
}
