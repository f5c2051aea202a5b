// The parts that views are made of: panels, tables, states, forms and downloads.
import { h } from './dom.js';
import { go, isMinute } from './router.js';

/** @import { Child } from './dom.js' */
/** @import { Mood, State } from './types.js' */

/** @type {Record<Mood, string>} */
export const SIGNS = { good: '✓', warn: '▲', bad: '✕', quiet: '–' };

/**
 * A sign and words; the color only repeats them.
 * @param {State} how
 */
export const state = ([mood, words]) => h('span', { class: mood }, `${SIGNS[mood]}\u00a0${words}`);

/** @param {string} text */
export const code = text => h('code', null, text);

/** @param {...Child} children */
export const hint = (...children) => h('p', { class: 'quiet' }, children);

/**
 * In place of content that is absent or still to come.
 * @param {...Child} children
 */
export const note = (...children) => h('p', { class: 'note', role: 'status' }, children);

/**
 * @param {string | null} title
 * @param {...Child} children
 */
export const panel = (title, ...children) =>
  h('section', { class: 'panel' }, title !== null && h('h2', null, title), children);

/**
 * The node's messages have commands in backquotes or parentheses.
 * @param {string} text
 */
export const withCommands = text => text.split(/((?<=\()quorate [^)]*(?=\))|`[^`]*`)/)
  .map((part, i) => i % 2 ? code(part.replaceAll('`', '')) : part);

/**
 * A `short` or `number` column never wraps, so it must not hold a user's text.
 * @template Row
 * @typedef {[head: string, cell: (row: Row) => Child, kind?: 'short' | 'number']} Column
 */

/**
 * The roles keep it a table for screen readers when the style sheet stacks its cells.
 * @template Row
 * @param {Row[]} rows
 * @param {Column<Row>[]} columns the first one names the row
 */
export function table(rows, columns) {
  /** @param {Row} row */
  const cells = row => columns.map(([head, cell, kind]) => {
    const value = h('div', null, cell(row));
    return h('td', { role: 'cell', 'data-head': head, class: value.hasChildNodes() ? kind : 'blank' }, value);
  });
  return h('div', { class: `table ${columns.length > 3 ? 'many' : 'few'}` }, h('table', { role: 'table' },
    h('thead', null, h('tr', null, columns.map(([head, , kind]) => h('th', { scope: 'col', class: kind }, head)))),
    h('tbody', null, rows.map(row => h('tr', { role: 'row' }, cells(row))))));
}

/**
 * Names and values; a name without a value is left out.
 * @param {[name: string, value: Child][]} pairs
 */
export function facts(pairs) {
  return h('dl', null, pairs.map(([name, value]) => {
    const cell = h('dd', null, value);
    return cell.hasChildNodes() && [h('dt', null, name), cell];
  }));
}

/**
 * @param {string} file
 * @param {string} type
 * @param {string[]} parts
 */
export function save(file, type, parts) {
  const url = URL.createObjectURL(new Blob(parts, { type }));
  h('a', { href: url, download: file }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60000);
}

/**
 * @param {string} label
 * @param {string} name of the file, without its extension
 * @param {string} pem
 */
export const pemButton = (label, name, pem) =>
  h('button', { type: 'button', click: () => save(`${name}.pem`, 'application/x-pem-file', [pem]) }, label);

/**
 * `kind` is the type of an input, or the choices of a menu.
 * @typedef {[name: string, label: string, kind: string | [value: string, label: string][]]} Field
 */

/**
 * @param {Field} field
 * @param {string} value
 */
function control([name, , kind], value) {
  // Such a field would drop a time in any other spelling.
  if (kind === 'datetime-local' && value !== '' && !isMinute(value)) kind = 'text';
  if (typeof kind === 'string')
    return h('input', { name, type: kind, value, autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false' });
  const choices = [['', 'Any'], ...kind];
  if (!choices.some(([choice]) => choice === value)) choices.push([value, value]);
  return h('select', { name }, choices.map(([choice, label]) =>
    h('option', { value: choice, selected: choice === value }, label)));
}

/**
 * A form whose values are the parameters of the view's URL.
 * @param {string} path of the view
 * @param {Field[]} fields
 * @param {URLSearchParams} current
 * @param {() => Record<string, string>} [kept] parameters that have no field here
 */
export function filterForm(path, fields, current, kept = () => ({})) {
  const set = fields.filter(([name]) => current.get(name)).length;
  const form = h('form', { class: 'fields', 'aria-label': 'Filters' },
    fields.map(field => h('label', null, h('span', null, field[1]), control(field, current.get(field[0]) ?? ''))),
    h('div', { class: 'row' }, h('button', { class: 'primary', name: 'apply' }, 'Apply'),
      set > 0 && h('button', { type: 'button', click: () => go(path, kept()) }, 'Clear')));
  form.addEventListener('submit', event => {
    event.preventDefault();
    const values = [...new FormData(form)].map(([name, value]) => [name, String(value).trim()]);
    go(path, { ...kept(), ...Object.fromEntries(values) });
  });
  return h('details', { class: 'panel filters', open: matchMedia('(min-width: 40rem)').matches },
    h('summary', null, set > 0 ? `Filters (${set} set)` : 'Filters'), form);
}
