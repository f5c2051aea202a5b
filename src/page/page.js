// The page of a node, for operators.  /v1/events says how all is, whenever
// something was logged and else once a second; /v1/certs is asked for what
// somebody looks for.  Nothing else is, and nobody but this node.

const $ = id => document.getElementById(id);
const NEWEST = '18446744073709551615';
const ROWS = 15;

// ---- Elements --------------------------------------------------------------

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (typeof value === 'function') element.addEventListener(name, value);
    else if (value !== false && value != null) element.setAttribute(name, value);
  }
  element.append(...children.flat().filter(one => one != null && one !== false));
  return element;
}
const h = (name, attributes, ...children) =>
  fill(document.createElement(name), attributes, children);
const svg = (name, attributes, ...children) =>
  fill(document.createElementNS('http://www.w3.org/2000/svg', name), attributes, children);

// What has not changed stays: so it can be read out, selected and clicked.
const drawn = new Map();
function draw(id, what, make) {
  const key = JSON.stringify(what);
  if (drawn.get(id) === key) return;
  drawn.set(id, key);
  $(id).replaceChildren(...[make(what)].flat().filter(Boolean));
}

function table(heads, rows) {
  const cell = (tag, value, i) => value instanceof Element && value.tagName === 'TD' ? value
    : h(tag, { class: heads[i].startsWith('#') ? 'number' : null },
      tag === 'th' ? value.replace('#', '') : value);
  return h('table', null,
    h('thead', null, h('tr', null, heads.map((head, i) => cell('th', head, i)))),
    h('tbody', null, rows.map(row => h('tr', null, row.map((value, i) => cell('td', value, i))))));
}

// A state is a sign and a word; its colour only repeats them.
const SIGNS = { good: '✓', warn: '▲', bad: '✕', quiet: '–' };
const state = (mood, word) => h('span', { class: mood }, `${SIGNS[mood]} ${word}`);

// ---- Words -----------------------------------------------------------------

function span(seconds) {
  const s = Math.abs(seconds);
  const [n, unit] = s < 120 ? [s, 'second'] : s < 7200 ? [s / 60, 'minute']
    : s < 172800 ? [s / 3600, 'hour'] : s < 63072000 ? [s / 86400, 'day'] : [s / 31536000, 'year'];
  return `${Math.floor(n)} ${unit}${Math.floor(n) === 1 ? '' : 's'}`;
}
const when = time => time.replace('T', ' ').replace(/(\.\d+)?Z$/, '');
const minute = time => when(time).slice(0, 16);
// Without the day, where that is today.
const clock = time => when(time).replace(`${new Date().toISOString().slice(0, 10)} `, '');
const nameOfCert = c => c.uri || [...c.dns, ...c.ip, ...c.emails || []].join(', ') || c.subject || '';
const list = names => names.length < 2 ? names.join('')
  : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
const each = n => n >= 10 ? n.toFixed(0) : n.toFixed(1);

