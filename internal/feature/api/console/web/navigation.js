/**
 * Builds a relative URL, so that a proxy may add a path prefix. Empty parameters are left out.
 * @param {string} path @param {Params} params
 */
export function url(path, params = {}) {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(params)) {
    if (value) query.set(name, String(value));
  }
  return `.${path}${query.size ? `?${query}` : ""}`;
}

export const currentPath = () => location.pathname.slice(location.pathname.lastIndexOf("/"));

export const currentQuery = () => Object.fromEntries(new URLSearchParams(location.search));

/** The current URL with some parameters changed. @param {Params} changes */
export const here = (changes) => url(currentPath(), { ...currentQuery(), ...changes });

/** Renders the current page again. */
export const refresh = () => dispatchEvent(new Event("popstate"));

/** @param {string} href @param {File} [file] kept with the history entry; by default, while the URL names it */
export function go(href, file = history.state?.file) {
  const named = new URL(href, location.href).searchParams.get("file") === file?.name;
  history.pushState({ file: named ? file : undefined }, "", href);
  scrollTo(0, 0);
  refresh();
}

/** Shows another page in place of this one, so that the back button skips it. @param {string} href */
export function replace(href) {
  history.replaceState({}, "", href);
  scrollTo(0, 0);
  refresh();
}

/** Changes parameters of the URL without rendering. @param {Params} changes */
export function remember(changes) {
  try {
    history.replaceState(history.state, "", here(changes));
  } catch {
    // Browsers limit the rate of these calls, which a held key exceeds.
  }
}

/** Tries a file against the open flow, or else searches for it. @param {File | undefined} file */
export function openFile(file) {
  if (!file) return;
  const stay = currentPath() === "/search" || (currentPath() === "/flows" && (currentQuery().scope || currentQuery().topic));
  go(stay ? here({ file: file.name, q: "" }) : url("/search", { file: file.name }), file);
}
