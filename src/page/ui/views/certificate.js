// One certificate, issued here or imported.
import { get, hasStatus } from '../api.js';
import { h } from '../dom.js';
import { capitalize, list, second, secondsTo } from '../format.js';
import { crlState, nodeName, nodesOf } from '../health.js';
import { loadPart } from '../loader.js';
import { href } from '../router.js';
import { code, facts, note, panel, pemButton, state } from '../widgets.js';

/** @import { Child } from '../dom.js' */
/** @import { Page } from '../loader.js' */
/** @import { Act, Certificate, Configuration, Imported, Issued, Proof, Revocation, State, Status } from '../types.js' */

/** @param {Certificate} c */
const namesOf = c => (c.imported ? c.names : [c.uri, ...c.dns, ...c.ip, ...c.emails ?? []]).filter(Boolean);

/** @param {Certificate} c */
export const certificateName = c => namesOf(c)[0] || c.subject || c.serial;

/** @param {Certificate} c */
export const certificateHref = c => href(c.imported ? `imported/${c.sha256}` : `certificates/${c.serial}`);

/**
 * @param {Certificate} c
 * @returns {State}
 */
export function certificateState(c) {
  if (!c.imported && c.outcome !== 'ok') return ['bad', 'refused'];
  if (c.state === 'revoked' || c.revoked) return ['bad', 'revoked'];
  return secondsTo(c.not_after) < 0 ? ['quiet', 'expired'] : ['good', 'valid'];
}

/** @param {string} time */
const utc = time => `${second(time)} UTC`;

/** @param {string[]} values */
const lines = values => values.map(value => h('div', null, value));

/** @param {Issued} c */
function requester(c) {
  /** @type {Record<string, Child>} */
  const ways = {
    token: `${c.requester}, with a service-account token of cluster ${c.cluster}`,
    pod: `${c.requester}, ${c.parent ? 'to renew a certificate that it holds' : `through the API server of cluster ${c.cluster}`}`,
    node: `node ${c.requester}, for its own API`,
    cert: `${c.requester}, with its previous certificate`,
    key: `${c.requester}, with its TLS client certificate`,
    secret: `${c.requester}, with its secret`,
    binding: `${c.requester}, with an ACME account`,
  };
  return ways[c.via] ?? c.requester;
}

/**
 * @param {Revocation} revoked
 * @param {Act} [act] in the audit trail, which a holder's own revocation is not
 * @returns {[string, Child][]}
 */
const revocationFacts = ({ time, reason, by, what, index, logged }, act) => [
  ['Revoked by', by?.length ? list(by) : 'not recorded'],
  ['Time', utc(time)],
  ['Reason', reason],
  ['Action', act ? `${capitalize(`${act.kind} ${act.name}`.trim())}: ${act.what}` : what],
  ['Log index', logged === false ? 'not yet logged' : index != null && [index, ' · ',
    h('a', { href: href('audit', { cursor: index + 1 }) }, 'Audit trail up to then')]],
];

/**
 * @param {Issued} c
 * @param {Status} s
 */
function enforcement(c, s) {
  const crl = s.crls.find(one => one.key_id === c.issuer);
  if (!crl) return 'Its issuer and that issuer’s CRL have expired.';
  const here = c.enforcement?.issuers.find(one => one.issuer === c.issuer);
  if (here?.statement.listing === 'unlisted') {
    const { soon, why } = here.statement;
    return [state(soon ? ['warn', 'pending'] : ['bad', 'not yet']), h('div', null, `${capitalize(why ?? '')}.`)];
  }
  // Only the log tells this node what the others publish.
  const alone = here !== undefined && !(s.quorum && here.logged);
  /** @type {State} */
  const own = c.enforcement?.not_publishing ? ['bad', 'not yet'] : c.enforcement?.busy ? ['warn', 'pending'] : ['good', 'published'];
  return nodesOf(s).map(m => h('div', null, `${nodeName(s, m)}: `,
    state(alone ? m.id === c.enforcement?.id ? own : ['quiet', 'unknown'] : crlState(s, crl, m))));
}

/** @param {Issued} c */
function denyRules(c) {
  const policies = c.enforcement?.deny_rules?.policies.filter(p => p.written !== undefined) ?? [];
  return policies.length > 0 && policies.map(p => h('div', null, `${p.cluster} (${p.name}): `,
    state(p.written ? ['good', 'written'] : ['warn', 'none']), !p.written && p.why && ` ${p.why}`));
}

/**
 * This is the node's word; the command checks it.
 * @param {Proof | null} proof
 * @param {Status} s
 */
function inclusion(proof, s) {
  if (proof === null) return 'Available with the next signed tree head, within ten minutes';
  const { signatures, tree_size: entries, root } = proof.signed;
  const by = signatures.map(({ node }) => s.members.find(m => m.id === node)?.cluster ?? `node ${node}`).sort();
  return h('details', null, h('summary', null, `Included in a log of ${entries} entries signed by ${list(by)}`),
    [...proof.path, `root ${root}`].map(hash => h('div', null, code(hash))));
}

/**
 * @param {Certificate} c
 * @param {Child} more downloads
 */
