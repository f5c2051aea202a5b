// Who gets no certificates until an operator lifts the block.
import { get } from '../api.js';
import { h } from '../dom.js';
import { count, minute } from '../format.js';
import { loadPart } from '../loader.js';
import { href } from '../router.js';
import { code, hint, note, panel, table } from '../widgets.js';

/** @import { Page } from '../loader.js' */
/** @import { Parameters } from '../router.js' */
/** @import { Block } from '../types.js' */
/** @typedef {Block & { journaled?: boolean }} Row */

/**
 * The search for the certificates that a block is about.
 * @param {Block} block
 * @returns {Parameters}
 */
function searchFor({ kind, what }) {
  if (kind === 'identity' || kind === 'pod') return { q: what, as: kind };
  const [name, cluster] = what.split('/').reverse(); // NAME or CLUSTER/NAME
  return { cluster, [kind]: name };
}

/** @param {Row[]} rows */
const draw = rows => rows.length === 0 ? panel(null, note('Nothing is blocked.')) : panel(count(rows.length, 'block'),
  table(rows, [
    ['Blocked', b => h('a', { href: href('certificates', searchFor(b)) }, b.what)],
    ['Kind', b => b.kind, 'short'],
    ['Since (UTC)', b => [minute(b.since), b.journaled && h('small', null, 'not yet logged')], 'short'],
    ['Reason', b => b.reason, 'short'],
    ['Comment', b => b.comment],
    ['Who', b => !b.journaled && h('a', { href: href('audit', { q: `${b.kind} ${b.what}` }) }, 'Audit trail'), 'short'],
  ]),
  hint('These get no certificates until an operator runs ', code('quorate revoke --lift'), ' for them.'));

/** @param {Page} page */
export function blocksView(page) {
  /**
   * @param {string} path
   * @returns {Promise<Row[]>}
   */
  const blocksAt = async path => (await get(path, page.signal)).blocks;
  return loadPart(page, {
    async load() {
      const journaled = page.status().offline.revocations > 0 ? await blocksAt('/v1/offline/revocations') : [];
      return [...journaled.map(b => ({ ...b, journaled: true })), ...await blocksAt('/v1/blocks')]
        .sort((a, b) => b.since.localeCompare(a.since));
    },
    draw,
    version: s => `${s.signed_index} ${s.offline.revocations}`,
  });
}
