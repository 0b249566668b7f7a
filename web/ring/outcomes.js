// Finds the event at which a scenario's caption has come true.
//
// A step's `say` is logged before the step runs, but it often states a result: "n1 and n2 accept
// apple". The stage holds such a caption back until the ring shows that result. Any other caption
// stays where its step begins.

/** @import {Timeline} from "../log/timeline.js" */

/**
 * @typedef {object} Outcome
 * @property {RegExp} words how a caption states it; the group `nodes` may name the nodes at which it happens
 * @property {string[]} events the events or kinds of key moments that show it
 * @property {boolean} [repeats] wait for the last such event, instead of the first one at each node
 */

/** @type {Outcome[]} */
const OUTCOMES = [
  // Phase 1
  { words: /\bproposes?\b/, events: ["propose_received"] },
  { words: /\b(asks|writes|reads)\b( to| from)?(?<nodes>( n\d+)?)/, events: ["propose_received"] },
  { words: /\b(retries|run phase 1|starts an election)\b/, events: ["prepare_sent"] },
  { words: /\b(?<nodes>(n\d+(,| and)? ){0,9})promises?\b/, events: ["promise_sent"] },
  { words: /\b((and|n\d+) preempts|Prepare reaches)\b/, events: ["promise_sent"] },
  { words: /\b(own Promise|Promise arrives|Promises are)\b/, events: ["promise_received"], repeats: true },
  { words: /\b(reports?|reported|the Promises?|gets Promises)\b/, events: ["quorum", "accept_sent"] },
  { words: /\b(completes phase 1|and reaches|becomes the leader|takes over)\b/, events: ["quorum"] },
  // Phase 2
  { words: /\b(its|the|their|'s) Accepts?\b[^.]{0,40} (held|slow|delayed|lost)\b/i, events: ["accept_sent"] },
  { words: /\b(sends Accept|is told of)\b/, events: ["accept_sent"] },
  { words: /\b(?<nodes>(n\d+(,| and)? ){0,9})(accepts?|acceptance|the votes)\b/, events: ["accepted_sent"] },
  {
    words: /\bAccepts?\b[^.,;]{0,40} (reach|reaches|arrives?)\b( only| at)?(?<nodes>( n\d+(,| and)?){0,9})/,
    events: ["accepted_sent", "nack_sent"],
    repeats: true,
  },
  { words: /\b(gets \w+ chosen|chooses|phase 2 quorum|finishes|succeeds|completes)\b(?! phase 1)/, events: ["chosen"] },
  { words: /\b(learns|catch(es)? up|appl(y|ies)|as chosen)\b/, events: ["value_learned"] },
  { words: /\blearns both\b/, events: ["value_learned"], repeats: true },
  { words: /\b(replies that|tells its client|gives up)\b/, events: ["propose_answered"] },
  // Failed ballots
  { words: /\b((is|are) rejected|Nack\b.{0,40} arrives)\b/, events: ["nack_received"] },
  { words: /\bpreempt each other\b/, events: ["nack_received"], repeats: true },
  { words: /\b(times out|no quorum)\b/, events: ["stuck"], repeats: true },
  // Faults
  { words: /\b(killed|crash(es)?|loses? power|fails)\b/, events: ["kill"] },
  { words: /\b(restarts?|returns|comes back)\b/, events: ["restart"] },
  { words: /\bheals\b/, events: ["heal"] },
  { words: /\b(is corrupted|disk is lost|empty disk)\b/, events: ["disk"] },
  // Multi-Paxos
  { words: /\b(takes the lock|renews|expires|expiry|becomes(?! the leader))\b/, events: ["chosen"] },
  { words: /\bruns out\b/, events: ["leases_timed_out"] },
  { words: /\bwas replaced\b/, events: ["leader_resigned"] },
  { words: /\bgets a snapshot\b/, events: ["snapshot_installed"] },
];

/** How many events after a step to search for its outcomes. */
export const MAX_OUTCOME_SEARCH = 1500;

/** Return whether a caption states an outcome. @param {string} say */
export const statesOutcome = (say) => OUTCOMES.some(({ words }) => words.test(say));

/**
 * Return the last event that belongs to a step's caption.
 * @param {Timeline} timeline @param {number} step an index into `timeline.steps`
 */
export function endOfStep({ steps, length, multi }, step) {
  const start = steps[step];
  const next = steps[step + 1] ?? length;
  return Math.min(next - 1, start + MAX_OUTCOME_SEARCH, multi?.lastBeforeExit(start) ?? Infinity);
}

/**
 * Return whether a request was sent before an event. A real node may receive a background request
 * only after the next step has begun.
 * @param {Timeline} timeline @param {number} received @param {number} at
 */
export function isRequestFromBefore(timeline, received, at) {
  const sent = timeline.core.tables.lines.columns.cause[received];
  return timeline.faults !== null && sent >= 0 && sent < at;
}

/**
 * Return the event that completes the outcomes that a step's caption states, or else the step's own event.
 * @param {Timeline} timeline @param {number} step an index into `timeline.steps`
 * @param {{at: number, kind: string}[]} moments the key moments of the run
 */
export function outcomeAt(timeline, step, moments) {
  const [start, end] = [timeline.steps[step], endOfStep(timeline, step)];
  const candidates = moments.filter(({ at }) => at > start && at <= end);
  for (let at = start + 1; at <= end; at += 1) candidates.push({ at, kind: timeline.eventOf(at) });

  let last = start;
  for (const { words, events, repeats } of OUTCOMES) {
    const match = words.exec(timeline.stepTexts[step]);
    if (match === null) continue;
    const named = match.groups?.nodes.match(/n\d+/g);
    const seen = new Set();
    for (const { at, kind } of candidates) {
      const node = timeline.nodeOf(at);
      if (!events.includes(kind) || (named && !named.includes(node))) continue;
      if (kind === "propose_received" && isRequestFromBefore(timeline, at, start)) continue;
      // The orchestrator logs the faults of all nodes, so each of them counts.
      if (repeats || !seen.has(node) || !timeline.members.includes(node)) last = Math.max(last, at);
      seen.add(node);
    }
  }
  return last;
}