// Commands stand in parentheses or backquotes.
const withCommands = text => text.split(/(\(quorate [^)]*\)|`[^`]*`)/)
  .map((part, i) => i % 2 ? h('code', null, part.slice(1, -1)) : part);

// ---- What is wrong -----------------------------------------------------------

const nodesOf = s => s.members.filter(m => m.state !== 'removed');
function nameOf(s, m) {
  const alone = nodesOf(s).filter(other => other.cluster === m.cluster).length === 1;
  return alone ? m.cluster : `${m.cluster} (node ${m.id})`;
}

function judge(s) {
  const voters = s.members.filter(m => m.state === 'voter');
  const away = voters.filter(m => !m.reachable);
  const needed = Math.floor(voters.length / 2) + 1;
  const spare = voters.length - away.length - needed;
  const names = list(away.map(m => nameOf(s, m)));
  const silent = `${names} ${away.length === 1 ? 'is' : 'are'} unreachable`;

  if (s.split_brain) {
    return ['bad', 'Split brain: two groups of nodes keep different logs',
      'A revocation on one side does not reach the other. Choose one side and stop the other.'];
  }
  if (s.offline.since && !s.issuing_why) {
    return s.removed_by?.length > 0
      ? ['bad', `${s.cluster} was removed, but is issuing offline`, 'Those certificates never reach the log. Stop this node.']
      : ['warn', `${s.cluster} is issuing offline: no quorum`, `${away.length > 0 ? `${silent}. ` : ''}Issuance stops at ` +
        `${minute(s.offline.closes)} UTC unless the quorum is back. No CRL changes meanwhile.`];
  }
  if (s.offline.since) return ['bad', `${s.cluster} is offline and is not issuing certificates`, s.issuing_why];
  if (!s.quorum && s.removed_by?.length > 0)
    return ['bad', `${s.cluster} is not issuing certificates: it was removed`, 'The alarms say what to do.'];
  if (!s.quorum && spare >= 0)
    return ['bad', 'Not issuing certificates: there is no leader', 'An election takes a few seconds.'];
  if (!s.quorum) {
    return ['bad', `${s.cluster} is not issuing certificates: no quorum`, `${silent}; a quorum needs ${needed} of ` +
      `${voters.length} voters. Start the nodes that are down. If they are running, ${s.cluster} is cut off ` +
      'from them, and they continue if they have a quorum. Existing traffic is not affected.'];
  }
  if (!s.members.some(m => m.issuing)) return ['bad', 'No node is issuing certificates', s.issuing_why];
  if (away.length > 0) {
    const effect = s.offline.window_s > 0 ? 'would end the quorum, and nodes would issue offline' : 'would stop issuance';
    return ['warn', silent, `Certificates are still issued. ${spare > 0
      ? `${spare + 1} more voter failures` : 'One more voter failure'} ${effect}.`];
  }
  if (s.alarms.length > 0) {
    return ['warn', s.alarms.length === 1 ? '1 alarm needs attention' : `${s.alarms.length} alarms need attention`,
      'Certificates are being issued.'];
  }
  return ['good', 'All is well', voters.length === 1 ? 'The only node is issuing certificates.'
    : `${voters.length} nodes are reachable, and certificates are being issued.`];
}

const SHAPES = {
  good: [['circle', { cx: 12, cy: 12, r: 10 }], ['path', { d: 'M7 12l4 4 7-8' }]],
  warn: [['path', { d: 'M12 2 23 21H1z' }], ['path', { d: 'M12 9v5m0 3v.5' }]],
  bad: [['path', { d: 'M8 1h8l7 7v8l-7 7H8l-7-7V8z' }], ['path', { d: 'm8 8 8 8m0-8-8 8' }]],
};
function drawVerdict(s) {
  draw('verdict', judge(s), ([mood, title, text]) => {
    $('verdict').className = mood;
    document.title = `${SIGNS[mood]} ${title} – ${s.trust_domain}`;
    return [svg('svg', { viewBox: '0 0 24 24', fill: 'none', stroke: 'currentColor',
      'stroke-width': 2, 'aria-hidden': 'true' }, SHAPES[mood].map(([name, a]) => svg(name, a))),
    h('div', null, h('strong', null, title), h('span', null, text))];
  });
  draw('alarms', s.alarms, alarms => alarms.length > 0 && [h('h2', null, 'Alarms'),
    h('ul', null, alarms.map(text => h('li', null, withCommands(text))))]);
}

// ---- The map -----------------------------------------------------------------

// Round trip in milliseconds; null: neither hears the other.
function roundTrip(a, b) {
  const heard = [[a, b], [b, a]].flatMap(([from, to]) =>
    from.links.filter(l => l.node === to.id).map(l => l.rtt_ms));
  return a.reachable && b.reachable && heard.length > 0 ? Math.min(...heard) : null;
}

function drawMap(s) {
  const nodes = nodesOf(s);
  const pairs = nodes.flatMap((a, i) => nodes.slice(i + 1).map((b, k) => [i, i + 1 + k, roundTrip(a, b)]));
  const dots = nodes.map(m => [nameOf(s, m), m.reachable, m.leader && s.quorum]);

  draw('map', [dots, pairs], () => {
    const turn = i => 2 * Math.PI * i / nodes.length - Math.PI / (nodes.length === 2 ? 1 : 2);
    const at = i => nodes.length === 1 ? [200, 60]
      : [200 + 125 * Math.cos(turn(i)), 145 + 105 * Math.sin(turn(i))];
    const height = Math.max(...nodes.map((_, i) => at(i)[1])) + 62;
    const said = dots.map(([name, there, leads]) =>
      `${name} ${!there ? 'is unreachable' : leads ? 'is the leader' : 'is reachable'}`);

    return svg('svg', { viewBox: `0 0 400 ${height}`, role: 'img', 'aria-label': said.join('; ') },
      pairs.map(([i, k, ms]) => {
        const [[x1, y1], [x2, y2]] = [at(i), at(k)];
        const [x, y] = [(x1 + x2) / 2, (y1 + y2) / 2];
        return [svg('line', { x1, y1, x2, y2, class: ms === null ? 'cut' : null }),
          ms !== null && [svg('rect', { x: x - 24, y: y - 9, width: 48, height: 18 }),
            svg('text', { x, y: y + 4, class: 'note' }, ms < 1 ? '< 1 ms' : `${ms} ms`)]].flat();
      }).flat(),
      dots.map(([name, there, leads], i) => {
        const [x, y] = at(i);
        return svg('g', { class: `${there ? '' : 'away'} ${leads ? 'leads' : ''}` },
          svg('circle', { cx: x, cy: y, r: 18 }),
          leads && svg('circle', { cx: x, cy: y, r: 23, class: 'ring' }),
          svg('path', there ? { class: 'tick', d: `M${x - 8} ${y}l6 6 10-11` }
            : { class: 'cross', d: `M${x - 7} ${y - 7}l14 14m0-14-14 14` }),
          svg('text', { x, y: y + 39 }, name),
          svg('text', { x, y: y + 54, class: there ? 'note' : 'note bad' },
            !there ? 'unreachable' : leads ? 'leader' : ''));
      }));
  });
}

// ---- Rates ---------------------------------------------------------------------

const WINDOW_S = 60, MEAN_S = 10;
let past = []; // of the last minute: { at, members: { ID: { issued, refused } } }

function remember(s) {
  const at = performance.now() / 1000;
  past = past.filter(one => one.at > at - WINDOW_S - 1);
  past.push({ at, members: Object.fromEntries(s.members.map(m => [m.id, m])) });
}

// What came between two looks.  Who restarted counts from nothing.
function grown(from, to, id, field) {
  const [a, b] = [from.members[id], to.members[id]];
  return a && b ? Math.max(0, b[field] - a[field]) : 0;
}

function rate(id, field) {
  const to = past.at(-1), from = past.find(one => one.at > to.at - MEAN_S);
  return to.at - from.at < 1 ? null : grown(from, to, id, field) / (to.at - from.at);
}

function drawRates(s) {
  const bars = Array.from({ length: WINDOW_S }, () => ({ issued: 0, refused: 0 }));
  const sum = field => s.members.reduce((all, m) => all + (rate(m.id, field) ?? 0), 0);
  const now = past.at(-1).at;

  past.slice(1).forEach((one, i) => {
    const bar = bars[WINDOW_S - 1 - Math.floor(now - one.at)];
    for (const m of bar ? s.members : [])
      for (const field of ['issued', 'refused']) bar[field] += grown(past[i], one, m.id, field);
  });
  const total = field => bars.reduce((all, bar) => all + bar[field], 0);
  draw('rate', [bars, each(sum('issued')), each(sum('refused'))], ([all, issued, refused]) => {
    const most = Math.max(1, ...all.flatMap(b => [b.issued, b.refused]));
    const bar = (i, n, down) => n > 0 && svg('rect', { x: i * 10, width: 8, class: down ? 'refused' : 'issued',
      y: down ? 31 : 30 - 29 * n / most, height: 29 * n / most });
    return [h('p', null, h('strong', null, issued), ' certificates per second, ',
      h('strong', null, refused), ' refused'),
    svg('svg', { viewBox: '0 0 600 60', preserveAspectRatio: 'none', role: 'img',
      'aria-label': 'The last minute: issued above the line, refused below' },
      svg('line', { x1: 0, x2: 600, y1: 30.5, y2: 30.5 }),
      all.flatMap((b, i) => [bar(i, b.issued), bar(i, b.refused, true)])),
    h('p', { class: 'quiet' }, `In the last minute, while this page was open: ${total('issued')} issued ` +
      `(above the line), ${total('refused')} refused (below).`)];
  });
}

// ---- Tables --------------------------------------------------------------------

function nodeState(s, m) {
  if (!m.reachable)
    return ['bad', m.heard_ms_ago === null ? 'unreachable' : `no reply for ${span(m.heard_ms_ago / 1000)}`];
  if (m.shunned) return ['bad', 'isolated (shunned)'];
  if (m.state !== 'voter') return ['warn', m.state === 'learner' ? 'catching up' : m.state];
  return ['good', m.leader ? 'leader' : 'reachable'];
}

function drawNodes(s) {
  const perSecond = (m, field) => m.reachable && rate(m.id, field) !== null ? each(rate(m.id, field)) : '–';
  const issuing = m => m.id === s.id && s.offline.since ? m.issuing ? 'yes, offline' : 'no'
    : m.reachable && s.quorum ? m.issuing ? 'yes' : 'no' : '–';
  const rows = nodesOf(s).map(m => [nameOf(s, m), nodeState(s, m), issuing(m),
    perSecond(m, 'issued'), perSecond(m, 'refused'),
    m.reachable ? `${m.clock_offset_ms > 0 ? '+' : ''}${m.clock_offset_ms} ms` : '–', m.version ?? '–']);

  draw('nodes', [rows, s.issuing_why], () => [
    table(['Node', 'State', 'Issuing', '#Certificates/s', '#Refused/s', '#Clock offset', 'Version'],
      rows.map(([name, how, ...rest]) => [name, state(...how), ...rest])),
    s.issuing_why && h('p', { class: 'quiet' }, `${s.cluster} is not issuing: ${s.issuing_why}`)]);
}

// This node's journal, and what the log may lack of the absent nodes.
function drawOffline(s) {
  const { since, closes, journaled, revocations, open_intervals: absent } = s.offline;
  const own = since || journaled + revocations > 0;

  $('offline-section').hidden = !own && absent.length === 0;
  draw('offline', [since, closes, journaled, revocations, absent], () => [
    own && table(['This node', 'Window closes (UTC)', '#Journaled certificates', '#Journaled revocations'],
      [[since ? state('warn', `offline since ${minute(since)} UTC`) : state('warn', 'merging its journal'),
        closes ? minute(closes) : '–', journaled, revocations]]),
    absent.length > 0 && table(['Absent node', 'Log complete until (UTC)', 'May issue offline until (UTC)'],
      absent.map(one => [`${one.cluster} (node ${one.node})`, minute(one.from), minute(one.until)]))]);
}

// Has this node's cluster the newest list of that issuer?
function published(crl, m) {
  if (crl.number === 0) return ['quiet', 'none yet'];
  if (!m.reachable) return ['quiet', 'unknown'];
  if ((m.published ?? m.applied) < crl.signed_index) return ['warn', 'pending'];
  return ['good', m.published === null ? 'served' : 'published'];
}

function drawCrls(s) {
  const nodes = nodesOf(s);
  const rows = s.crls.map(c => [c.issuer + (c.state === 'active' ? '' : ` (${c.state})`),
    `${c.entries}${c.due ? ', more pending' : ''}`, ...nodes.map(m => published(c, m))]);

  draw('crls', [rows, nodes.map(m => nameOf(s, m))], ([all, names]) => all.length === 0 ? 'None yet.'
    : table(['Issuer', '#Revoked', ...names.map(name => `In ${name}`)],
      all.map(([issuer, revoked, ...how]) => [issuer, revoked, ...how.map(one => state(...one))])));
}

function drawEnds(s) {
  const SHOWN = 8;
  const rows = s.ends.toSorted((a, b) => a.ends_in_s - b.ends_in_s).map(e => [`${e.what} ${e.name}`.trim(),
    e.ends_in_s < 0 ? `${span(e.ends_in_s)} ago` : `in ${span(e.ends_in_s)}`, e.soon, when(e.ends).slice(0, 16)]);

  draw('ends', rows, () => [table(['Item', 'Expires', 'Time (UTC)'], rows.slice(0, SHOWN)
    .map(([what, at, soon, time]) => [what, soon ? state('warn', at) : at, time])),
  rows.length > SHOWN && h('p', { class: 'quiet' }, `${rows.length - SHOWN} more expire later. Items that renew on time raise no alarm.`)]);
}

// ---- Certificates ----------------------------------------------------------------

let now = null;    // the newest status
let open = null;   // the certificate that is shown
let search = { turn: 0, query: {}, rows: [], next: NEWEST, paged: false };
let seen = null;   // how far the log was when certificates were asked for last

// What is asked for, as parameters of GET /v1/certs; { serial }: one of them.
function question(text) {
  const unit = { s: 1, m: 60, h: 3600, d: 86400 };
  const ago = /^(\d+) *([smhd])$/.exec(text);
  const date = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d(?::\d\d)?))?Z?$/.exec(text);

  if (text === '') return {};
  if (text.startsWith('spiffe://')) return { identity: text };
  if (/^[^/\s]+\/[^/\s]+$/.test(text)) {
    const [namespace, account] = text.split('/');
    return { identity: `spiffe://${now.trust_domain}/ns/${namespace}/sa/${account}` };
  }
  if (ago) return { until_ms: Date.now() - ago[1] * unit[ago[2]] * 1000 };
  if (date) return { until_ms: Date.parse(`${date[1]}T${date[2] ?? '23:59:59'}Z`) };
  if (/^[0-9a-f:]{8,}$/i.test(text)) return { serial: text.replaceAll(':', '').toLowerCase() };
  return { pod: text };
}

