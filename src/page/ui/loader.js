// Fills a part of a view from the node, with its loading and error states.
import { messageOf } from './api.js';
import { h, show } from './dom.js';
import { capitalize } from './format.js';
import { note, withCommands } from './widgets.js';

/** @import { Child } from './dom.js' */
/** @import { Route } from './router.js' */
/** @import { Status } from './types.js' */

/**
 * What a view gets.
 * @typedef {object} Page
 * @property {Route} route
 * @property {HTMLElement} body for the view's content
 * @property {AbortSignal} signal aborted when the user leaves the view
 * @property {() => Status} status the newest
 * @property {(take: (status: Status) => void) => void} onStatus called now, and for each new one
 * @property {(title: string) => void} setTitle
 */

const RELOAD_MS = 1000;

/**
 * @param {unknown} error
 * @param {() => void} retry
 */
const failure = (error, retry) => h('div', { class: 'panel failure', role: 'alert' },
  h('h2', null, 'This could not be loaded'), h('p', null, withCommands(capitalize(messageOf(error)))),
  h('button', { type: 'button', click: retry }, 'Try again'));

/**
 * Appends a part to the page, and resolves once it has content or an error.
 * @template Data
 * @param {Page} page
 * @param {object} part
 * @param {(progress: (text: string, partial?: Data) => void) => Promise<Data>} part.load
 * @param {(data: Data) => Child} part.draw
 * @param {(status: Status, element: HTMLElement) => unknown} [part.version] when it changes, the
 *   part is loaded again, at most once a second; null postpones that
 * @param {HTMLElement} [part.into] page.body by default
 */
export async function loadPart(page, { load, draw, version, into = page.body }) {
  const element = into.appendChild(h('div', { class: 'stack' }));
  /** @type {unknown} */
  let loaded;
  let busy = false, endedMs = 0;

  /** @param {boolean} visibly */
  async function run(visibly) {
    /** @type {(text: string, partial?: Data) => unknown} */
    const progress = (text, partial) => visibly &&
      show(element, partial !== undefined && draw(partial), h('div', { class: 'panel' }, note(text)));
    busy = true;
    loaded = version?.(page.status(), element);
    element.setAttribute('aria-busy', String(visibly));
    progress('Loading…');
    try {
      show(element, draw(await load(progress)));
    } catch (error) {
      // What is shown stays after a failed refresh, and the next status tries again.
      if (visibly) show(element, failure(error, () => run(true)));
      else loaded = undefined;
    }
    element.removeAttribute('aria-busy');
    busy = false;
    endedMs = performance.now();
  }

  await run(true);
  page.onStatus(status => {
    const now = version?.(status, element) ?? loaded;
    if (!busy && now !== loaded && performance.now() - endedMs >= RELOAD_MS) run(false);
  });
}

/**
 * For what only operators change: the voters sign a tree head after each of their commands.
 * @param {Status} status
 */
export const afterCommands = status => status.signed_index;
