// The frame around the views: sign-in, header, navigation and keyboard.
//
// session.js, api.js and live.js talk to the node; router.js reads and writes
// URLs; each file of views/ is one view or one figure; the others are their tools.
import { messageOf } from './api.js';
import { byId, h, show } from './dom.js';
import { capitalize, shellWord, span } from './format.js';
import { followStatus, silence } from './live.js';
import { currentRoute, go, href } from './router.js';
import { linkCode, signIn } from './session.js';
import { auditView } from './views/audit.js';
import { blocksView } from './views/blocks.js';
import { certificateView, importedView } from './views/certificate.js';
import { certificatesView } from './views/certificates.js';
import { hierarchyView } from './views/hierarchy.js';
import { keysView } from './views/keys.js';
import { nodesView } from './views/nodes.js';
import { operatorsView } from './views/operators.js';
import { overviewView } from './views/overview.js';
import { profilesView } from './views/profiles.js';
import { runbookView } from './views/runbook.js';
import { SIGNS, code, note, panel, withCommands } from './widgets.js';

/** @import { Page } from './loader.js' */
/** @import { Status } from './types.js' */
/** @typedef {(page: Page) => Promise<void>} View resolves when its content is shown */

/** @type {[path: string, title: string, view: View][]} */
const TABS = [
  ['', 'Overview', overviewView],
  ['certificates', 'Certificates', certificatesView],
  ['hierarchy', 'CA hierarchy', hierarchyView],
  ['keys', 'Keys', keysView],
  ['blocks', 'Blocks', blocksView],
  ['profiles', 'Profiles', profilesView],
  ['operators', 'Operators', operatorsView],
  ['nodes', 'Nodes', nodesView],
  ['audit', 'Audit trail', auditView],
];
/** @type {[path: string, title: string, view: View][]} the views of one item */
const ITEMS = [
  ['certificates', 'Certificate', certificateView],
  ['imported', 'Imported certificate', importedView],
  ['runbooks', 'Runbook', runbookView],
];

const searchBox = /** @type {HTMLInputElement} */ (byId('what'));
/** @type {Status | null} null: not signed in yet, or no longer */
let status = null;
/** The view that is shown. */
let shown = { title: '', leave: new AbortController(), followers: /** @type {((status: Status) => void)[]} */ ([]) };

/** @type {View} */
async function notFoundView({ body }) {
  body.append(panel(null, note('There is no such view. ', h('a', { href: href('') }, 'Go to the overview'), '.')));
}

function drawFrame() {
  for (const id of ['skip', 'health', 'search', 'views', 'source', 'stale']) byId(id).hidden = status === null;
  const silent = status === null ? 0 : silence();
  document.body.classList.toggle('stale', silent > 0);
  if (status === null) return;
  const { mood, label } = silent > 0 ? { mood: /** @type {const} */ ('bad'), label: 'Not responding' } : status.health;
  byId('health').className = mood;
  show(byId('health'), `${SIGNS[mood]} ${label}`);
  show(byId('domain'), status.trust_domain);
  show(byId('stale'), silent > 0 && [h('strong', null, `${status.cluster} is not responding, so this data is stale.`),
    ' Start the node, or run ', code('quorate page'), ' to connect to another.']);
  show(byId('source'), `${silent > 0 ? `Last heard ${span(silent)} ago` : 'Live'} from ${status.cluster} ` +
    `(node ${status.id}) · quorate ${status.version} · feature level ${status.level ?? 'unknown'} · read-only`);
  document.title = `${SIGNS[mood]} ${label} · ${shown.title} · ${status.trust_domain}`;
}

/**
 * Keyboard users go on where they were if the new view has the same control, and else at its top.
 * @param {string | null | undefined} control the name of the one that had the focus
 */
function placeFocus(control) {
  if (document.activeElement !== document.body && !byId('views').contains(document.activeElement)) return;
  const same = [...byId('main').querySelectorAll('[name]')].find(one => one.getAttribute('name') === control);
  (same instanceof HTMLElement ? same : byId('main')).focus({ preventScroll: true });
}

/** @param {boolean} navigated by the user, who is already on the page */
async function openView(navigated) {
  if (status === null) return;
  const route = currentRoute();
  const [, title, view] = (route.item ? ITEMS : TABS).find(([path]) => path === route.view) ?? ['', 'Not found', notFoundView];
  const heading = h('h1', { class: view === overviewView && 'unseen' }, title);
  const body = h('div', { class: 'stack' });
  const control = document.activeElement?.getAttribute('name');
  const scrolled = history.state?.scrolled;
  let newest = status;

  shown.leave.abort();
  const mine = shown = { title, leave: new AbortController(), followers: [(/** @type {Status} */ s) => { newest = s; }] };
  show(byId('views'), TABS.map(([path, name]) =>
    h('a', { href: href(path), 'aria-current': path === route.view && 'page' }, name)));
  searchBox.value = view === certificatesView ? route.parameters.get('q') ?? '' : '';
  byId('main').replaceChildren(heading, body);
  scrollTo(0, 0);
  drawFrame();
  await view({
    route, body, signal: mine.leave.signal, status: () => newest,
    onStatus: take => { mine.followers.push(take); take(newest); },
    setTitle: text => { heading.textContent = mine.title = text; drawFrame(); },
  });
  if (mine !== shown) return;
  if (navigated) placeFocus(control);
  if (scrolled) scrollTo(0, scrolled);
}

/** @param {Status} next */
function takeStatus(next) {
  const first = status === null;
  status = next;
  if (first) openView(false);
  else for (const follower of shown.followers) follower(next);
  drawFrame();
}

/** @param {string | null} why */
function showSignIn(why) {
  status = null;
  shown.leave.abort();
  drawFrame();
  document.title = 'Sign in · quorate';
  byId('main').replaceChildren(h('section', { class: 'panel gate' }, h('h1', null, 'Operator sign-in required'),
    why !== null && h('p', { class: 'bad', role: 'alert' }, withCommands(capitalize(why)), '.'),
    h('p', null, 'Run ', code(`quorate page --server ${shellWord(location.host)}`), ' where you use ', code('quorate'),
      ', and open the single-use link that it prints in this browser. This tab then continues by itself.')));
}

function listenToUser() {
  // Back returns to where the user was, once the view has loaded again.
  history.scrollRestoration = 'manual';
  for (const name of ['click', 'submit'])
    addEventListener(name, () => history.replaceState({ scrolled: scrollY }, ''), { capture: true });
  addEventListener('hashchange', () => linkCode() ? location.reload() : openView(true));
  addEventListener('keydown', event => {
    const typing = event.target instanceof Element && event.target.matches('input, select');
    if (event.key !== '/' || typing || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    searchBox.focus();
    searchBox.select();
  });
  byId('skip').addEventListener('click', () => byId('main').focus());
  byId('search').addEventListener('submit', event => {
    const { view, item, parameters } = currentRoute();
    const filters = view === 'certificates' && !item ? Object.fromEntries(parameters) : {};
    event.preventDefault();
    go('certificates', { ...filters, q: searchBox.value.trim(), as: null, cursor: null });
  });
}

export async function start() {
  const linked = linkCode();
  // A link that fails is no obstacle to a browser with a session or a certificate.
  let linkFailure = linked ? await signIn(linked).then(() => null, messageOf) : null;

  listenToUser();
  setInterval(drawFrame, 1000);
  await followStatus(next => { linkFailure = null; takeStatus(next); }, why => showSignIn(linkFailure ?? why));
}
