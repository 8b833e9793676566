import { h } from "./dom.js";
import { url } from "./navigation.js";
import { card, code, link, notice } from "./ui.js";

/** Whether a reason code is that of a changed copy, which hash_ignore may make equal. @param {{reason?: string}} item */
export const isChangedCopy = ({ reason = "changed" }) => reason === "changed" || reason.startsWith("hash.");

/** Whether a copy has its producer's ID, and is no document or file. @param {{key?: string}} copy */
export const hasOwnID = ({ key = "" }) => /^(hdr|headers|json|xml|ce|rest|record_key):/.test(key);

/** The link from a changed copy to its flow's remedy. @param {string | undefined} scope */
export const remedyLink = (scope) =>
  [" Do many copies differ only in a time or a counter? ", link(url("/flows", { scope }), "One setting closes those"), "."];

/** For a dismissal of many changed copies. */
export const realChangesWarning = () =>
  notice(
    "warn",
    h("strong", {}, "Real changes may be among these items, and the receiver never gets a dismissed one. "),
    "To close only the copies that differ in a time or a counter, set ", code("hash_ignore"), " as ", code("dedup doctor"), " prints it, and run ", code("dedup config activate"), ".",
  );

/** The remedy itself, on a flow's page. */
export const remedy = () =>
  card(
    "If retries differ in a time or a counter",
    h(
      "div",
      "prose",
      h("p", {}, "1. Run ", code("dedup doctor"), ", or the checks on the page Health. It names the fields that differ, and prints a ", code("hash_ignore"), " rule for times and counters."),
      h("p", {}, "2. Add that rule to the configuration, and run ", code("dedup config activate"), ". A restart alone closes no item."),
      h("p", {}, "The items that are equal under the rule then close by themselves, and nothing is sent. Real changes stay open."),
    ),
  );
