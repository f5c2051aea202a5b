// The figure of the nodes and the connections between them.
import { svg } from '../dom.js';
import { nodeName, nodeState, nodesOf } from '../health.js';
import { SIGNS } from '../widgets.js';

/** @import { Member, Status } from '../types.js' */

const WIDTH = 330;
const NAME_MAX = 14; // characters that fit; the table beside the figure has whole names

/**
 * @param {Member} a
 * @param {Member} b
 * @returns {number | null} milliseconds; null: neither hears the other
 */
function roundTrip(a, b) {
  const heard = [[a, b], [b, a]].flatMap(([from, to]) => from.links.filter(l => l.node === to.id).map(l => l.rtt_ms));
  return a.reachable && b.reachable && heard.length > 0 ? Math.min(...heard) : null;
}

/**
 * @param {number} i
 * @param {number} n
 */
function place(i, n) {
  if (n <= 2) return { x: WIDTH / 2 + (n === 1 ? 0 : 190 * i - 95), y: 50 };
  const angle = 2 * Math.PI * i / n - Math.PI / 2;
  return { x: WIDTH / 2 + 105 * Math.cos(angle), y: 130 + 72 * Math.sin(angle) };
}

/** @param {Status} s */
export function nodeMap(s) {
  const nodes = nodesOf(s).map((member, i, all) =>
    ({ member, name: nodeName(s, member), state: nodeState(s, member), ...place(i, all.length) }));
  const links = nodes.flatMap((a, i) => nodes.slice(i + 1).map(b => ({ a, b, ms: roundTrip(a.member, b.member) })));
  const height = Math.max(0, ...nodes.map(({ y }) => y)) + 62;
  const spoken = links.map(({ a, b, ms }) => `${a.name} and ${b.name} are ${ms === null ? 'not ' : ''}connected`);

  return svg('svg', { class: 'map', viewBox: `0 0 ${WIDTH} ${height}`, role: 'img', 'aria-label': spoken.join('; ') || 'One node' },
    links.map(({ a, b, ms }) => svg('line', { x1: a.x, y1: a.y, x2: b.x, y2: b.y, class: ms === null && 'cut' })),
    nodes.length <= 3 && links.map(({ a, b, ms }) => ms !== null &&
      svg('g', { class: 'quiet rtt', transform: `translate(${(a.x + b.x) / 2} ${(a.y + b.y) / 2})` },
        svg('rect', { x: -25, y: -9, width: 50, height: 18 }),
        svg('text', { y: 4, class: 'small' }, ms < 1 ? '< 1 ms' : `${ms} ms`))),
    nodes.map(({ member, name, state: [mood, words], x, y }) => {
      const top = nodes.length > 2 && y < 120 ? y - 44 : y + 39;
      return svg('g', { class: mood },
        member.leader && s.quorum && svg('circle', { cx: x, cy: y, r: 21 }),
        svg('circle', { cx: x, cy: y, r: 17 }),
        svg('text', { x, y: y + 6, class: 'sign' }, SIGNS[mood]),
        svg('text', { x, y: top }, name.length > NAME_MAX ? `${name.slice(0, NAME_MAX - 1)}…` : name),
        svg('text', { x, y: top + 16, class: 'small' }, words));
    }));
}
