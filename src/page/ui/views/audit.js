// The audit trail: what operators did, newest first.
import { get } from '../api.js';
import { h } from '../dom.js';
import { capitalize, count, second } from '../format.js';
import { exportButton, pager } from '../listing.js';
import { afterCommands, loadPart } from '../loader.js';
import { periodOf } from '../router.js';
import { code, filterForm, hint, note, panel, table } from '../widgets.js';

/** @import { Page } from '../loader.js' */
/** @import { Act } from '../types.js' */
/** @import { Field } from '../widgets.js' */
/** @typedef {{ acts: Act[], cursor: string | null }} Trail */

const PAGE_SIZE = 50;
/** @type {Field[]} */
const FIELDS = [
  ['q', 'Contains', 'text'],
  ['by', 'Operator', 'text'],
  ['since', 'From (UTC)', 'datetime-local'],
  ['until', 'Until (UTC)', 'datetime-local'],
];

/**
 * Text as it is compared: with \xNN decoded, normalized, and in one case.
 * @param {string} text
 */
const folded = text => text
  .replace(/(\\x[0-9a-f]{2})+/g, run =>
    new TextDecoder().decode(Uint8Array.from(run.split('\\x').slice(1), hex => parseInt(hex, 16))))
  .normalize('NFKC').toLowerCase().toUpperCase().replace(/\p{Cf}/gu, '').replace(/\s+/g, ' ').trim();

/**
 * The node filters by time; the text and the operator are matched here.
 * @param {Page} page
 * @param {(text: string) => void} progress
 * @returns {Promise<Trail>}
 */
async function load({ route: { parameters: url }, signal }, progress) {
  const text = folded(url.get('q') ?? ''), by = url.get('by');
  /** @type {Trail} */
  const found = { acts: [], cursor: url.get('cursor') ?? 'start' };
  while (found.cursor !== null && found.acts.length < PAGE_SIZE) {
    /** @type {Trail} */
    const { acts, cursor } = await get('/v1/trail', signal, { ...periodOf(url), cursor: found.cursor, limit: PAGE_SIZE });
    found.acts.push(...acts.filter(act =>
      (!by || act.by.includes(by)) && folded(`${act.kind} ${act.name} ${act.what}`).includes(text)));
    found.cursor = cursor;
    progress(`Searching… ${found.acts.length} found`);
  }
  return found;
}

/**
 * @param {Page} page
 * @param {Trail} trail
 */
function draw(page, { acts, cursor }) {
  const url = page.route.parameters;
  const narrowed = url.has('q') || url.has('by');
  return panel(null,
    acts.length === 0 ? note('No operator action matches.') : [
      h('div', { class: 'row spread' }, h('h2', { role: 'status' }, count(acts.length, 'action'), cursor && ', and older ones'),
        exportButton(page, '/v1/trail', periodOf(url), narrowed ? 'Export the whole period' : undefined)),
      table(acts, [
        ['Time (UTC)', act => second(act.time), 'short'],
        ['By', act => act.by.join(', ') || h('span', { class: 'quiet' }, 'the nodes')],
        ['Action', act => [h('strong', null, capitalize(`${act.kind} ${act.name}`.trim())), h('div', null, act.what)]],
        ['Index', act => act.index, 'number'],
      ]),
    ],
    pager(page, cursor),
    hint('This is what this node reports. ', code('quorate audit'), ' lists the same actions and verifies their signatures.'));
}

/** @param {Page} page */
export function auditView(page) {
  const url = page.route.parameters;
  page.body.append(filterForm('audit', FIELDS, url));
  return loadPart(page, {
    load: progress => load(page, progress),
    draw: trail => draw(page, trail),
    version: (s, element) => String(url) !== '' || element.matches(':focus-within') ? null : afterCommands(s),
  });
}
