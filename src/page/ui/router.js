// URLs.  A view and all its parameters are in the fragment, #/VIEW/ITEM?NAME=VALUE,
// so that links, bookmarks and Back work and the node serves one document.

/** @typedef {{ view: string, item: string, parameters: URLSearchParams }} Route */
/** @typedef {Record<string, string | number | null | undefined>} Parameters */

/**
 * Empty parameters are left out.
 * @param {string} path
 * @param {Parameters} [parameters]
 */
export function withQuery(path, parameters = {}) {
  const query = String(new URLSearchParams(Object.entries(parameters)
    .filter(([, value]) => value != null && value !== '').map(([name, value]) => [name, String(value)])));
  return query ? `${path}?${query}` : path;
}

/**
 * @param {string} path VIEW or VIEW/ITEM
 * @param {Parameters} [parameters]
 */
export const href = (path, parameters) => withQuery(`#/${path}`, parameters);

/**
 * Going to the current URL loads it again.
 * @param {string} path
 * @param {Parameters} [parameters]
 */
export function go(path, parameters) {
  const to = href(path, parameters);
  if (location.hash === to) dispatchEvent(new HashChangeEvent('hashchange'));
  else location.hash = to;
}

/** @returns {Route} */
export function currentRoute() {
  const [, path, query] = /^#?\/?([^?]*)\??(.*)$/s.exec(location.hash) ?? [];
  const [view, item = ''] = path.split('/');
  return { view, item, parameters: new URLSearchParams(query) };
}

/**
 * @param {string} path of a page of the manual, with or without an anchor
 * @returns {string | null} null: the node does not have that page
 */
export function runbookHref(path) {
  const match = /^docs\/runbooks\/([a-z0-9-]+)\.md(?:#(.*))?$/.exec(path);
  return match && href(`runbooks/${match[1]}`, { section: match[2] });
}

/**
 * Whether it is what a datetime-local field holds.
 * @param {string} text
 */
export const isMinute = text => /^\d{4}-\d\d-\d\dT\d\d:\d\d$/.test(text);

/**
 * The node reads `since` and `until` as the command does.  A field's last minute is included.
 * @param {URLSearchParams} parameters
 */
export function periodOf(parameters) {
  const until = parameters.get('until');
  return { since: parameters.get('since'), until: until && isMinute(until) ? `${until}:59.999` : until };
}
