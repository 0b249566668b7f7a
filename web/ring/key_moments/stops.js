// Decides where playback stops for each key moment: while the messages that it causes are in flight, and before
// the next key moment.

/** @import {Timeline} from "../../log/timeline.js" */
/** @import {EventMoment, StartMoment} from "./key_moment.js" */

import { FLIGHT_MS, paceOf } from "../pace.js";

/** Playback stops before the messages of a broadcast have flown for longer than this. */
const MAX_FLOWN_MS = FLIGHT_MS * 0.45;
/** How many events to search for the broadcast that follows a key moment. */
const MAX_BROADCAST_SEARCH = 60;

/** The event of the broadcast that follows each kind of key moment. @type {Record<string, string>} */
const BROADCASTS = { propose: "prepare_sent", quorum: "accept_sent", adopt: "accept_sent", learned: "learn_sent" };
/** The same for a Multi-Paxos slot, where phase 1 precedes the proposal. @type {Record<string, string>} */
const SLOT_BROADCASTS = { prepare: "prepare_sent", propose: "accept_sent" };

/**
 * Return the name of the event that sends the broadcast after a kind of key moment, if it has one.
 * @param {Timeline} timeline @param {string} kind @returns {string | undefined}
 */
export function broadcastOf(timeline, kind) {
  return (timeline.multi ? SLOT_BROADCASTS : BROADCASTS)[kind];
}

/**
 * Return the start of a run. It lasts until the scenario's first step or the next key moment.
 * @param {Timeline} timeline @param {EventMoment[]} moments the later key moments @returns {StartMoment}
 */
export function startMoment({ steps, length }, moments) {
  const end = Math.min(steps.at(0) ?? length, moments.at(0)?.at ?? length);
  return { kind: "start", at: null, stopAt: Math.max(end - 1, 0), stepText: null };
}

/**
 * Return the key moments with their final `stopAt`.
 * @param {Timeline} timeline @param {EventMoment[]} moments
 * @param {EventMoment[]} reused the first key moments of an earlier result, which have theirs already
 */
export function withStops(timeline, moments, reused) {
  return moments.map((moment, index) =>
    moment === reused[index] ? moment : { ...moment, stopAt: stopOf(timeline, moment, moments.at(index + 1)) },
  );
}

/** @param {Timeline} timeline @param {EventMoment} moment @param {EventMoment | undefined} next */
function stopOf(timeline, moment, next) {
  const { multi } = timeline;
  const beforeNext = (next?.at ?? timeline.length) - 1;
  const earliest = multi ? moment.stopAt : Math.min(moment.stopAt, beforeNext);
  // If the proposer must adopt a reported value, its Accepts belong to that key moment.
  if (moment.kind === "quorum" && next?.kind === "adopt") return earliest;

  const latest = multi ? Math.min(beforeNext, multi.lastBeforeExit(moment.at)) : beforeNext;
  const sentAt = endOfBroadcast(timeline, moment, latest);
  if (sentAt === null) return earliest;

  const ms = paceOf(timeline);
  let stopAt = Math.max(sentAt, earliest);
  while (stopAt < latest && ms[stopAt + 1] <= ms[sentAt] + MAX_FLOWN_MS) stopAt += 1;
  // Details shows the instance of the latest event, so do not stop at an event of another instance.
  while (stopAt > sentAt && timeline.current[stopAt] !== timeline.current[sentAt]) stopAt -= 1;
  return stopAt;
}

/**
 * Return the last event of the broadcast that follows a key moment, or null if there is none.
 * @param {Timeline} timeline @param {EventMoment} moment @param {number} latest the last event to search
 */
function endOfBroadcast(timeline, moment, latest) {
  const broadcast = broadcastOf(timeline, moment.kind);
  if (broadcast === undefined) return null;
  const sender = timeline.nodeOf(moment.at);
  let end = null;
  for (let at = moment.at; at <= latest && at < moment.at + MAX_BROADCAST_SEARCH; at += 1) {
    if (timeline.nodeOf(at) !== sender) continue;
    if (timeline.eventOf(at) === broadcast) end = at;
    else if (end !== null) break;
  }
  return end;
}
