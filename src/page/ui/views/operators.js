// The operators, their roles, and how many must sign a command.
import { get } from '../api.js';
import { h } from '../dom.js';
import { afterCommands, loadPart } from '../loader.js';
import { href } from '../router.js';
import { code, facts, panel, state, table } from '../widgets.js';

/** @import { Page } from '../loader.js' */
/** @import { Configuration, Operator, Policy } from '../types.js' */

/** @param {Operator} operator */
async function withFingerprint(operator) {
  const hash = await crypto.subtle.digest('SHA-256', Uint8Array.from(atob(operator.spki), c => c.charCodeAt(0)));
  return { ...operator, sha256: [...new Uint8Array(hash)].map(byte => byte.toString(16).padStart(2, '0')).join('') };
}

/** @param {Policy} p */
const signaturesPanel = p => panel('Signatures per command', facts([
  ['Revocations', p.revoke_signatures || p.admin_signatures],
  ['Nodes', p.node_signatures || p.admin_signatures],
  ['Clusters', p.cluster_signatures || p.admin_signatures],
  ['Everything else', p.admin_signatures],
]));

/** @param {Page} page */
export function operatorsView(page) {
  return loadPart(page, {
    async load() {
      /** @type {Configuration} */
      const { operators, policy } = await get('/v1/view', page.signal);
      operators.sort((a, b) => Number(a.removed) - Number(b.removed) || a.name.localeCompare(b.name));
      return { policy, operators: await Promise.all(operators.map(withFingerprint)) };
    },
    draw: ({ operators, policy }) => [
      panel(null, table(operators, [
        ['Operator', o => h('a', { href: href('audit', { by: o.name }) }, o.name)],
        ['Roles', o => !o.removed && o.roles.join(', '), 'short'],
        ['State', o => state(o.removed ? ['quiet', 'removed'] : ['good', 'active']), 'short'],
        ['Key SHA-256', o => code(o.sha256)],
      ])),
      signaturesPanel(policy),
    ],
    version: afterCommands,
  });
}
