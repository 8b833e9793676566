/**
 * Builds an element. Strings become text nodes, never markup.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {string | Partial<HTMLElementTagNameMap[Tag]>} props class names, or properties
 * @param {...Child} children
 */
export function h(tag, props = {}, ...children) {
  const element = document.createElement(tag);
  fill(element, children);
  Object.assign(element, typeof props === "string" ? { className: props } : props);
  return element;
}

/** Replaces an element's children. @param {Element} element @param {...Child} children */
export function fill(element, ...children) {
  element.replaceChildren(...flatten(children));
}

/** @param {Child} child @returns {(Node | string)[]} */
function flatten(child) {
  if (Array.isArray(child)) return child.flatMap(flatten);
  return child ? [child] : [];
}

/** Draws one path on a 24 by 24 grid. @param {string} className @param {string} d */
export function svg(className, d) {
  const [image, path] = ["svg", "path"].map((tag) => document.createElementNS("http://www.w3.org/2000/svg", tag));
  image.setAttribute("class", className);
  image.setAttribute("viewBox", "0 0 24 24");
  image.setAttribute("preserveAspectRatio", "none");
  image.ariaHidden = "true";
  path.setAttribute("d", d);
  image.append(path);
  return image;
}

const circle = "M3 12a9 9 0 1 0 18 0a9 9 0 1 0-18 0";
const icons = {
  overview: "M4 4v16h16M9 16v-5M13.5 16V7M18 16v-7",
  search: "M4 11a7 7 0 1 0 14 0a7 7 0 1 0-14 0M16 16l5 5",
  review: "M3 13l3-8h12l3 8v6H3zM3 13h5l2 3h4l2-3h5",
  partners: "M5 8a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0-7 0M2.5 20c0-3.5 2.5-5.5 6-5.5s6 2 6 5.5M16 4.8a3.5 3.5 0 0 1 0 6.4M18 15c2.2.7 3.5 2.4 3.5 5",
  feeds: "M4 11V7h15M16 4l3 3-3 3M20 13v4H5M8 14l-3 3 3 3",
  print: "M7 9V4h10v5M7 17H4V9h16v8h-3M7 14h10v6H7z",
  actions: `${circle}M12 7v5l3 2`,
  flows: "M3 12h5c4 0 3-6 7-6h6M8 12c4 0 3 6 7 6h6M18 3l3 3-3 3M18 15l3 3-3 3",
  health: "M3 12h4l3-7 4 14 3-7h4",
  upload: "M12 15V4M8 8l4-4 4 4M4 15v5h16v-5",
  download: "M12 4v11M8 11l4 4 4-4M4 15v5h16v-5",
  lock: "M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3",
  ok: `${circle}M8 12l3 3 5-6`,
  info: `${circle}M12 11v5M12 8v.1`,
  warn: "M12 4l9 16H3zM12 10v4M12 17v.1",
  FAIL: `${circle}M9 9l6 6M15 9l-6 6`,
};

/** @typedef {keyof typeof icons} Icon */

/** @param {Icon} name */
export const icon = (name) => svg("icon", icons[name]);

/** Offers a file for download. @param {string} name @param {Blob} content */
export function save(name, content) {
  const href = URL.createObjectURL(content);
  h("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

/** @param {HTMLFormElement} form @returns {Record<string, string>} the fields that are not blank */
export function formValues(form) {
  const all = [...new FormData(form)].map(([name, value]) => [name, String(value).trim()]);
  return Object.fromEntries(all.filter(([, value]) => value));
}
