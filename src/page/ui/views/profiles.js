// Who may request which certificates: the policy and the profiles.
import { get } from '../api.js';
import { h } from '../dom.js';
import { duration, number } from '../format.js';
import { afterCommands, loadPart } from '../loader.js';
import { href } from '../router.js';
import { facts, note, panel } from '../widgets.js';

/** @import { Page } from '../loader.js' */
/** @import { Configuration, Policy, Profile } from '../types.js' */

/** @param {number} perHour */
const quota = perHour => perHour > 0 ? `${number(perHour)} per hour` : 'none';

/** @param {Policy} p */
const policyPanel = p => panel('Policy', facts([
  ['Lifetime', `${duration(p.ttl_default_s)} by default, at most ${duration(p.ttl_max_s)}`],
  ['Quota per identity', quota(p.quota_identity_per_h)],
  ['Quota per cluster', quota(p.quota_cluster_per_h)],
  ['Offline window', p.offline_window_s > 0 ? duration(p.offline_window_s) : 'none'],
  ['Records are kept', p.retention_s > 0 ? duration(p.retention_s) : 'forever'],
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
    draw: (/** @type {Configuration} */ { policy, profiles }) => [
      profiles.length > 0 ? h('div', { class: 'columns' }, profiles.map(profilePanel))
        : panel(null, note('There are no profiles. Workloads get their SPIFFE ID and no other name.')),
      policyPanel(policy),
    ],
    version: afterCommands,
  });
}
