// Where each private key is kept, and who says so.
import { get } from '../api.js';
import { loadPart } from '../loader.js';
import { code, hint, panel, table } from '../widgets.js';

/** @import { Page } from '../loader.js' */
/** @import { Key } from '../types.js' */
/** @import { Column } from '../widgets.js' */

const POLL_MS = 10000; // what nodes declare is in no log

/** @type {Record<string, string>} */
const PLACES = { hsm: 'HSM', kms: 'KMS', volume: 'file on the data volume', external: 'file outside the data volume' };

/** @type {Column<Key>[]} */
const COLUMNS = [
  ['Key', k => k.kind, 'short'],
  ['Name', k => k.name],
  ['Kept in', k => PLACES[k.place] ?? k.place],
  ['Evidence', k => k.evidence, 'short'],
];

/** @param {{ log: Key[], nodes: Key[] }} keys */
const draw = ({ log, nodes }) => [
  panel('Declared in the log', table(log, [...COLUMNS, ['Key ID', k => code(k.key_id ?? '')]]),
    hint('No place is attested: quorate verifies no proof from an HSM or KMS.')),
  panel('Declared by the nodes', table(nodes, COLUMNS), hint('This is what each node last said of its own configuration.')),
];

/** @param {Page} page */
export function keysView(page) {
  return loadPart(page, { load: () => get('/v1/keys', page.signal), draw, version: () => Math.floor(Date.now() / POLL_MS) });
}
