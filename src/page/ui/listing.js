// What the long lists share: links between their pages, and the export as CSV.
import { get, messageOf } from './api.js';
import { h } from './dom.js';
import { count } from './format.js';
import { href } from './router.js';
import { save } from './widgets.js';

/** @import { Page } from './loader.js' */
/** @import { Parameters } from './router.js' */

const EXPORT_PAGE = 1000;

/**
 * @param {Page} page
 * @param {string | null} cursor of the next page
 * @param {Parameters} [more] what else the next page needs to continue this one
 */
export function pager({ route }, cursor, more = {}) {
  const { cursor: current, ...rest } = Object.fromEntries(route.parameters);
  return Boolean(current || cursor) && h('div', { class: 'row spread pager' },
    h('span', null, current && h('a', { class: 'button', href: href(route.view, rest) }, '← Newest')),
    cursor && h('a', { class: 'button', rel: 'next', href: href(route.view, { ...rest, ...more, cursor }) }, 'Older →'));
}

/**
 * The node writes the CSV, as it does for `-o csv`.  This joins its pages.
 * @param {string} path
 * @param {Parameters} filters
 * @param {AbortSignal} signal
 * @param {(rows: number) => void} progress
 */
async function fetchCsv(path, filters, signal, progress) {
  /** @type {string[]} */
  const parts = [];
  let rows = 0;
  for (let cursor = 'start'; cursor !== null;) {
    const page = await get(path, signal, { ...filters, cursor, limit: EXPORT_PAGE, csv: 1 });
    if (parts.length === 0) parts.push(page.csv_header);
    parts.push(page.csv);
    rows += page.count;
    cursor = page.cursor;
    progress(rows);
  }
  return { parts, rows };
}

/**
 * Exports every match, not only the page that is shown.  A second press cancels.
 * @param {Page} page
 * @param {string} path of the API
 * @param {Parameters} filters
 * @param {string} [label]
 */
export function exportButton(page, path, filters, label = 'Export CSV') {
  const said = h('span', { class: 'quiet', role: 'status' });
  const button = h('button', { type: 'button', name: 'export' }, label);
  /** @type {AbortController | null} */
  let running = null;

  page.signal.addEventListener('abort', () => running?.abort());
  button.addEventListener('click', async () => {
    if (running) return running.abort();
    const { signal } = running = new AbortController();
    button.textContent = 'Cancel';
    try {
      const { parts, rows } = await fetchCsv(path, filters, signal, n => { said.textContent = `${count(n, 'row')} so far…`; });
      save(`${page.route.view}.csv`, 'text/csv', parts);
      said.textContent = `Exported ${count(rows, 'row')}.`;
    } catch (error) {
      said.textContent = signal.aborted ? 'Canceled.' : `Nothing was exported: ${messageOf(error)}`;
    }
    button.textContent = label;
    running = null;
  });
  return h('span', { class: 'row export' }, said, button);
}
