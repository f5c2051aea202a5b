// Reads from the node that served the page.  Every request here is a GET.
import { withQuery } from './router.js';
import { secret } from './session.js';

/** @import { Parameters } from './router.js' */

const ANSWER_MS = 60000;

/** Has the event `refused` when the node no longer accepts this browser. */
export const access = new EventTarget();

export class ApiError extends Error {
  /**
   * @param {string} message
   * @param {number} status of HTTP; 0 if there was no response
   */
  constructor(message, status) {
    super(message);
    this.status = status;
  }
}

/**
 * @param {unknown} error
 * @param {...number} statuses
 */
export const hasStatus = (error, ...statuses) => error instanceof ApiError && statuses.includes(error.status);

/** @param {unknown} error */
export const messageOf = error => error instanceof Error ? error.message : String(error);

/**
 * @param {string} url
 * @param {AbortSignal} signal
 */
export async function request(url, signal) {
  const session = secret();
  const response = await fetch(url, { signal, headers: session ? { Authorization: `Bearer ${session}` } : {} })
    .catch(error => { throw signal.aborted ? error : new ApiError('The node cannot be reached.', 0); });
  if (response.ok) return response;
  const { why } = await response.json().catch(() => ({}));
  if (response.status === 401 || response.status === 403) access.dispatchEvent(new Event('refused'));
  throw new ApiError(why ?? `The node answered with HTTP status ${response.status}.`, response.status);
}

/**
 * A whole response, in bounded time.
 * @param {string} url
 * @param {AbortSignal} signal
 */
export async function getText(url, signal) {
  const stop = new AbortController();
  const abort = () => stop.abort();
  const timer = setTimeout(abort, ANSWER_MS);
  signal.addEventListener('abort', abort);
  try {
    signal.throwIfAborted();
    return await (await request(url, stop.signal)).text();
  } catch (error) {
    throw stop.signal.aborted && !signal.aborted ? new ApiError('The node did not answer in time.', 0) : error;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', abort);
  }
}

/**
 * @param {string} path
 * @param {AbortSignal} signal
 * @param {Parameters} [parameters]
 * @returns {Promise<any>} the caller names its type
 */
export async function get(path, signal, parameters) {
  return JSON.parse(await getText(withQuery(path, parameters), signal));
}
