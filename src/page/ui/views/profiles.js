// Who may request which certificates: the policy and the profiles.
import { get } from '../api.js';
import { h } from '../dom.js';
import { duration } from '../format.js';
import { afterCommands, loadPart } from '../loader.js';
import { href } from '../router.js';
import { facts, note, panel, table } from '../widgets.js';

/** @import { Page } from '../loader.js' */
/** @import { Configuration, Profile, Setting } from '../types.js' */

/** @param {Setting[]} settings in the node's words, which the compliance report has too */
const policyPanel = settings => panel('Policy', table(settings, [
  ['Setting', s => s.name],
  ['Value', s => s.value],
]));

/** @param {Profile} p */
function profilePanel(p) {
  const enrolls = p.doors.length > 0;
  return panel(p.name, facts([
    ['Protocols', enrolls ? p.doors.join(', ') : 'Istio'],
    ['Service accounts', p.accounts.join(', ')],
    ['In clusters', p.accounts.length > 0 && (p.clusters.join(', ') || 'any')],
    ['Clients', p.clients.map(({ name, via }) => `${name} (by ${via})`).join(', ')],
    ['DNS names', [p.dns.join(', '), p.wildcards && '; wildcard certificates are allowed']],
    ['IP addresses', p.ip.join(', ')],
    ['Workloads', p.workloads.join(', ')],
    ['Email addresses', p.emails.join(', ')],
    ['Subject', p.subject.join(', ')],
    ['Subject on request', p.allow_subject.join(', ')],
    ['Key types', p.keys.join(', ')],
    ['Usages', enrolls && [...p.usages, ...p.key_usages].join(', ')],
    ['Strict', p.strict && 'yes'],
    ['Default lifetime', p.ttl_default_s > 0 && duration(p.ttl_default_s)],
    ['Maximum lifetime', p.ttl_max_s > 0 && duration(p.ttl_max_s)],
    ['OCSP', p.ocsp],
    ['CRLs', p.crl],
    ['Certificates', enrolls && h('a', { href: href('certificates', { profile: p.name }) }, 'List what it allowed')],
  ]));
}

/** @param {Page} page */
export function profilesView(page) {
  return loadPart(page, {
    load: () => get('/v1/view', page.signal),
    draw: (/** @type {Configuration} */ { policy_text, profiles }) => [
      profiles.length > 0 ? h('div', { class: 'columns' }, profiles.map(profilePanel))
        : panel(null, note('There are no profiles. Workloads get their SPIFFE ID and no other name.')),
      policyPanel(policy_text),
    ],
    version: afterCommands,
  });
}
