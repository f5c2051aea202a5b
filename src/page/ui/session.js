// The sign-in (ADR 47).  A session's secret is kept for one tab, and tabs of the
// same node pass it to each other, so that a link can be opened in a new one.

const SIGN_IN_MS = 30000;
const KEY = 'visit';
const tabs = new BroadcastChannel('quorate-session');
/** Has the event `arrived` when another tab has passed on a secret. */
export const sessions = new EventTarget();
/** @type {Set<string>} secrets that the node has refused */
const refused = new Set();

export const secret = () => sessionStorage.getItem(KEY);

tabs.addEventListener('message', ({ data }) => {
  if (data === null) {
    if (secret() !== null) tabs.postMessage(secret());
  } else if (secret() === null && !refused.has(data)) {
    sessionStorage.setItem(KEY, data);
    sessions.dispatchEvent(new Event('arrived'));
  }
});

export function askOtherTabs() {
  tabs.postMessage(null);
}

export function forgetSecret() {
  refused.add(secret() ?? '');
  sessionStorage.removeItem(KEY);
}

/** The single-use code of a link from `quorate page`, if the URL has one. */
export const linkCode = () => /^#([0-9a-f]{64})$/.exec(location.hash)?.[1];

/**
 * Exchanges the code for a session, and takes it out of the browser's history.
 * @param {string} code
 */
export async function signIn(code) {
  history.replaceState(null, '', '/');
  const response = await fetch('/v1/visit', {
    method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ code }),
    signal: AbortSignal.timeout(SIGN_IN_MS),
  });
  const { visit, why } = await response.json();
  if (!response.ok) throw new Error(why);
  sessionStorage.setItem(KEY, visit);
  tabs.postMessage(visit);
}