const stateOf = c => c.outcome !== 'ok' ? ['bad', 'refused']
  : c.revoked ? ['bad', 'revoked']
    : Date.parse(c.not_after) < Date.now() ? ['quiet', 'expired'] : ['good', 'valid'];

function drawCerts() {
  const rows = search.rows.map(c => [c.serial, nameOfCert(c), clock(c.time), c.pod_name, c.cluster, stateOf(c)]);
  draw('certs', rows, () => rows.length > 0 && table(['Issued (UTC)', 'Identity', 'State', 'Pod', 'Cluster'],
    rows.map(([serial, who, time, pod, cluster, how]) => [time,
      h('td', { class: 'breaks' }, h('button', { class: 'as-link', type: 'button', click: () => show(serial) },
        who.replace(`spiffe://${now.trust_domain}/`, ''))),
      state(...how), pod, cluster])));
  $('more').hidden = search.next === null;
}

// Back from search.next until there are enough, or none are left.
async function older(turn, rows) {
  const wanted = rows.length + ROWS;
  let { next } = search;
  while (next !== null && rows.length < wanted) {
    const answer = await ask(`/v1/certs?${new URLSearchParams({ ...search.query, before: next,
      limit: wanted - rows.length })}`);
    const page = await answer.json();
    if (turn !== search.turn) return; // somebody has asked for something else
    rows = rows.concat(page.certs);
    next = page.next;
    if (next !== null) $('found').textContent = 'Searching older entries…';
  }
  search.rows = rows;
  search.next = next;
  $('found').textContent = rows.length > 0 || Object.keys(search.query).length === 0 ? ''
    : 'No certificate in the log matches.';
  drawCerts();
}

