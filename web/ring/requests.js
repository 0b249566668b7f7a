// The clients' requests in one instance of single-decree Paxos, and the replies that they have received.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {Line, Value} from "../log/types.d.ts" */

import { incarnationsOf } from "../log/incarnations.js";
import { sameValue } from "../log/lines.js";
import { addTo, remembering } from "../log/lists.js";

/**
 * @typedef {object} ClientRequest
 * @property {string} node the node that the client asked
 * @property {Value} asked
 * @property {"waiting" | "ok" | "failed" | "unknown" | "lost"} outcome "lost": no reply came, and none will
 * @property {Value | null} reply for "ok"
 * @property {number} at the position of its latest event so far
 */

const EVENTS = new Set(["propose_invoked", "propose_received", "propose_answered", "propose_completed"]);
/** Only this many of an instance's latest client events are read. */
const MAX_EVENT_COUNT = 200;

/** The positions of each instance's client events. A growing run is scanned once. */
const indexOf = remembering((/** @type {object} */ _core) => ({
  count: 0,
  byInstance: /** @type {Map<number, number[]>} */ (new Map()),
}));

/** @param {Timeline} timeline @param {number} cursor @param {number} instance @returns {ClientRequest[]} */
export function requestsOf(timeline, cursor, instance) {
  const index = indexOf(timeline.core);
  for (; index.count <= cursor; index.count += 1)
    if (EVENTS.has(timeline.eventOf(index.count)))
      addTo(index.byInstance, timeline.instanceOf(index.count), index.count);
  /** @type {(ClientRequest & {call?: string, arrival?: string})[]} */
  const requests = [];
  for (const at of (index.byInstance.get(instance) ?? []).filter((one) => one <= cursor).slice(-MAX_EVENT_COUNT)) {
    const line = timeline.line(at);
    if (line.pending) return [];
    const { event, node, value } = line;
    // The orchestrator numbers its calls, and a node numbers the requests that arrive.
    const id = `${node}/${line.incarnation}/${line.operation ?? line.request}`;
    const fresh = { asked: value, outcome: /** @type {const} */ ("waiting"), reply: null, at };
    const known = requests.find(({ call, arrival }) => id === call || id === arrival);
    if (event === "propose_invoked") requests.push({ ...fresh, node: line.to, call: id });
    else if (event === "propose_received") {
      if (isForwarded(timeline, line)) continue;
      const called = requests.findLast((one) => one.node === node && !one.arrival && sameValue(one.asked, value));
      if (called?.outcome === "waiting") Object.assign(called, { at, arrival: id });
      else requests.push({ ...fresh, node, arrival: id });
    } else if (known !== undefined) Object.assign(known, { at }, resultOf(line, known));
  }
  for (const request of requests.filter(({ outcome }) => outcome === "waiting")) {
    const starts = incarnationsOf(timeline.core, request.node);
    if (request.arrival && starts.some(({ first }) => first > request.at && first <= cursor)) request.outcome = "lost";
  }
  return requests;
}

/**
 * Return what a node's reply, or the end of the orchestrator's call, changes about a request.
 * @param {Line} line @param {ClientRequest & {arrival?: string}} request @returns {Partial<ClientRequest>}
 */
function resultOf({ event, outcome, value }, request) {
  if (event === "propose_answered") {
    if (outcome !== "chosen") return { outcome: outcome === "failed" ? outcome : "unknown" };
    return request.outcome === "lost" ? {} : { outcome: "ok", reply: value };
  }
  // At equal times, the end of a call can be logged before the node's reply. The reply decides.
  if (outcome === request.outcome || (request.arrival && outcome !== "unknown")) return {};
  return outcome === "ok" ? { outcome, reply: value } : { outcome: "lost", reply: null };
}

/** Return whether a request comes from a non-voting node instead of a client. @param {Timeline} timeline @param {Line} line */
function isForwarded(timeline, { cause }) {
  const at = cause === undefined ? -1 : timeline.at(cause);
  return at >= 0 && timeline.eventOf(at) === "wish_passed";
}
