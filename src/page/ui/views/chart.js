// The chart of certificates issued and requests refused in the last hour.
import { h, svg } from '../dom.js';
import { count, minute, number } from '../format.js';

/** @import { History, Step } from '../types.js' */

const HEIGHT = 100;
const LEAST = 2; // so that one refusal among thousands of certificates is visible

/** @param {Step} step */
const clock = step => minute(step.from).slice(11);

/** @param {Step} step */
const describe = step => `${clock(step)} UTC: ${step.issued === null ? 'no data'
  : `${number(step.issued)} issued, ${number(step.refused ?? 0)} refused${step.no_quorum ? ', no quorum' : ''}`}`;

/**
 * @param {Step} step
 * @param {number} x
 * @param {number} most
 */
function column(step, x, most) {
  const [issued, refused] = [step.issued, step.refused].map(n => n ? Math.max(LEAST, (HEIGHT - LEAST) * n / most) : 0);
  return svg('g', null, svg('title', null, describe(step)),
    svg('rect', { x, width: 10, height: HEIGHT, 'shape-rendering': 'crispEdges',
      class: step.issued === null ? 'no-data' : step.no_quorum && 'no-quorum' }),
    issued > 0 && svg('rect', { x: x + 1, width: 8, y: HEIGHT - issued, height: issued, class: 'issued' }),
    refused > 0 && svg('rect', { x: x + 1, width: 8, y: HEIGHT - issued - refused, height: refused, class: 'refused' }));
}

/** @param {History} history */
export function historyChart({ steps }) {
  const most = Math.max(...steps.map(step => (step.issued ?? 0) + (step.refused ?? 0)));
  /** @param {'issued' | 'refused'} field */
  const total = field => number(steps.reduce((sum, step) => sum + (step[field] ?? 0), 0));
  /** @type {[shown: boolean, tone: string, text: string][]} */
  const keys = [
    [true, 'issued', `${total('issued')} issued`],
    [true, 'refused', `${total('refused')} refused`],
    [steps.some(step => step.no_quorum), 'no-quorum', 'no quorum'],
    [steps.some(step => step.issued === null), 'no-data', 'no data from this node'],
  ];
  return [
    h('p', { class: 'row' }, keys.map(([shown, tone, text]) => shown && h('span', { class: `key ${tone}` }, text))),
    h('div', { class: 'axis' }, `Peak: ${count(most, 'request')} in a minute, on all reachable nodes`),
    svg('svg', { class: 'chart', viewBox: `0 0 ${10 * steps.length} ${HEIGHT}`, preserveAspectRatio: 'none', role: 'img',
      'aria-label': steps.filter(step => step.issued || step.refused || step.no_quorum).map(describe).join('; ') || 'No requests' },
    steps.map((step, i) => column(step, 10 * i, most))),
    h('div', { class: 'row spread axis' }, [0, 0.25, 0.5, 0.75, 1].map(part =>
      h('span', null, clock(steps[Math.round(part * (steps.length - 1))]), part === 1 && ' UTC'))),
  ];
}
