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
 * A time in a URL is what a datetime-local field holds, taken as UTC.
 * @param {URLSearchParams} parameters
 * @param {string} name
 * @returns {number | null} Unix milliseconds
 */
function timeOf(parameters, name) {
  const text = parameters.get(name);
  const ms = text ? Date.parse(`${text}Z`) : null;
  if (ms !== null && !(ms >= 0)) throw new Error(`"${text}" is not a time since 1970. Write it as 2026-01-31T14:05.`);
  return ms;
}

/**
 * The parameters `since` and `until` as the API takes them.  Both minutes are included.
 * @param {URLSearchParams} parameters
 */
export function periodOf(parameters) {
  const until = timeOf(parameters, 'until');
  return { since_ms: timeOf(parameters, 'since'), until_ms: until === null ? null : until + 59999 };
}
