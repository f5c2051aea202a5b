// The members, and the nodes that are waiting for approval.
import { get } from '../api.js';
import { h, show } from '../dom.js';
import { minute, number, shellWord } from '../format.js';
import { nodeName, nodeState, nodesOf, silentFor } from '../health.js';
import { loadPart } from '../loader.js';
import { code, facts, hint, note, panel, state, table } from '../widgets.js';

/** @import { Page } from '../loader.js' */
/** @import { Member, Pending, Status } from '../types.js' */
/** @import { Column } from '../widgets.js' */

const PENDING_POLL_MS = 2000; // join requests are in no log, so no status announces them

/**
 * @param {Status} s
 * @param {boolean} detailed
 */
export function memberTable(s, detailed) {
  /** @type {(Column<Member> | false)[]} */
  const columns = [
    ['Node', m => [nodeName(s, m), m.self && h('span', { class: 'quiet' }, ' (this node)')]],
    detailed && ['ID', m => m.id, 'short'],
    ['State', m => [state(nodeState(s, m)), silentFor(m) && h('small', null, silentFor(m))], 'short'],
    ['Role', m => m.leader && s.quorum ? 'leader' : m.state, 'short'],
    detailed && ['Peer address', m => m.mesh_address],
    ['Version', m => m.version],
    ['Clock offset', m => m.reachable && `${m.clock_offset_ms > 0 ? '+' : ''}${number(m.clock_offset_ms)} ms`, 'number'],
    detailed && ['Issued', m => m.reachable && number(m.issued), 'number'],
    detailed && ['Refused', m => m.reachable && number(m.refused), 'number'],
  ];
  return table(nodesOf(s), columns.filter(column => column !== false));
}

/** @param {Pending} pending */
function pendingNode({ cluster, mesh_key: key, body, heard }) {
  /** @type {{ mesh_address: string, api_addresses: string[], issuers?: unknown[] }} */
  const request = JSON.parse(atob(body));
  return panel(`${cluster} is waiting for approval`, facts([
    ['Joins as', request.issuers?.length ? 'an issuing node' : 'a witness node'],
    ['Peer address', request.mesh_address],
    ['API addresses', request.api_addresses.join(', ')],
    ['Peer key', code(key)],
    ['Last request', `${minute(heard)} UTC`],
    ['To approve it', code(`quorate issuer approve ${shellWord(cluster)} --peer-key ${key.slice(0, 16)}`)],
  ]), hint('The command checks the request against its join token. For a node of the Helm chart, add ', code('--kube-context'), '.'));
}

/** @param {Page} page */
export async function nodesView(page) {
  const members = h('div', null);
  const pending = loadPart(page, {
    load: () => get('/v1/join', page.signal),
    draw: (/** @type {{ pending: Pending[] }} */ { pending }) => pending.length > 0 ? pending.map(pendingNode)
      : panel('Pending nodes', note('No join request is waiting at this node.')),
    version: () => Math.floor(Date.now() / PENDING_POLL_MS),
  });
  page.body.append(members);
  page.onStatus(s => show(members, panel('Members', memberTable(s, true), hint('Each node counts from its own start.'))));
  await pending;
}
