import axe from "axe-core";

/**
 * The serious and critical violations on the open page. Dark mode changes only colours, so only
 * the contrast is checked again.
 * @param {import("playwright-core").Page} page
 */
export async function violations(page) {
  await page.evaluate(axe.source); // not a script of the page, so its policy allows it
  /** @type {string[]} */
  const found = [];
  for (const colorScheme of /** @type {const} */ (["dark", "light"])) {
    await page.emulateMedia({ colorScheme });
    const options = { resultTypes: ["violations"], preload: false, ...(colorScheme === "dark" && { runOnly: ["color-contrast", "link-in-text-block"] }) };
    /** @type {import("axe-core").Result[]} */
    const results = await page.evaluate(`axe.run(${JSON.stringify(options)}).then((r) => r.violations)`);
    const serious = results.filter((v) => v.impact === "serious" || v.impact === "critical");
    found.push(...serious.map((v) => `${page.url()} ${colorScheme} ${v.id}: ${v.nodes.slice(0, 3).map((n) => `${n.target} ${n.any[0]?.message ?? ""}`).join("; ")}`));
  }
  return found;
}
