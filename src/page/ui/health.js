// Judges a status: the trust domain as a whole, each node, and what to do.
import { count, list, minute, span } from './format.js';

/** @import { Advice, Crl, Member, Mood, State, Status } from './types.js' */
/** @typedef {{ mood: Mood, label: string, title: string, text: string }} Verdict */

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
 * @param {Status} s
 * @param {Member[]} members
 */
const areNamed = (s, members) => `${list(members.map(m => nodeName(s, m)))} ${members.length === 1 ? 'is' : 'are'}`;

/** @param {Status} s */
function tally(s) {
  const voters = s.members.filter(m => m.state === 'voter');
  const away = voters.filter(m => !m.reachable);
  const needed = Math.floor(voters.length / 2) + 1;
  return { voters: voters.length, away, needed, spare: voters.length - away.length - needed };
}

/**
 * @param {Mood} mood
 * @param {string} label for the header
 * @param {string} title
 * @param {string} text
 * @returns {Verdict}
 */
const verdict = (mood, label, title, text) => ({ mood, label, title, text });

/** @param {Status} s */
function judgeOffline(s) {
  const { away } = tally(s);
  if (s.issuing_why)
    return verdict('bad', 'Not issuing', `${s.cluster} is offline and is not issuing certificates`, s.issuing_why);
  if (s.removed_by.length > 0) {
    return verdict('bad', 'Removed', `${s.cluster} was removed, but is issuing offline`,
      'Those certificates never reach the log. Stop this node.');
  }
  return verdict('warn', 'Issuing offline', `${s.cluster} is issuing offline: no quorum`,
    `${away.length > 0 ? `${areNamed(s, away)} unreachable. ` : ''}Issuance stops at ` +
    `${minute(s.offline.closes ?? '')} UTC unless the quorum is back.`);
}

/** @param {Status} s */
function judgeWithoutQuorum(s) {
  const { voters, away, needed, spare } = tally(s);
  if (s.removed_by.length > 0)
    return verdict('bad', 'Removed', `${s.cluster} is not issuing certificates: it was removed`, 'Stop this node.');
  if (spare >= 0)
    return verdict('bad', 'No leader', 'Not issuing certificates: there is no leader', 'An election takes a few seconds.');
  return verdict('bad', 'No quorum', `${s.cluster} is not issuing certificates: no quorum`,
    `${areNamed(s, away)} unreachable, and a quorum needs ${needed} of ${voters} voters. Running workloads ` +
    'keep their certificates until those expire, but new pods get none from this node.');
}

/** @param {Status} s */
export function judge(s) {
  const { away, spare } = tally(s);
  const idle = idleNodes(s);
  if (s.split_brain) {
    return verdict('bad', 'Split brain', 'Split brain: two groups of nodes keep different logs',
      'A revocation on one side does not reach the other.');
  }
  if (s.offline.since) return judgeOffline(s);
  if (!s.quorum) return judgeWithoutQuorum(s);
  if (!s.members.some(m => m.issuing)) return verdict('bad', 'Not issuing', 'No node is issuing certificates', s.issuing_why);
  if (away.length > 0) {
    const effect = s.offline.window_s > 0 ? 'end the quorum, and nodes would issue offline' : 'stop issuance';
    return verdict('warn', 'Degraded', `${areNamed(s, away)} unreachable`, 'Certificates are still issued. ' +
      `${spare > 0 ? `${spare + 1} more voter failures` : 'One more voter failure'} would ${effect}.`);
  }
  if (idle.length > 0)
    return verdict('warn', 'Degraded', `${areNamed(s, idle)} not issuing certificates`, 'Other nodes are issuing.');
  if (s.advice.length > 0) {
    const alarms = count(s.advice.length, 'alarm');
    return verdict('warn', alarms, `${alarms} ${s.advice.length === 1 ? 'needs' : 'need'} attention`,
      'Certificates are being issued.');
  }
  const reachable = nodesOf(s).filter(m => m.reachable).length;
  return verdict('good', 'Healthy', 'All is well', reachable === 1 ? 'The only node is issuing certificates.'
    : `${reachable} nodes are reachable, and certificates are being issued.`);
}

/**
 * The alarms, and the nodes that issue nothing although that is no alarm here.
 * @param {Status} s
 * @returns {Advice[]}
 */
export function adviceOf(s) {
  const unexplained = idleNodes(s).filter(m =>
    s.quorum && !(m.self && s.advice.some(({ message }) => message.includes(s.issuing_why))));
  return [...s.advice, ...unexplained.map(m => ({
    kind: 'not_issuing',
    message: `${nodeName(s, m)} is not issuing certificates${m.self ? `: ${s.issuing_why}` : ''}`,
    action: m.self ? 'Look up this reason in the runbook. A new issuer starts by itself.'
      : 'Run `quorate status --server NODE:8444` for that node, and look up its reason in the runbook.',
    runbook: 'docs/runbooks/health-checks.md#issuer',
  }))];
}
