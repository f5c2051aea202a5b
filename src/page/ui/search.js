// Turns the search box and the filters into requests, and collects a page of results.
import { get, hasStatus } from './api.js';
import { minute } from './format.js';
import { periodOf } from './router.js';

/** @import { Parameters } from './router.js' */
/** @import { Certificate, CertificatePage, Configuration, Status } from './types.js' */

/**
 * One meaning of the text in the search box.  `id` stands for it in URLs.
 * @typedef {{ id: string, label: string, filter: Parameters }} Reading
 * @typedef {CertificatePage & { reading: Reading }} Found
 */

const PAGE_SIZE = 25;
const ISSUERS_MAX = 16; // in one request

/**
 * What the text can mean, the most likely first.  A filter that is set rules out
 * a reading that needs the same one.
 * @param {string} text
 * @param {Parameters} filters
 * @param {Configuration} configuration
 * @returns {Reading[]}
 */
export function readingsOf(text, filters, configuration) {
  if (text === '') return [{ id: '', label: '', filter: {} }];
  const [, namespace, account] = /^(?:ns\/)?([a-z0-9-]+)\/(?:sa\/)?([a-z0-9.-]+)$/.exec(text) ?? [];
  /** @type {[applies: boolean, id: string, label: string, filter: Parameters][]} */
  const all = [
    [/^spiffe:\/\/[^/]+\/ns\/[^/]+\/sa\/[^/]+$/.test(text), 'identity', 'SPIFFE ID', { identity: text }],
    [namespace !== undefined, 'account', 'namespace and account', { namespace, account }],
    [/^[a-z0-9-]{1,63}$/i.test(text), 'namespace', 'namespace', { namespace: text.toLowerCase() }],
    [true, 'name', 'part of a name', { name: text }],
    [/^[a-z0-9.-]+$/i.test(text), 'pod', 'pod', { pod: text }],
    [configuration.clusters.some(({ name }) => name === text), 'cluster', 'cluster', { cluster: text }],
  ];
  const readings = all.filter(([applies, , , filter]) => applies && Object.keys(filter).every(key => !filters[key]));
  if (readings.length === 0) throw new Error('The search box and the filter Name both ask for a name. Clear one of them.');
  return readings.map(([, id, label, filter]) => ({ id, label, filter }));
}

/**
 * An issuer keeps its name when it is rotated, so a name has several key IDs.
 * @param {string} name
 * @param {Configuration} configuration
 */
function keyIds(name, configuration) {
  const named = configuration.issuers.filter(is => is.name === name || is.key_id === name);
  if (named.length === 0) throw new Error(`There is no issuer "${name}". Choose one under Filters.`);
  const begun = named.filter(is => Date.parse(is.not_before) <= Date.now());
  const ids = (begun.length > 0 ? begun : named).map(is => is.key_id);
  if (ids.length > ISSUERS_MAX)
    throw new Error(`More than ${ISSUERS_MAX} issuers are named "${name}". Choose one in the CA hierarchy.`);
  return ids.join(',');
}

/**
 * The filters of a URL, as GET /v1/certs takes them.
 * @param {URLSearchParams} url
 * @param {Configuration} configuration
 * @returns {Parameters}
 */
export function filtersOf(url, configuration) {
  const issuer = url.get('issuer');
  return {
    ...Object.fromEntries(['namespace', 'account', 'name', 'cluster', 'state', 'profile', 'machine']
      .map(name => [name, url.get(name)])),
    issuer: issuer && keyIds(issuer, configuration),
    expiring: url.get('expires'),
    ...periodOf(url),
  };
}

/**
 * The digits of a pasted serial or fingerprint; of a negative serial, as DER has them.
 * @param {string} text
 */
function digitsOf(text) {
  const plain = text.toLowerCase().replace(/^\u200e?(sha256 fingerprint=|sha256:|serial=|serial number:)?\s*/, '')
    .replace(/^-?\d*\s*\((-?0x\w+)\)$/, '$1').replace(/:|(?<=\b(?:0x)?\w\w)[\s-]+(?=\w\w\b)/g, '');
  const [, minus, hex = '', marked] = /^(-|\(negative\)\s*)?(?:0x)?([0-9a-f]{1,64})(\(negative\))?$/.exec(plain) ?? [];
  if (!minus) return { hex, negative: Boolean(marked) };
  const value = -BigInt(`0x${hex}`);
  let bits = 8;
  while (BigInt.asIntN(bits, value) !== value) bits += 8;
  return { hex: BigInt.asUintN(bits, value).toString(16), negative: true };
}

/**
 * The certificates with that serial or a prefix of it, or imported ones with that fingerprint.
 * @param {string} text
 * @param {AbortSignal} signal
 * @returns {Promise<Certificate[]>}
 */
export async function findBySerial(text, signal) {
  const { hex, negative } = digitsOf(text);
  if (hex === '') return [];
  /** @param {unknown} error */
  const none = error => {
    if (hasStatus(error, 400, 404)) return [];
    throw error;
  };
  const [issued, imported] = await Promise.all([
    hex.length >= 8 && hex.length <= 32 ? get(`/v1/certs/${hex}`, signal, { origin: 'issued' }).then(cert => [cert], none) : [],
    get(`/v1/imported/${hex}`, signal).then(({ certs }) => certs, none),
  ]);
  return [...issued, ...imported].filter(cert => !negative || cert.serial_negative);
}

/**
 * @typedef {object} Search
 * @property {Reading[]} readings
 * @property {Parameters} filters
 * @property {string | null} cursor null: from the newest
 * @property {AbortSignal} signal
 * @property {(text: string, partial?: Found) => void} progress
 */

/**
 * The node searches for a limited time per request, so an empty response is not the end.
 * @param {Found} found
 * @param {Search} search
 */
async function advance(found, { filters, signal, progress }) {
  /** @type {CertificatePage} */
  const page = await get('/v1/certs', signal, {
    ...filters, ...found.reading.filter, origin: 'all', cursor: found.cursor, limit: PAGE_SIZE - found.certs.length,
  });
  Object.assign(found, page, { certs: [...found.certs, ...page.certs] });
  if (page.cursor === null || found.certs.length === PAGE_SIZE) return;
  progress(page.searched_to ? `Searching before ${minute(page.searched_to)} UTC…` : 'Searching…',
    found.certs.length > 0 ? found : undefined);
}

/**
 * Those that this node issued offline and has not logged yet, newest first.
 * @param {Reading} reading
 * @param {Search} search
 * @returns {Promise<Certificate[]>}
 */
async function journaled(reading, { filters, signal }) {
  const { certs } = await get('/v1/offline/certs', signal, { ...filters, ...reading.filter, newest: 'yes', limit: PAGE_SIZE });
  return certs.reverse();
}

/**
 * The readings take turns until one has a match, and that one fills the page.
 * @param {Search} search
 * @param {Status} status
 * @returns {Promise<Found>}
 */
export async function findPage(search, status) {
  /** @type {Found[]} */
  const all = search.readings.map(reading =>
    ({ reading, certs: [], cursor: search.cursor ?? 'start', searched_to: null, pruned: 0 }));
  while (all.some(found => found.cursor !== null)) {
    for (const found of all.filter(one => one.cursor !== null)) {
      const unlogged = found.cursor === 'start' && status.offline.journaled > 0 ? await journaled(found.reading, search) : [];
      await advance(found, search);
      if (found.certs.length + unlogged.length === 0) continue;
      while (found.cursor !== null && found.certs.length < PAGE_SIZE) await advance(found, search);
      return { ...found, certs: [...unlogged, ...found.certs] };
    }
  }
  return all[0];
}
