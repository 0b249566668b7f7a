// Stage time: when each event of the log is shown. Real messages take microseconds, which is too fast
// to watch. In stage time every message takes long enough to be seen, and the events keep their order
// in the log.

/** @import {Core} from "../log/core.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { nextCapacity } from "../log/columns.js";

/** The minimum flight time of a message. */
export const FLIGHT_MS = 1300;
/** The time for a broadcast to leave its sender before the next event. */
const LEAVES_MS = 560;
/** The pause after a value is chosen, so that the viewer can count the acceptors. */
const CHOICE_MS = 900;
const RECEIVED_MS = 70;
/** While more arrivals than this are due after a release, each of them and each disk write takes only `BACKLOG_MS`. */
const MAX_BACKLOG = 24;
const BACKLOG_MS = 2;
/** When playback stops at an event, the clock runs at most this far past it. */
const REST_MS = 420;
/** The duration of each kind of event. Other events take no time. @type {Record<string, number>} */
const TAKES_MS = {
  propose_received: 500,
  state_persisted: 160,
  value_learned: 160,
  propose_answered: 240,
  timeout_fired: 120,
  fault_applied: 600,
  fault_undone: 600,
  node_started: 300,
  node_exited: 500,
  failpoint_hit: 500,
  power_lost: 500,
};

/**
 * @typedef {{count: number, ms: Float64Array, choices: number, sending: number, backlog: number}} Pace
 * `sending`: the first event of the broadcast that is leaving; `backlog`: the arrivals that are due after a release
 */
/** @type {WeakMap<Core, Pace>} */
const made = new WeakMap();

/** Return the stage time of each event, in milliseconds. @param {Timeline} timeline @returns {Float64Array} */
export function paceOf(timeline) {
  const { core, length } = timeline;
  const pace = made.get(core) ?? { count: 0, ms: new Float64Array(0), choices: 0, sending: -1, backlog: 0 };
  made.set(core, pace);
  if (pace.count < length) extend(pace, timeline);
  return pace.ms.subarray(0, length);
}

/** @param {Pace} pace @param {Timeline} timeline */
function extend(pace, timeline) {
  const { core, length, flightAt, head, inRun } = timeline;
  if (pace.ms.length < length) {
    const wider = new Float64Array(Math.max(length, nextCapacity(pace.ms.length)));
    wider.set(pace.ms);
    pace.ms = wider;
  }
  const { sent, source, to } = core.tables.flights.columns;
  const { ms } = pace;
  for (let at = pace.count; at < length; at += 1) {
    let now = at === 0 ? 0 : ms[at - 1];
    const flight = flightAt[at];
    const isSent = flight >= 0 && sent[flight] === at;
    if (pace.sending >= 0 && head[at] !== pace.sending) {
      now += LEAVES_MS;
      pace.sending = -1;
    }
    while (pace.choices < timeline.chosen.length && timeline.chosen[pace.choices].at < at) {
      now += CHOICE_MS;
      pace.choices += 1;
    }
    if (isSent) {
      // In a live run, the next event may not have arrived yet.
      if (head[at] !== at || (source[flight] !== to[flight] && head[at + 1] === head[at])) pace.sending = head[at];
    } else if (flight >= 0 && source[flight] !== to[flight]) {
      // A released message has two more events of this kind: its arrival, and that of its reply.
      pace.backlog = timeline.eventOf(at) === "message_released" ? pace.backlog + 2 : Math.max(pace.backlog - 1, 0);
      const gapMs = pace.backlog > MAX_BACKLOG ? BACKLOG_MS : RECEIVED_MS;
      now = Math.max(now + gapMs, ms[sent[flight]] + FLIGHT_MS);
    } else if (pace.backlog > MAX_BACKLOG && timeline.eventOf(at) === "state_persisted") now += BACKLOG_MS;
    else if (inRun[at]) now += TAKES_MS[timeline.eventOf(at)] ?? 0;
    ms[at] = now;
  }
  pace.count = length;
}

/**
 * Return the stage time to show while stopped at an event: part of the way to the next event, so that
 * messages are in flight.
 * @param {Float64Array} ms @param {number} at
 */
export function restMs(ms, at) {
  if (at < 0) return 0;
  const next = at + 1 < ms.length ? ms[at + 1] : ms[at] + FLIGHT_MS;
  return ms[at] + Math.min((next - ms[at]) * 0.6, REST_MS);
}

/** Return the last event at or before a stage time. @param {Float64Array} ms @param {number} now */
export function lineAt(ms, now) {
  let [low, high] = [0, ms.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (ms[middle] <= now) low = middle + 1;
    else high = middle;
  }
  return Math.max(low - 1, 0);
}
