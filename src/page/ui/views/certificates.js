// The certificate search: filters, results, paging and export.
import { get } from '../api.js';
import { h } from '../dom.js';
import { count, list, minute, second } from '../format.js';
import { exportButton, pager } from '../listing.js';
import { loadPart } from '../loader.js';
import { href } from '../router.js';
import { filtersOf, findBySerial, findPage, readingsOf } from '../search.js';
import { filterForm, hint, note, panel, state, table } from '../widgets.js';
import { certificateHref, certificateName, certificateState } from './certificate.js';

/** @import { Page } from '../loader.js' */
/** @import { Parameters } from '../router.js' */
/** @import { Found, Reading } from '../search.js' */
/** @import { Certificate, Configuration } from '../types.js' */
/** @import { Field } from '../widgets.js' */

/**
 * @param {string[]} names
 * @returns {[string, string][]}
 */
const choices = names => [...new Set(names)].sort().map(name => [name, name]);

/**
 * @param {Configuration} configuration
 * @returns {Field[]}
 */
const fieldsOf = ({ clusters, issuers }) => [
  ['namespace', 'Namespace', 'text'],
  ['account', 'Service account', 'text'],
  ['name', 'Name (any part)', 'text'],
  ['cluster', 'Cluster', choices(clusters.map(({ name }) => name))],
  ['issuer', 'Issuer', choices(issuers.map(({ name }) => name))],
  ['state', 'State', [['valid', 'Valid'], ['expired', 'Expired'], ['revoked', 'Revoked']]],
  ['expires', 'Expires within', [['1h', '1 hour'], ['24h', '24 hours'], ['7d', '7 days'], ['30d', '30 days'], ['90d', '90 days']]],
  ['since', 'Issued from (UTC)', 'datetime-local'],
  ['until', 'Issued until (UTC)', 'datetime-local'],
];

/** @param {Certificate} c */
function origin(c) {
  if (c.imported) return `imported from ${c.source}`;
  const detail = c.profile === 'node' ? `API of node ${c.requester}` : c.pod_name || c.profile_name;
  return [c.cluster || c.door, detail && h('small', null, detail)];
}

/**
 * @param {Certificate[]} certs
 * @param {string} trustDomain
 */
const certificateTable = (certs, trustDomain) => table(certs, [
  ['Name', c => h('a', { href: certificateHref(c) }, certificateName(c).replace(`spiffe://${trustDomain}/`, ''))],
  ['State', c => [state(certificateState(c)), !c.imported && c.index === null && h('small', null, 'not yet logged')], 'short'],
  ['Origin', origin],
  ['Issued (UTC)', c => second(c.imported ? c.not_before : c.offline ?? c.time), 'short'],
  ['Expires (UTC)', c => minute(c.not_after), 'short'],
  ['Serial', c => h('code', null, c.serial.slice(0, 8)), 'short'],
]);

/**
 * @typedef {{ bySerial: Certificate[], found: Found | null, readings: Reading[], filters: Parameters }} Results
 */

/**
 * @param {Page} page
 * @param {Configuration} configuration
 * @param {(text: string, partial?: Results) => void} progress
 * @returns {Promise<Results>}
 */
async function search({ route: { parameters: url }, signal, status }, configuration, progress) {
  const text = url.get('q')?.trim() ?? '', cursor = url.get('cursor');
  const filters = filtersOf(url, configuration);
  const readings = readingsOf(text, filters, configuration);
  const chosen = readings.filter(({ id }) => id === url.get('as'));
  const bySerial = chosen.length > 0 || cursor ? [] : await findBySerial(text, signal);
  // A short word such as "db" can be both a serial and a name.
  const found = bySerial.length > 0 && text.length >= 8 ? null : await findPage({
    readings: chosen.length > 0 ? chosen : readings, filters, cursor, signal,
    progress: (said, partial) => progress(said, partial && { bySerial, found: partial, readings, filters }),
  }, status());
  return { bySerial, found, readings, filters };
}

/**
 * @param {Page} page
 * @param {Found} found
 * @param {Reading[]} readings
 */
function otherReadings({ route }, found, readings) {
  const others = readings.filter(({ id }) => id !== found.reading.id);
  return others.length > 0 && hint('Search instead by ', others.map(({ id, label }, i) => [i > 0 && ' · ',
    h('a', { href: href(route.view, { ...Object.fromEntries(route.parameters), as: id, cursor: null }) }, label)]));
}

/**
 * @param {Page} page
 * @param {Found} found
 * @param {Results} results
 */
function nothingFound(page, found, { readings, filters }) {
  const url = page.route.parameters, text = url.get('q');
  const chosen = url.get('as') === found.reading.id;
  const tried = list((chosen ? [found.reading] : readings).map(({ label }) => label));
  return [
    note(url.has('cursor') ? 'There are no older matches.'
      : text ? `No certificate matches “${text}”. Searched by ${tried}.`
        : 'No certificate matches.', Object.values(filters).some(Boolean) && ' Try it with fewer filters.'),
    chosen && otherReadings(page, found, readings),
  ];
}

/**
 * @param {Page} page
 * @param {Found} found
 * @param {Results} results
 */
function foundPanel(page, found, results) {
  const { certs, cursor, reading, pruned } = found;
  const url = page.route.parameters;
  const how = url.has('cursor') ? count(certs.length, 'older certificate')
    : `${cursor ? 'The newest ' : ''}${count(certs.length, 'certificate')}`;
  return panel(null,
    certs.length === 0 ? nothingFound(page, found, results) : [
      h('div', { class: 'row spread' },
        h('h2', { role: 'status' }, how, reading.id && ` for ${reading.label} “${url.get('q')}”`),
        exportButton(page, '/v1/certs', { ...results.filters, ...reading.filter, origin: 'all' })),
      reading.id ? otherReadings(page, found, results.readings)
        : hint('The search box takes a namespace, a SPIFFE ID, a DNS name, a pod or a serial number.'),
      certificateTable(certs, page.status().trust_domain),
    ],
    pager(page, cursor, { as: reading.id }),
    cursor === null && pruned > 0 && hint('Records older than the retention period were pruned, and cannot be found.'));
}

/**
 * @param {Page} page
 * @param {Results} results
 */
function resultPanels(page, results) {
  const { bySerial, found } = results;
  return [
    bySerial.length > 0 && panel(`${count(bySerial.length, 'certificate')} with this serial or fingerprint`,
      certificateTable(bySerial, page.status().trust_domain)),
    found && (found.certs.length > 0 || bySerial.length === 0) && foundPanel(page, found, results),
  ];
}

/** @param {Page} page */
export async function certificatesView(page) {
  const url = page.route.parameters;
  const kept = () => ({ q: url.get('q') ?? '' });
  /** @type {Configuration | undefined} */
  let configuration;

  await loadPart(page, {
    async load(progress) {
      if (!configuration) {
        configuration = /** @type {Configuration} */ (await get('/v1/view', page.signal));
        /** @type {Field[]} */
        const linked = [['profile', 'Profile', 'text'], ['machine', 'Machine', 'text']];
        page.body.prepend(filterForm('certificates', [...fieldsOf(configuration), ...linked.filter(([name]) => url.has(name))], url, kept));
      }
      return search(page, configuration, progress);
    },
    draw: results => resultPanels(page, results),
    // Only the unfiltered list follows the log, and not while the user is choosing from it.
    version: (s, element) => String(url) !== '' || element.matches(':hover, :focus-within') ? null
      : `${s.applied} ${s.offline.journaled}`,
  });
}
