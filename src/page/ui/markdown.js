// Renders the Markdown that the runbooks use: headings, paragraphs, lists, tables,
// fenced code, and inline code, bold, italics and links.  Its only input is the
// runbooks that were compiled into the node.
import { h } from './dom.js';
import { runbookHref } from './router.js';
import { code, table } from './widgets.js';

/** @import { Child } from './dom.js' */
/** @import { Column } from './widgets.js' */

const ITEM = /^(?:-|\d+\.) +/;
const FENCE = /^```/;

/** @param {string} heading */
const anchorOf = heading => heading.toLowerCase().replace(/[^a-z0-9 _-]/g, '').replaceAll(' ', '-');

/**
 * Only runbooks are in the node.  For another page, the reader gets its path in the manual.
 * @param {Child} label
 * @param {string} target
 * @param {string} file in which the link stands
 */
function link(label, target, file) {
  if (/^[a-z]+:/.test(target)) return [label, ` (${target})`];
  const { pathname, hash } = new URL(target, `file:///${file}`);
  const to = runbookHref(pathname.slice(1) + hash);
  return to ? h('a', { href: to }, label) : [label, h('span', { class: 'quiet' }, ` (${pathname.slice(1)})`)];
}

/**
 * @param {string} text
 * @param {string} file
 * @returns {Child}
 */
function inline(text, file) {
  return text.split(/(`[^`]+`|\*\*.+?\*\*|\*\w[^*`]*\*|\[[^\]]+\]\([^)]+\))/).map((part, i) => {
    if (i % 2 === 0) return part;
    if (part.startsWith('`')) return code(part.slice(1, -1));
    if (part.startsWith('**')) return h('strong', null, inline(part.slice(2, -2), file));
    if (part.startsWith('*')) return h('em', null, part.slice(1, -1));
    const end = part.indexOf('](');
    return link(inline(part.slice(1, end), file), part.slice(end + 2, -1), file);
  });
}

/**
 * Removes the lines from the front for which the test holds, and returns them.
 * @param {string[]} lines
 * @param {(line: string) => boolean} test
 */
function takeWhile(lines, test) {
  const end = lines.findIndex(line => !test(line));
  return lines.splice(0, end < 0 ? lines.length : end);
}

/**
 * @param {string[]} lines
 * @param {string} file
 */
function takeTable(lines, file) {
  const [heads, , ...rows] = takeWhile(lines, line => line.startsWith('|'))
    .map(line => line.split(/(?<!\\)\|/).slice(1, -1).map(cell => cell.trim().replaceAll('\\|', '|')));
  return table(rows, heads.map(/** @returns {Column<string[]>} */ (head, i) =>
    [head.replaceAll('`', ''), row => inline(row[i] ?? '', file)]));
}

/**
 * @param {string[]} lines
 * @param {string} file
 */
function takeList(lines, file) {
  const list = lines[0].startsWith('-') ? h('ul', null) : h('ol', { start: parseInt(lines[0], 10) });
  while (lines.length > 0 && ITEM.test(lines[0])) {
    const [first] = lines.splice(0, 1);
    const rest = takeWhile(lines, line => line === '' || line.startsWith(' '));
    const indent = new RegExp(`^ {1,${first.length - first.replace(ITEM, '').length}}`);
    list.append(h('li', null, blocks([first.replace(ITEM, ''), ...rest.map(line => line.replace(indent, ''))], file)));
  }
  return list;
}

/**
 * Takes at least one line.
 * @param {string[]} lines
 * @param {string} file
 * @returns {Child}
 */
function takeBlock(lines, file) {
  if (lines[0].startsWith('|')) return takeTable(lines, file);
  if (ITEM.test(lines[0])) return takeList(lines, file);
  const [first] = lines.splice(0, 1);
  const [, level, heading] = /^(#+) (.*)/.exec(first) ?? [];
  if (first === '') return null;
  if (heading) return h(level.length > 2 ? 'h3' : 'h2', { 'data-section': anchorOf(heading), tabindex: -1 }, inline(heading, file));
  if (FENCE.test(first)) {
    const text = takeWhile(lines, line => !FENCE.test(line)).join('\n');
    lines.shift();
    return h('pre', null, text);
  }
  const rest = takeWhile(lines, line => line !== '' && !ITEM.test(line) && !FENCE.test(line));
  return h('p', null, inline([first, ...rest].join(' '), file));
}

/**
 * @param {string[]} lines
 * @param {string} file
 * @returns {Child[]}
 */
function blocks(lines, file) {
  /** @type {Child[]} */
  const out = [];
  while (lines.length > 0) out.push(takeBlock(lines, file));
  return out;
}

/**
 * @param {string} text whose first line is its title
 * @param {string} file its path in the manual
 */
export function renderMarkdown(text, file) {
  const [title, ...lines] = text.split('\n');
  return { title: title.replace(/^# /, ''), content: blocks(lines, file) };
}