async function find(text) {
  const query = question(text.trim());
  const turn = ++search.turn;
  search = { ...search, query, next: NEWEST, paged: false };
  drawImported([]);
  if (query.serial) await show(query.serial);
  else await older(turn, []);
  if (text.trim() !== '' && !query.until_ms) await findImported(turn, text.trim(), query);
}

// Other CAs' certificates, by serial or fingerprint, or else by name.
async function findImported(turn, text, { identity }) {
  const get = async path => (await ask(`/v1/imported${path}`)).json();
  let rows = /^[0-9a-f][0-9a-f:]*$/i.test(text) ? (await get(`/${text.replaceAll(':', '')}`)).certs : [];

  for (let after = rows.length > 0 ? null : 0; after !== null && rows.length <= ROWS && turn === search.turn;) {
    const page = await get(`?${new URLSearchParams({ ...identity ? { identity } : { search: text }, after,
      limit: ROWS + 1, pem: 'yes' })}`);
    rows = rows.concat(page.certs);
    after = page.next;
  }
  if (turn !== search.turn || rows.length === 0) return;
  if (!open) $('found').textContent = '';
  drawImported(rows);
}

function drawImported(rows) {
  const moods = { valid: 'good', expired: 'quiet', revoked: 'bad' };
  const more = c => [['Subject', c.subject], ['Names', c.names.join(', ')], ['Issuer', c.issuer_name],
    ['Serial', c.serial], ['SHA-256', c.sha256],
    ['Revoked', c.revoked && `${when(c.revoked.time)} UTC, ${c.revoked.reason}`],
    ['Newest CRL', c.crl ? `${when(c.crl)} UTC` : 'none imported, so it may have been revoked']]
    .filter(([, value]) => value).map(([name, value]) => h('div', null, `${name}: ${value}`));

  draw('imported', rows, () => rows.length > 0 && [h('h3', null, 'Imported certificates'),
    table(['Name', 'State', 'Expires (UTC)', 'Imported from'], rows.slice(0, ROWS).map(c => [
      h('td', { class: 'breaks' }, h('details', null, h('summary', null, c.names[0] ?? c.subject), more(c),
        h('a', { href: `data:application/x-pem-file,${encodeURIComponent(c.pem)}`, download: `${c.serial}.pem` },
          'Download as PEM'))),
      state(moods[c.state], c.state), minute(c.not_after), c.source])),
    rows.length > ROWS && h('p', { class: 'quiet' }, withCommands('More match; `quorate cert list --search` lists all.'))]);
}

