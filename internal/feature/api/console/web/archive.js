import { here } from "./navigation.js";
import { code, link, notice } from "./ui.js";

/** Says which archived months a result leaves out, and what to do. @param {Api["SkippedMonth"][] | null} [skipped] */
export function archiveNotices(skipped) {
  const advice = {
    excluded: link(here({ archive: true }), "Include the archive"),
    frozen: ["They are in Glacier. Thaw each with ", code("dedup archive restore --month MONTH"), "."],
    thawing: "They are being thawed. Try again later.",
    unavailable: "They could not be read. The server log has the cause.",
    unsupported: "The archive cannot answer this kind of search. Use a whole key, a hash or a file.",
  };
  return Object.entries(advice).map(([reason, text]) => {
    const months = [...new Set(skipped?.filter((s) => s.reason === reason).map((s) => s.month))].sort();
    const named = months.length > 6 ? `${months.length} between ${months[0]} and ${months.at(-1)}` : months.join(", ");
    return named && notice(reason === "excluded" ? "info" : "warn", `Archived months not searched: ${named}. `, text);
  });
}

/** Says that purge_after has deleted entries that a result might have had. @param {string} [until] */
export function purgeNotice(until) {
  return until && notice("info", `Entries up to ${until} may be missing: `, code("purge_after"), " has deleted them.");
}