const summary = (c, more) => h('div', { class: 'row spread' }, h('strong', null, state(certificateState(c))),
  h('span', { class: 'row' }, c.pem && pemButton('Download PEM', c.serial, c.pem), more));

/**
 * @param {Certificate} c
 * @param {Child} issuer
 */
const contents = (c, issuer) => panel('Certificate', facts([
  ['Names', lines(namesOf(c))],
  ['Subject', c.subject],
  ['Issuer', issuer],
  ['Valid from', utc(c.not_before)],
  ['Valid until', utc(c.not_after)],
  ['Key', !c.imported && c.key],
  ['Serial', code(c.serial)],
  ['SHA-256', code(c.sha256)],
]));

/**
 * @param {Issued} c
 * @param {Proof | null} proof
 * @param {Status} s
 */
const origin = (c, proof, s) => panel('Request', facts([
  ['Requested by', requester(c)],
  ['Renewal of', c.parent && h('a', { href: href(`certificates/${c.parent}`) }, code(c.parent))],
  ['Protocol', c.door && `${c.door}, profile ${c.profile_name}`],
  ['Pod', c.pod_name && [h('a', { href: href('certificates', { q: c.pod_name, as: 'pod' }) }, c.pod_name), ` (${c.pod_uid})`]],
  ['Machine', c.machine && h('a', { href: href('certificates', { machine: c.machine }) }, c.machine)],
  ['Held by', c.agent_name && `${c.agent_name} (${c.agent_uid})`],
  ['Issued offline', c.offline && `${utc(c.offline)}, without a quorum`],
  ['Logged', c.index === null ? 'not yet logged' : `${utc(c.time)}, at log index ${c.index}`],
  ['Proof', c.index !== null && inclusion(proof, s)],
  ['To verify it', c.index !== null && code(`quorate log prove ${c.serial.slice(0, 12)}`)],
]));

/**
 * @param {Promise<any>} request
 * @returns {Promise<any>} null if there is no such certificate
 */
const orNull = request => request.catch(error => hasStatus(error, 400, 404) ? null : Promise.reject(error));

/** @param {Page} page */
const unknown = page => panel(null, note(`This node has no certificate “${page.route.item}”. `,
  h('a', { href: href('certificates') }, 'Search the certificates'), '.'));

/** @param {Page} page */
export async function certificateView(page) {
  const { signal, route } = page;
  /** @type {{ cert: Issued | null, proof: Proof | null, configuration?: Configuration, act?: Act }} */
  const known = { cert: null, proof: null };

  await loadPart(page, {
    async load() {
      const cert = known.cert = await orNull(get(`/v1/certs/${encodeURIComponent(route.item)}`, signal, { origin: 'issued' }));
      known.configuration ??= await get('/v1/view', signal);
      if (cert?.index != null && cert.index <= page.status().signed_index)
        known.proof ??= await get('/v1/proof', signal, { index: cert.index });
      if (cert?.revoked?.index != null) {
        const { index, what } = cert.revoked;
        known.act ??= (await get('/v1/trail', signal, { cursor: index + 1, limit: 1 })).acts
          .find((/** @type {Act} */ act) => act.index === index && act.what === what);
      }
      return known;
    },
    draw({ cert: c, proof, configuration, act }) {
      if (c === null) return unknown(page);
      const issuer = configuration?.issuers.find(is => is.key_id === c.issuer)?.name ?? c.issuer;
      page.setTitle(certificateName(c));
      return [
        summary(c, c.pem && pemButton('Download with issuer', `${c.serial}-chain`, c.pem + c.issuer_pem)),
        c.revoked && panel('Revocation', facts([...revocationFacts(c.revoked, act),
          ['CRL', enforcement(c, page.status())], ['Deny rule', denyRules(c)]])),
        c.issuer_revoked && panel('Its issuer is revoked', h('p', null, 'That invalidates all of its certificates. ',
          h('a', { href: href('audit', { q: c.issuer }) }, 'See who revoked the issuer'), '.')),
        h('div', { class: 'columns' }, contents(c, h('a', { href: href('hierarchy') }, issuer)), origin(c, proof, page.status())),
      ];
    },
    // A revocation makes a CRL due, whoever asked for it.
    version: s => String([s.signed_index, s.offline.journaled, s.offline.revocations, s.quorum,
      s.crls.map(crl => [crl.number, nodesOf(s).map(m => crlState(s, crl, m))])]),
  });
}

/** @param {Page} page */
export async function importedView(page) {
  await loadPart(page, {
    load: () => orNull(get(`/v1/imported/${encodeURIComponent(page.route.item)}`, page.signal)),
    draw(/** @type {{ certs: Imported[] } | null} */ found) {
      if (!found?.certs.length) return unknown(page);
      page.setTitle(certificateName(found.certs[0]));
      return found.certs.map(c => [
        summary(c, null),
        c.revoked && panel('Revocation', facts(revocationFacts({ ...c.revoked, by: ['its own CA'] }))),
        h('div', { class: 'columns' }, contents(c, c.issuer_name), panel('Import', facts([
          ['Imported from', c.source],
          ['Imported', utc(c.time)],
          ['Newest CRL', c.crl ? utc(c.crl) : 'None was imported, so the certificate may have been revoked.'],
        ]))),
      ]);
    },
  });
}