// The log has grown: what is shown of it is asked for again.  That is the newest,
// while nobody looks for others or is about to choose one.
let following = false;
async function follow(s) {
  const mark = `${s.head.tree_size} ${s.signed_index}`;
  if (following || mark === seen) return;
  following = true;
  seen = mark;
  try {
    if (open) await load(open.serial);
    if (Object.keys(search.query).length === 0 && !search.paged && !$('certs').matches(':hover, :focus-within'))
      await find('');
  } catch {
    seen = null; // the next event tries again
  } finally {
    following = false;
  }
}

function asked(c) {
  const by = { token: `${c.requester}, with a service-account token of cluster ${c.cluster}`,
    pod: c.parent ? `${c.requester}, to renew a certificate that it holds`
      : `${c.requester}, through the API server of cluster ${c.cluster}`,
    node: `node ${c.requester}, for its own API` };
  if (c.via !== 'cert') return by[c.via] ?? c.requester;
  return [`${c.requester}, with its previous certificate: `,
    h('button', { class: 'as-link code', type: 'button', click: () => show(c.parent) }, c.parent)];
}

// As this node says; who does not believe it takes the file.
function proved({ proof, serial }) {
  const command = h('div', { class: 'code' }, `quorate log prove ${serial.slice(0, 12)}`);
  if (proof === null) return [state('quiet', 'available with the next signed tree head, within ten minutes'), command];
  const { signatures, tree_size: entries, root } = proof.signed;
  const by = signatures.map(({ node }) => now.members.find(m => m.id === node)?.cluster ?? `node ${node}`).sort();
  return [h('details', null, h('summary', null, `included in a log of ${entries} entries signed by ${by.join(', ')}`),
    [...proof.path, `root ${root}`].map(hash => h('div', { class: 'code' }, hash))), command];
}

