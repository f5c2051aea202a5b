// Follows the node's status through /v1/events, and reconnects.
import { access, hasStatus, messageOf, request } from './api.js';
import { askOtherTabs, forgetSecret, secret, sessions } from './session.js';

/** @import { Status } from './types.js' */

const STALE_MS = 3000;
const HUNG_MS = 10000;
const RETRY_MS = 1000;
// A browser opens six connections to a node, so hidden tabs must not hold one each.
const HIDDEN_POLL_MS = 10000;
const OTHER_TABS_MS = 150;
const SESSION_ENDED = 'The session has ended: it expired, the node restarted, or its operator was removed';

let heardMs = performance.now();
let expectedMs = heardMs; // no status was due before then

/** For how many seconds the node has been silent; 0 while it is not overdue. */
export function silence() {
  const now = performance.now();
  return now - Math.max(heardMs, expectedMs) > STALE_MS ? (now - heardMs) / 1000 : 0;
}

/**
 * Resolves at that event, or after that time.
 * @param {EventTarget} target
 * @param {string} name
 * @param {number} [ms]
 */
function event(target, name, ms) {
  const done = new AbortController();
  return new Promise(resolve => {
    target.addEventListener(name, resolve, { signal: done.signal });
    if (ms !== undefined) setTimeout(resolve, ms);
  }).finally(() => done.abort());
}

/**
 * Returns when the stream ends or the tab is hidden.
 * @param {(status: Status) => void} take
 */
async function listen(take) {
  const stop = new AbortController();
  const began = performance.now();
  const watch = setInterval(() => performance.now() - Math.max(heardMs, began) > HUNG_MS && stop.abort(), 1000);
  try {
    const { body } = await request('/v1/events', stop.signal);
    access.addEventListener('refused', () => stop.abort(), { signal: stop.signal });
    const reader = /** @type {ReadableStream} */ (body).pipeThrough(new TextDecoderStream()).getReader();
    for (let text = '', part; !(part = await reader.read()).done;) {
      const events = (text + part.value).split('\n\n');
      text = events.pop() ?? '';
      const newest = events.at(-1);
      if (newest === undefined) continue;
      heardMs = performance.now();
      take(JSON.parse(newest.replace(/^data: /, '')));
      if (document.hidden) return;
    }
  } finally {
    clearInterval(watch);
    stop.abort();
  }
}

/** Between the polls of a hidden tab, silence is not the node's fault. */
async function rest() {
  expectedMs = Infinity;
  await event(document, 'visibilitychange', HIDDEN_POLL_MS);
  expectedMs = performance.now();
}

/**
 * Waits for other credentials after a refusal.  Without a session, the
 * browser's certificate gets a turn.
 * @param {() => void} signedOut
 */
async function awaitCredentials(signedOut) {
  if (secret() !== null) return forgetSecret();
  askOtherTabs();
  await event(sessions, 'arrived', OTHER_TABS_MS);
  if (secret() !== null) return;
  signedOut();
  await event(sessions, 'arrived');
}

/**
 * Never returns.
 * @param {(status: Status) => void} take
 * @param {(why: string | null) => void} signedOut why is null if there was no session
 */
export async function followStatus(take, signedOut) {
  /** @type {string | null} */
  let why = null;
  /** @type {string | null} the last secret that the node accepted */
  let accepted = null;
  for (;;) {
    const used = secret();
    try {
      await listen(status => { accepted = used; take(status); });
      await (document.hidden ? rest() : event(document, 'visibilitychange', RETRY_MS));
    } catch (error) {
      if (!hasStatus(error, 401, 403)) {
        await event(document, 'visibilitychange', RETRY_MS);
      } else if (used === secret()) {
        if (used !== null && used === accepted) why = SESSION_ENDED;
        else if (used !== null || hasStatus(error, 403)) why = messageOf(error);
        await awaitCredentials(() => signedOut(why));
      }
    }
  }
}
