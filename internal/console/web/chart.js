import { h, svg } from "./dom.js";
import { HOUR, number, timestamp } from "./format.js";

export const VERDICTS = /** @type {const} */ (["new", "seen", "drift", "invalid"]);

/** @typedef {{at: string, counts?: Api["HourItem"]}} Period */

/** Every period of the range, including those without traffic. @param {Api["Totals"]} totals @param {number} hours per period */
export function periodsOf({ periods, searched }, hours) {
  const known = new Map(periods.map((p) => [Date.parse(p.at), p]));
  /** @type {Period[]} */
  const all = [];
  for (let at = Date.parse(searched.since); at < Date.parse(searched.until); at += hours * HOUR) {
    all.push({ at: new Date(at).toISOString(), counts: known.get(at) });
  }
  return all;
}

/** Segments in proportion to the verdicts. @param {string} className @param {Api["HourItem"] | undefined} counts */
export function stack(className, counts) {
  const segments = VERDICTS.map((verdict) => {
    if (!counts?.[verdict].count) return null;
    const segment = h("i", verdict.toUpperCase());
    segment.style.flexGrow = String(counts[verdict].count);
    return segment;
  });
  return h("div", className, segments);
}

/** @param {string} verdict */
export const swatch = (verdict) => h("span", `swatch ${verdict.toUpperCase()}`, verdict.toUpperCase());

/** @param {Period[]} periods @param {boolean} hourly */
export function barChart(periods, hourly) {
  const step = roundUp(Math.max(4, ...periods.map((p) => p.counts?.in.count ?? 0)) / 4);
  const axis = [4, 3, 2, 1, 0].map((i) => h("span", {}, (i * step).toLocaleString("en", { notation: "compact" })));
  const labelEvery = Math.ceil(periods.length / 6);
  const bars = periods.map(({ at, counts }, i) => {
    const bar = stack("bar", counts);
    bar.style.height = `${(25 * (counts?.in.count ?? 0)) / step}%`;
    const title = hourly ? `${timestamp(at).slice(0, 16)} UTC` : at.slice(0, 10);
    const lines = VERDICTS.map((verdict) => h("div", {}, swatch(verdict), number(counts?.[verdict].count ?? 0)));
    return h(
      "div",
      { className: "period", tabIndex: 0, role: "group", ariaLabel: title },
      bar,
      i % labelEvery === 0 && h("small", {}, hourly ? at.slice(11, 16) : at.slice(5, 10)),
      h("div", i < periods.length / 2 ? "tip after" : "tip before", h("strong", {}, title), lines),
    );
  });
  return h("div", "chart", h("div", "axis", axis), h("div", "plot", bars));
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
