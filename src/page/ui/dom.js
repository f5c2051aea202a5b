// Builds elements.  A string always becomes a text node, so nothing that a
// user or a cluster wrote is ever parsed as markup.

/** @typedef {Node | string | number | false | null | undefined} Leaf */
/** @typedef {Leaf | Children} Child */
/** @typedef {{ [index: number]: Child, length: number }} Children */
/**
 * A function is an event listener; false, null and undefined leave the attribute out.
 * @typedef {Record<string, string | number | boolean | null | undefined | EventListener>} Attributes
 */

/**
 * @param {Child} child
 * @returns {(Node | string)[]}
 */
function flatten(child) {
  if (Array.isArray(child)) return child.flatMap(flatten);
  if (child instanceof Node) return [child];
  return child === false || child == null || child === '' ? [] : [String(child)];
}

/**
 * @template {Element} E
 * @param {E} element
 * @param {Attributes | null} attributes
 * @param {Child} children
 * @returns {E}
 */
function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (typeof value === 'function') element.addEventListener(name, value);
    else if (value !== false && value != null) element.setAttribute(name, String(value));
  }
  element.append(...flatten(children));
  return element;
}

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes | null} attributes
 * @param {...Child} children
 */
export function h(tag, attributes, ...children) {
  return fill(document.createElement(tag), attributes, children);
}

/**
 * @param {keyof SVGElementTagNameMap} tag
 * @param {Attributes | null} attributes
 * @param {...Child} children
 */
export function svg(tag, attributes, ...children) {
  return fill(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);
}

/**
 * Replaces an element's content, unless it is the same.  What stays can be
 * selected, keeps the focus, and is not announced again by a screen reader.
 * @param {Element} element
 * @param {...Child} children
 */
export function show(element, ...children) {
  const next = fill(document.createElement('div'), null, children);
  const source = next.innerHTML;
  if (shown.get(element) === source) return;
  shown.set(element, source);
  const link = element.contains(document.activeElement) && document.activeElement?.getAttribute('href');
  element.replaceChildren(...next.childNodes);
  if (link) [...element.querySelectorAll('a')].find(a => a.getAttribute('href') === link)?.focus({ preventScroll: true });
}
/** @type {WeakMap<Element, string>} */
const shown = new WeakMap();

/** @param {string} id of an element of page.html */
export function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}
