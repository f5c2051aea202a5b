// Judges each node of a status, and says what to do. The node judges the whole, in `health`.
import { span } from './format.js';

/** @import { Advice, Crl, Member, State, Status } from './types.js' */

/** @param {Status} s */
export const nodesOf = s => s.members.filter(m => m.state !== 'removed');

/**
 * @param {Status} s
 * @param {Member} m
 */
export function nodeName(s, m) {
  const alone = nodesOf(s).filter(other => other.cluster === m.cluster).length === 1;
  return alone ? m.cluster : `${m.cluster} (node ${m.id})`;
}

/**
 * Only a node that issues, with a quorum, is good.
 * @param {Status} s
 * @param {Member} m
 * @returns {State}
 */
export function nodeState(s, m) {
  if (!m.reachable) return ['bad', 'unreachable'];
  if (m.doubted) return ['warn', 'unknown'];
  if (m.shunned) return ['bad', 'isolated'];
  if (m.witness) return ['quiet', 'witness'];
  if (!m.issuing) return m.state === 'learner' ? ['warn', 'catching up'] : ['bad', 'not issuing'];
  if (s.quorum) return ['good', 'issuing'];
  if (m.self) return s.offline.since ? ['warn', 'issuing offline'] : ['bad', 'not issuing'];
  return s.offline.window_s > 0 ? ['warn', 'may issue offline'] : ['bad', 'no quorum'];
}

/** @param {Member} m */
export const silentFor = m => m.reachable || m.heard_ms_ago === null ? '' : `for ${span(m.heard_ms_ago / 1000)}`;

/**
 * Whether that node's cluster has the issuer's newest CRL.
 * @param {Status} s
 * @param {Crl} crl
 * @param {Member} m
 * @returns {State}
 */
export function crlState(s, crl, m) {
  if (crl.number === 0) return ['quiet', 'none yet'];
  if (!m.reachable) return ['quiet', 'unknown'];
  if (crl.due || (m.published ?? m.applied) < crl.signed_index) return ['warn', 'pending'];
  return [s.quorum ? 'good' : 'quiet', m.published === null ? 'served' : 'published'];
}

/** @param {Status} s */
const idleNodes = s => nodesOf(s).filter(m => m.reachable && !m.witness && !m.shunned && !m.issuing);

/**
 * The alarms, and the nodes that issue nothing although that is no alarm here.
 * @param {Status} s
 * @returns {Advice[]}
 */
export function adviceOf(s) {
  const unexplained = idleNodes(s).filter(m => s.quorum && !(m.self && s.issuing_alarm));
  return [...s.advice, ...unexplained.map(m => ({
    kind: 'not_issuing',
    message: `${nodeName(s, m)} is not issuing certificates${m.self ? `: ${s.issuing_why}` : ''}`,
    action: m.self ? 'Look up this reason in the runbook. A new issuer starts by itself.'
      : 'Run `quorate status --server NODE:8444` for that node, and look up its reason in the runbook.',
    runbook: 'docs/runbooks/health-checks.md#issuer',
  }))];
}
