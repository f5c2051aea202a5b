// The CA hierarchy: corporate CAs, roots and issuers, and other trusted roots.
import { get } from '../api.js';
import { h } from '../dom.js';
import { count, day, list, second, secondsTo } from '../format.js';
import { afterCommands, loadPart } from '../loader.js';
import { href } from '../router.js';
import { code, facts, hint, panel, pemButton, state } from '../widgets.js';

/** @import { Child } from '../dom.js' */
/** @import { Page } from '../loader.js' */
/** @import { Ca, Configuration, Federated, Hierarchy, Issuer, State } from '../types.js' */
/** @typedef {Ca & Issuer} IssuingCa */

/** @type {Record<string, string>} */
const ROOT_TITLES = {
  current: 'Current root', next: 'Next root (signs nothing yet)', previous: 'Previous root', earlier: 'Issuers of earlier roots',
};
/** @type {Record<string, string>} */
const ROLES = { 'self-signed': 'quorate root, self-signed', subordinate: 'quorate root, certified by the corporate CA' };

/**
 * @param {Ca & { state?: string, suspended?: boolean }} ca
 * @returns {State}
 */
function caState(ca) {
  if (ca.revoked || ca.state === 'revoked') return ['bad', 'revoked'];
  if (secondsTo(ca.not_after) < 0) return ['quiet', `expired ${day(ca.not_after)}`];
  if (ca.suspended) return ['bad', 'suspended'];
  if (ca.state === 'retired') return ['quiet', 'retired'];
  if (secondsTo(ca.not_before) > 0) return ['quiet', `starts ${day(ca.not_before)}`];
  return ['good', `valid until ${day(ca.not_after)}`];
}

/**
 * @param {Ca} ca
 * @param {string} role
 * @param {[string, Child][]} [more]
 */
const caItem = (ca, role, more = []) => h('details', null,
  h('summary', null, h('span', { class: 'row' }, h('strong', null, ca.name),
    h('span', { class: 'quiet' }, [role, ca.anchor && 'trust anchor', ca.key].filter(Boolean).join(' · ')), state(caState(ca)))),
  facts([
    ['Subject', ca.subject],
    ['Valid', `${second(ca.not_before)} to ${second(ca.not_after)} UTC`],
    ['SHA-256', code(ca.sha256)],
    ...more,
  ]),
  pemButton('Download PEM', `ca-${ca.sha256.slice(0, 12)}`, ca.pem));

/**
 * @param {IssuingCa} is
 * @param {Configuration} configuration
 */
function issuerItem(is, { nodes }) {
  /** @param {number | null} id */
  const node = id => `node ${id} (${nodes.find(one => one.id === id)?.cluster})`;
  /** @type {Record<string, string>} */
  const keepers = {
    node: `key on ${node(is.node)}`,
    shared: is.holders?.length ? `key on ${list(is.holders.map(node))}` : 'key on no node',
    delegated: 'key in istiod, which logs nothing',
    former: 'of an earlier log',
  };
  return h('li', null, caItem(is, `issuer · ${keepers[is.class]}`, [
    ['Key ID', code(is.key_id)],
    ['Certificates', h('a', { href: href('certificates', { issuer: is.key_id }) }, 'List what it issued')],
  ]));
}

/**
 * Issuers are signed years ahead; those that are not in use are folded away.
 * @param {IssuingCa[]} issuers
 * @param {Configuration} configuration
 */
function issuerItems(issuers, configuration) {
  const future = issuers.filter(is => secondsTo(is.not_before) > 0);
  const expired = issuers.filter(is => secondsTo(is.not_after) < 0);
  /** @type {[IssuingCa[], string][]} */
  const folded = [[future, 'future issuer'], [expired, 'expired issuer']];
  return [
    issuers.filter(is => !future.includes(is) && !expired.includes(is)).map(is => issuerItem(is, configuration)),
    folded.map(([some, noun]) => some.length > 0 && h('li', null, h('details', null,
      h('summary', { class: 'quiet' }, count(some.length, noun)), h('ul', null, some.map(is => issuerItem(is, configuration)))))),
  ];
}

/**
 * The subordinate and the self-signed certificate have one key, so they share a level.
 * @param {Ca[]} chain from the top down
 * @param {Child} below
 * @returns {Child}
 */
function tree([ca, ...rest], below) {
  if (ca === undefined) return below;
  const item = caItem(ca, ROLES[ca.role] ?? ca.role);
  return ca.role === 'subordinate' ? [h('li', null, item), tree(rest, below)]
    : h('li', null, item, h('ul', null, tree(rest, below)));
}

/** @param {[Hierarchy, Configuration, string[]]} parts the last has the key IDs of the suspended issuers */
function draw([{ roots, issuers, others }, configuration, suspended]) {
  const all = issuers.flatMap(ca => configuration.issuers.filter(is => is.key_id === ca.key_id).map(is => ({ ...ca, ...is })))
    .map(is => ({ ...is, suspended: suspended.includes(is.key_id) }))
    .sort((a, b) => a.name.localeCompare(b.name) || a.not_before.localeCompare(b.not_before));
  return [
    Object.entries(ROOT_TITLES).map(([of, title]) => {
      const chain = roots.filter(ca => ca.of === of), below = all.filter(is => is.of === of);
      return chain.length + below.length > 0 && panel(title, h('ul', { class: 'tree' }, tree(chain, issuerItems(below, configuration))));
    }),
    panel('Other trusted CAs', others.length === 0 ? hint('No CA is imported, and no trust domain is federated.')
      : h('ul', { class: 'tree' }, others.map(ca => h('li', null, caItem(ca, `${ca.role}, for ${ca.of}`))))),
  ];
}

/** @param {Federated} domain */
function fetchState({ endpoint, error, stale, last_fetch: last }) {
  if (error !== '') return state(stale ? ['bad', `stale: ${error}`] : ['warn', error]);
  if (endpoint === null) return state(['quiet', 'not polled']);
  return state(last === null ? ['quiet', 'not fetched by this node'] : ['good', 'current']);
}

/** @param {Federated[]} domains */
function federation(domains) {
  return domains.map(one => panel(`Federation with ${one.trust_domain}`, facts([
    ['Endpoint', one.endpoint && `${one.endpoint.url} (${one.endpoint.profile})`],
    ['State', fetchState(one)],
    ['Last fetch (UTC)', one.last_fetch && second(one.last_fetch)],
    ['Last root expires (UTC)', one.not_after && second(one.not_after)],
    ['Trusted in', list(one.trusted_in)],
  ])));
}

/** @param {Page} page */
export async function hierarchyView(page) {
  await loadPart(page, {
    load: () => Promise.all([get('/v1/hierarchy', page.signal), get('/v1/view', page.signal),
      page.status().suspended.flatMap(one => one.issuers)]),
    draw,
    version: status => [afterCommands(status), ...status.suspended.map(one => one.node), ...status.federation.map(one => one.changed)].join(),
  });
  await loadPart(page, {
    load: () => Promise.resolve(page.status().federation),
    draw: federation,
    version: status => JSON.stringify(status.federation),
  });
}
