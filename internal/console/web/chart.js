import { h, svg } from "./dom.js";
import { HOUR, number, timestamp } from "./format.js";
import { here } from "./navigation.js";
import { tabs } from "./ui.js";

export const VERDICTS = /** @type {const} */ (["new", "seen", "drift", "invalid"]);

/** @typedef {(typeof VERDICTS)[number]} Verdict */
/** @typedef {{at: string} & Record<Verdict, number>} Period */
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

/** @param {Api["HourItem"]} item @returns {Period} */
export const countsOf = (item) => ({ at: item.at, new: item.new.count, seen: item.seen.count, drift: item.drift.count, invalid: item.invalid.count });

/** @param {Period} period */
export const totalOf = (period) => VERDICTS.reduce((sum, verdict) => sum + period[verdict], 0);

/** Every period of the range, including those without traffic. @param {Period[]} known @param {Api["Searched"]} searched @param {number} hours per period */
export function periodsOf(known, { since, until }, hours) {
  const [start, length] = [Date.parse(since), hours * HOUR];
  const all = Array.from({ length: (Date.parse(until) - start) / length }, (_, i) => ({ at: new Date(start + i * length).toISOString(), new: 0, seen: 0, drift: 0, invalid: 0 }));
  for (const period of known) {
    const sum = all[(Date.parse(period.at) - start) / length];
    if (sum) for (const verdict of VERDICTS) sum[verdict] += period[verdict];
  }
  return all;
}

/** Segments in proportion to the verdicts. @param {string} className @param {Period} counts */
export function stack(className, counts) {
  const segments = VERDICTS.filter((verdict) => counts[verdict] > 0).map((verdict) => {
    const segment = h("i", verdict.toUpperCase());
    segment.style.flexGrow = String(counts[verdict]);
    return segment;
  });
  return h("div", className, segments);
}

/** @param {string} verdict */
export const swatch = (verdict) => h("span", `swatch ${verdict.toUpperCase()}`, verdict.toUpperCase());

/** @param {Period} period @param {number} top the count at full height */
function bar(period, top) {
  const element = stack("bar", period);
  element.style.height = `${(100 * totalOf(period)) / top}%`;
  return element;
}

/** @param {Period[]} periods @param {boolean} hourly @param {readonly Verdict[]} verdicts in the tooltips */
export function barChart(periods, hourly, verdicts = VERDICTS) {
  const step = roundUp(Math.max(4, ...periods.map(totalOf)) / 4);
  const axis = [4, 3, 2, 1, 0].map((i) => h("span", {}, (i * step).toLocaleString("en", { notation: "compact" })));
  const labelEvery = Math.ceil(periods.length / 6);
  const bars = periods.map((period, i) => {
    const { at } = period;
    const title = hourly ? `${timestamp(at).slice(0, 16)} UTC` : at.slice(0, 10);
    const lines = verdicts.map((verdict) => h("div", {}, swatch(verdict), number(period[verdict])));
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
