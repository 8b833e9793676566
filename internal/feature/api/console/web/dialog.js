import { ApiError } from "./api.js";
import { fill, formValues, h } from "./dom.js";
import { shell } from "./format.js";
import { forgetKeys } from "./keys.js";
import { refresh } from "./navigation.js";
import { button, failure, field, form, loading } from "./ui.js";

/**
 * @typedef {object} Attempt
 * @property {Record<string, string>} values of the form
 * @property {{reason: string, dryRun: boolean}} common members of every request body
 * @property {(progress: Child) => boolean} report shows progress; false once the dialog is closed
 *
 * @typedef {object} Action
 * @property {string} title
 * @property {string} effect
 * @property {string} verb on the confirming button
 * @property {Child} [subject] what it acts on
 * @property {Child} [fields]
 * @property {(report: Attempt["report"]) => Promise<boolean>} [check] must end before anything is sent. True means that it has shown a warning
 * @property {boolean} [irreversible] it needs a reason of its own, and an Enter typed while it is in sight
 * @property {boolean} [noDryRun]
 * @property {(values: Record<string, string>) => string[]} [command] arguments of the equivalent dedup command; not for what a clerk does
 * @property {(attempt: Attempt) => Promise<Child>} send
 * @property {() => unknown} [then] runs after a success, instead of showing the result
 */

/** A check throws it if the action cannot succeed, whatever the clerk enters. */
export class Refusal extends Error {}

/** Whether the server will say the same to another try. @param {unknown} error */
const isFinal = (error) => error instanceof Refusal || (error instanceof ApiError && [404, 409, 410].includes(error.status));

/** Asks before the page is left. @param {Event} event */
const stay = (event) => event.preventDefault();

/** Asks for a reason, runs an action and shows its result. @param {Action} action */
export function confirm(action) {
  const [command, result] = [h("pre", { tabIndex: 0 }), h("div", { className: "result", ariaLive: "polite" })];
  const lastReason = `reason ${action.verb}`;
  const keepsReason = Boolean(action.then) && !action.irreversible;
  const reason = field("Reason, for the audit log", { name: "reason", required: true, maxLength: 1000, pattern: ".*\\S.*", value: (keepsReason && sessionStorage.getItem(lastReason)) || "" });
  const inputs = h("fieldset", "fields", action.fields, reason);
  const buttons = h("fieldset", "tools", !action.noDryRun && button("Dry run", () => run(true)), h("button", "button primary", action.verb));
  const close = button("Close", () => dialog.close());
  const forScripts = action.command && h("details", {}, h("summary", "muted", "For administrators"), command);
  const body = form("column", () => run(false), h("h2", {}, action.title), h("p", "muted", action.effect), action.subject, inputs, result, h("footer", {}, close, buttons), forScripts);
  const dialog = h("dialog", { ariaLabel: action.title, tabIndex: -1 }, body);
  dialog.toggleAttribute("data-irreversible", Boolean(action.irreversible));
  let attempted = false;
  let stale = false;
  /** Whether an Enter that was typed during the check counts. @type {Promise<boolean> | undefined} */
  let checking;
  let checked = !action.check;

  async function check() {
    report(loading());
    try {
      const warned = await action.check?.(report);
      checked = true;
      return report(null) && !warned;
    } catch (error) {
      report(failure(error));
      if (isFinal(error)) refuse();
      return false;
    } finally {
      checking = undefined;
    }
  }

  /** Leaves only Close, after which the page shows what is true now. */
  function refuse() {
    attempted = true;
    inputs.hidden = buttons.hidden = true;
    close.focus();
    forgetKeys();
  }

  /** No other input makes a stale request succeed. @param {unknown} error */
  function failed(error) {
    stale = error instanceof ApiError && error.code === "action.stale";
    return failure(error);
  }

  /** @param {Child} progress */
  function report(progress) {
    fill(result, progress);
    return dialog.open;
  }

  /** @param {boolean} dryRun */
  async function run(dryRun) {
    const values = formValues(body);
    dialog.focus(); // a disabled input would swallow the next key
    inputs.disabled = buttons.disabled = true;
    dialog.toggleAttribute("data-moving", !dryRun && Boolean(action.then));
    if (!checked && !(await (checking ??= check()))) {
      inputs.disabled = buttons.disabled = false;
      delete dialog.dataset.moving;
      return void forgetKeys();
    }
    attempted ||= !dryRun;
    report(loading("Working…"));
    if (!dryRun) addEventListener("beforeunload", stay);
    report(await action.send({ values, common: { reason: values.reason ?? "dry run", dryRun }, report }).catch(failed));
    removeEventListener("beforeunload", stay);
    const done = !dryRun && !result.querySelector("[role=alert]");
    inputs.disabled = buttons.disabled = buttons.hidden = done;
    delete dialog.dataset.moving;
    if (stale) return refuse();
    if (!dryRun) close.focus();
    if (!done || !action.then || !dialog.open || result.querySelector(".INVALID")) return void forgetKeys();
    if (keepsReason) sessionStorage.setItem(lastReason, values.reason);
    dialog.remove();
    action.then();
  }

  function showCommand() {
    if (!action.command) return;
    const values = formValues(body);
    const words = [...action.command(values), "--reason", values.reason ?? "REASON"];
    fill(command, "dedup", words.map((word) => [" ", h("span", word.startsWith("--") ? "flag" : "", shell(word))]));
  }

  body.oninput = showCommand;
  dialog.onclose = () => {
    dialog.remove();
    if (attempted) refresh();
  };
  showCommand();
  document.body.append(dialog);
  dialog.showModal();
  if (!checked) checking = check();
  // On a checkbox, a space in the typed reason would tick it.
  const first = [...inputs.querySelectorAll("input")].find((input) => input.type !== "checkbox");
  first?.focus();
  first?.select();
}

/** Command-line flags for the values that are set. @param {Record<string, string | undefined>} values */
export const flags = (values) => Object.entries(values).flatMap(([name, value]) => (value ? [`--${name}`, value] : []));