function drawOne() {
  const crl = open && now.crls.find(one => one.key_id === open.issuer);
  const where = open?.revoked && crl
    ? nodesOf(now).map(m => [nameOf(now, m), crl.due ? ['warn', 'pending'] : published(crl, m)]) : [];

  draw('one', [open, where, crl?.issuer], () => open && [
    h('h3', null, nameOfCert(open)),
    h('dl', null, [
      ['State', state(...stateOf(open))],
      open.revoked && ['Revoked', `${when(open.revoked.time)} UTC, ${open.revoked.reason}`],
      open.revoked && ['Enforced in', where.length > 0
        ? where.map(([name, how]) => h('div', null, `${name}: `, state(...how)))
        : 'its issuer and that issuer’s CRL have expired'],
      ['Requested by', asked(open)],
      open.pod_name && ['Pod', `${open.pod_name} (${open.pod_uid})`],
      open.machine && ['Machine', open.machine],
      open.agent_name && ['Held by', `${open.agent_name} (${open.agent_uid})`],
      ['Issued', `${when(open.time)} UTC by ${crl?.issuer ?? open.issuer}, ${open.index === null
        ? 'not yet logged' : `log index ${open.index}`}`],
      open.offline && ['Issued offline', `${when(open.offline)} UTC, without a quorum`],
      ['Valid until', `${when(open.not_after)} UTC`],
      open.index !== null && ['Proof', proved(open)],
      ['Serial', h('span', { class: 'code' }, open.serial)],
      ['SHA-256', h('span', { class: 'code' }, open.sha256)],
    ].filter(Boolean).flatMap(([name, value]) => [h('dt', null, name), h('dd', null, value)].flat())),
    h('p', null, h('button', { type: 'button', click: close }, 'Close')),
  ]);
}

// null: no signed head covers it yet.
const proofOf = async cert => cert.index === null || now.signed_index < cert.index ? null
  : (await ask(`/v1/proof?index=${cert.index}`)).json();

