// Builds the DOM without parsing HTML: a string can only become a text node or an attribute value.

/** @typedef {Node | string | number | boolean | null | undefined | unknown[]} Child Nested arrays are flattened. */

/**
 * @typedef {Record<string, string | number | boolean | null | undefined | ((event: any) => unknown)
 *   | Record<string, string | number>>} Attributes `on…` takes a function, and `style` an object of CSS properties.
 *   An attribute that is null, undefined or false is omitted.
 */

/** @type {WeakMap<EventTarget, Map<string, (event: Event) => unknown>>} */
const handlers = new WeakMap();

/**
 * Creates an HTML element.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} [attributes]
 * @param {...Child} children
 */
export function h(tag, attributes = {}, ...children) {
  return fill(document.createElement(tag), attributes, children);
}

/**
 * Creates an SVG element.
 * @template {keyof SVGElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} [attributes]
 * @param {...Child} children
 */
export function svg(tag, attributes = {}, ...children) {
  return fill(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);
}

/**
 * Makes an element's children equal to the given ones. It changes existing nodes in place, so that a live update keeps
 * the focus, the selection and the scroll position. `data-key` identifies an element in a list that can change. Because
 * a given node may be discarded, handlers should use `event.currentTarget` and not a reference to it.
 * @param {Element} parent
 * @param {...Child} children
 */
export function patch(parent, ...children) {
  const wanted = nodesOf(children);
  const keys = new Set(wanted.map(keyOf));
  for (const node of [...parent.childNodes]) {
    if (keyOf(node) !== null && !keys.has(keyOf(node))) node.remove();
  }

  let current = parent.firstChild;
  for (const node of wanted) {
    if (current && current.nodeName === node.nodeName && keyOf(current) === keyOf(node)) {
      if (current !== node) update(current, node);
      current = current.nextSibling;
    } else {
      parent.insertBefore(node, current);
    }
  }

  while (current) {
    const next = current.nextSibling;
    current.remove();
    current = next;
  }
}

/**
 * Adds a view's stylesheet, and resolves when it has loaded.
 * @param {string} url
 * @returns {Promise<void>}
 */
export function loadStyles(url) {
  return new Promise((resolve) => document.head.append(
    h('link', { rel: 'stylesheet', href: url, onload: () => resolve(), onerror: () => resolve() })));
}

/**
 * @template {HTMLElement | SVGElement} T
 * @param {T} element
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === null || value === undefined || value === false) continue;
    if (name.startsWith('on')) {
      if (typeof value !== 'function') throw new TypeError(`${name} must be a function`);
      listen(element, name.slice(2), value);
    } else if (name === 'style') {
      Object.entries(value).forEach(([property, text]) => element.style.setProperty(property, String(text)));
    } else if (name !== 'href' || isSafeLink(String(value))) {
      element.setAttribute(name, value === true ? (name.startsWith('aria-') ? 'true' : '') : String(value));
    }
  }

  element.append(...nodesOf(children));
  return element;
}

/** @param {string} url */
function isSafeLink(url) {
  return URL.canParse(url, location.href) && /^(https?|blob):$/.test(new URL(url, location.href).protocol);
}

/**
 * @param {Element} element
 * @param {string} type
 * @param {(event: Event) => unknown} handler
 */
function listen(element, type, handler) {
  handlers.set(element, (handlers.get(element) ?? new Map()).set(type, handler));
  element.addEventListener(type, dispatch);
}

/** @param {Event} event */
function dispatch(event) {
  handlers.get(/** @type {EventTarget} */ (event.currentTarget))?.get(event.type)?.(event);
}

/**
 * @param {unknown[]} children
 * @returns {Node[]}
 */
function nodesOf(children) {
  return children.flat(Infinity)
    .filter((child) => child !== null && child !== undefined && child !== '' && typeof child !== 'boolean')
    .map((child) => (child instanceof Node ? child : document.createTextNode(String(child))));
}

/** @param {Node} node */
function keyOf(node) {
  return node instanceof Element ? node.getAttribute('data-key') : null;
}

/**
 * @param {Node} target
 * @param {Node} source
 */
function update(target, source) {
  if (!(target instanceof HTMLElement || target instanceof SVGElement) || !(source instanceof Element)) {
    if (target.nodeValue !== source.nodeValue) target.nodeValue = source.nodeValue;
    return;
  }

  target.getAttributeNames().filter((name) => !source.hasAttribute(name)).forEach((n) => target.removeAttribute(n));
  for (const { name, value } of source.attributes) {
    if (target.getAttribute(name) === value) continue;

    // The content security policy blocks the style attribute, but not the CSS object model.
    if (name === 'style') target.style.cssText = value;
    else target.setAttribute(name, value);
  }

  // Once the user has changed an input, its attributes no longer set its state.
  if (target instanceof HTMLInputElement && source instanceof HTMLInputElement) {
    if (source.hasAttribute('value') && target.value !== source.value) target.value = source.value;
    target.checked = source.checked;
  }

  handlers.delete(target);
  handlers.get(source)?.forEach((handler, type) => listen(target, type, handler));
  patch(target, [...source.childNodes]);
}