async function load(serial) {
  const before = open;
  const cert = await (await ask(`/v1/certs/${serial}`)).json();
  const proof = (before?.serial === cert.serial && before.proof) || await proofOf(cert);
  if (open?.serial !== before?.serial) return; // closed meanwhile, or another is shown
  open = { ...cert, proof };
  search.rows = search.rows.map(c => c.serial === open.serial ? open : c);
  drawOne();
  drawCerts();
}

async function show(serial) {
  try {
    await load(serial);
    $('found').textContent = '';
    $('one').focus();
  } catch (error) {
    close();
    $('found').textContent = error.message;
  }
}

function close() {
  open = null;
  drawOne();
  $('what').focus();
}

// ---- The node ----------------------------------------------------------------------

let heard = performance.now();

async function ask(path, options) {
  const visit = sessionStorage.getItem('visit');
  const answer = await fetch(path, { ...options, headers: visit ? { Authorization: `Bearer ${visit}` } : {} });
  if (answer.ok) return answer;
  const { why } = await answer.json();
  throw Object.assign(new Error(why), { status: answer.status });
}

// For what is begun by a click or an event: its failure is told where one looks.
const attempt = doing => doing.catch(error => { $('found').textContent = error.message; });

function take(s) {
  now = s;
  heard = performance.now();
  remember(s);
  $('domain').textContent = s.trust_domain;
  $('all').hidden = false;
  $('door').hidden = true;
  for (const part of [drawVerdict, drawOffline, drawMap, drawNodes, drawRates, drawCrls, drawEnds, drawOne, follow]) part(s);
  tellLink();
}

// A node that is gone says nothing: then what is shown is old.
function tellLink() {
  const silent = (performance.now() - heard) / 1000;
  const old = silent > 3;
  if (now === null) return;
  document.documentElement.classList.toggle('stale', old);
  const text = old ? `▲ ${now.cluster} has not responded for ${span(silent)}, so this data is stale. ` +
      'Run quorate page to connect to another node.' : `● live from ${now.cluster} · quorate ${now.version}` +
      (now.level ? ` · feature level ${now.level}` : '');
  if ($('link').textContent !== text) $('link').textContent = text;
}

async function listen() {
  const stop = new AbortController();
  const began = performance.now();
  const watch = setInterval(() => performance.now() - Math.max(heard, began) > 10000 && stop.abort(), 1000);
  try {
    const answer = await ask('/v1/events', { signal: stop.signal });
    const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let text = '', part; !(part = await reader.read()).done;) {
      const events = (text + part.value).split('\n\n');
      text = events.pop();
      for (const event of events) take(JSON.parse(event.replace(/^data: /, '')));
    }
  } finally {
    clearInterval(watch);
  }
}

function refuse(why) {
  $('why').textContent = why;
  $('door').hidden = false;
  $('all').hidden = true;
  $('link').textContent = '';
}

async function enter(code) {
  const answer = await fetch('/v1/visit', { method: 'POST', headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ code }) });
  const said = await answer.json();
  if (answer.ok) sessionStorage.setItem('visit', said.visit);
  else throw new Error(said.why);
}

async function run() {
  const code = /^#([0-9a-f]{64})$/.exec(location.hash)?.[1];
  let why = null; // a link or a visit did not hold: a certificate may
  if (code) {
    history.replaceState(null, '', '/');
    await enter(code).catch(error => { why = error.message; });
  }
  for (;;) {
    try {
      await listen();
    } catch (error) {
      if (error.status === 401 || error.status === 403) {
        why ??= error.message;
        if (sessionStorage.getItem('visit') === null) return refuse(why);
        sessionStorage.removeItem('visit');
        continue;
      }
    }
    await new Promise(done => setTimeout(done, 1000));
  }
}

addEventListener('hashchange', () => /^#[0-9a-f]{64}$/.test(location.hash) && location.reload());
addEventListener('keydown', event => {
  const typing = event.target.matches('input');
  if (event.key === '/' && !typing) {
    event.preventDefault();
    $('what').focus();
  } else if (event.key === 'Escape' && open) {
    close();
  }
});
$('search').addEventListener('submit', event => {
  event.preventDefault();
  attempt(find($('what').value));
});
$('more').addEventListener('click', () => {
  search.paged = true;
  attempt(older(search.turn, search.rows));
});
setInterval(tellLink, 1000);
run();
