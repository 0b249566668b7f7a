// Exports a run in the trace-event format, which Perfetto and chrome://tracing open.
//
// A node is a process, and its roles are threads. Each event is a slice on its role's thread, each
// delivered message is an arrow between slices, and each ballot is a slice. A chosen value or a fault
// is an instant across all processes.
//
// Times are in microseconds. In virtual time many events share a timestamp, but the slices of a thread
// must not overlap. So a slice lasts one microsecond, and starts only after the node's previous slice
// and the sending of its message have ended. This preserves the order, and delays an event by at most
// one microsecond per event at the same timestamp.
//
// Perfetto imposes three constraints. It attaches an arrow to the latest slice of its thread, so each
// arrow directly follows its slice. It identifies a thread by number alone, so numbers are unique in
// the file, and a node's main thread has the number of its process, which sorts it first. It scans for
// `ts` first, and older versions fail on an escape before it, so `ts` precedes all untrusted text.

/** @import {Timeline, Flight} from "../log/timeline.js" */
/** @import {Line} from "../log/types.d.ts" */

import { ORCHESTRATOR, compareNodes, lineId } from "../log/lines.js";
import { narrate } from "../log/narration.js";
import { shortText } from "../log/values.js";
import { partitionText } from "../spacetime/partitions.js";
import { ShareError, lineOf, pace } from "../utils/pace.js";
import { words as base } from "../words.js";
import { shareWords as words } from "./words.js";

/** With more events, the file would have hundreds of megabytes. */
const TRACE_MOST = 300_000;
const SLICE_US = 1;
/** The distance between process IDs. Thread IDs use the numbers in between. */
const THREADS_MOST = 10;

/** @typedef {{timeline: Timeline, pids: Map<string, number>, starts: Float64Array, tids: Uint8Array}} Placed the position of each event's slice */

/** The threads of a node, in the order in which they are shown. */
const THREADS = ["process", "proposer", "acceptor", "learner"];
const PROPOSERS = THREADS.indexOf("proposer");
const PROPOSER = new Set(["propose_received", "propose_answered", "prepare_sent", "promise_received", "accept_sent", "nack_received"]);
const ACCEPTOR = new Set(["prepare_received", "promise_sent", "accept_received", "accepted_sent", "nack_sent"]);
const LEARNER = new Set([
  "accepted_received",
  "value_learned",
  "learn_sent",
  "learn_received",
  "learned_sent",
  "learned_received",
  "status_sent",
  "status_received",
  "instance_resumed",
]);
const LEARNERS_TIMERS = new Set(["resend", "ask"]);

/** Return the role that an event belongs to. @param {Line} line @returns {string} */
function threadOf(line) {
  if (PROPOSER.has(line.event)) return "proposer";
  if (ACCEPTOR.has(line.event)) return "acceptor";
  if (LEARNER.has(line.event)) return "learner";
  if (line.event === "state_persisted") return line.record === "acceptor" ? "acceptor" : "proposer";
  if (line.timer !== undefined) return LEARNERS_TIMERS.has(line.timer) ? "learner" : "proposer";
  return "process";
}

/** @param {Timeline} timeline @returns {Promise<any[]>} */
async function eventsOf(timeline) {
  const count = timeline.length;
  if (count > TRACE_MOST) throw new ShareError(words.tooManyFor(words.formats.trace, count, TRACE_MOST));
  const breathe = pace();
  const placed = { timeline, pids: processesOf(timeline), starts: new Float64Array(count), tids: new Uint8Array(count) };
  const { pids, starts, tids } = placed;
  /** @type {Map<string, number>} when the last slice of a node ends */
  const free = new Map();
  /** @type {any[]} */
  const events = [...pids].flatMap(([node, pid]) => named(node, pid));
  for (let at = 0; at < count; at += 1) {
    const line = await lineOf(timeline, at);
    starts[at] = Math.max(earliest(placed, at), free.get(line.node) ?? 0);
    free.set(line.node, starts[at] + SLICE_US);
    tids[at] = line.node === ORCHESTRATOR ? 0 : THREADS.indexOf(threadOf(line));
    const slice = { ...spot(placed, at), name: nameOf(line), cat: line.event };
    const args = { line: lineId(line), tells: narrate(timeline.catalogue, line), cause: line.cause };
    events.push({ ph: "X", ...slice, dur: SLICE_US, args });
    if (line.event === "fault_applied" || line.event === "fault_undone") events.push(instant(line.event, args.tells, slice, "g"));
    if (line.event === "value_learned") events.push(instant("learned", args.tells, slice, "p"));
    await breathe();
  }
  for (let place = 0; place < timeline.flightCount; place += 1) {
    events.push(...flowOf(placed, timeline.flight(place), place));
    await breathe();
  }
  events.push(...choicesOf(placed), ...ballotsOf(placed), ...absencesOf(placed), ...partitionsOf(placed));
  // Sort by time, with metadata first, so that viewers need not sort.
  return events.sort((one, other) => (one.ts ?? -1) - (other.ts ?? -1) || ORDER[one.ph] - ORDER[other.ph]);
}

/** Return the earliest start of an event's slice, given its timestamp and its message. @param {Placed} placed @param {number} at */
function earliest({ timeline, starts }, at) {
  const flight = timeline.flightAt[at] < 0 ? null : timeline.flight(timeline.flightAt[at]);
  const sent = flight?.fate === "received" && flight.ended === at ? starts[flight.sent] + SLICE_US : 0;
  // Use integer microseconds, so that sums are exact.
  return Math.max(Math.round(timeline.ms[at] * 1000), sent);
}

/** How many events are serialised at once. */
const PIECE = 1000;

/**
 * The trace as the parts of a file.
 * @param {Timeline} timeline @param {{title: string}} about
 * @returns {Promise<string[]>}
 */
export async function traceParts(timeline, { title }) {
  const traceEvents = await eventsOf(timeline);
  const breathe = pace();
  const parts = [`{"displayTimeUnit":"ms","otherData":${JSON.stringify({ title, order: words.traceOrder })},"traceEvents":[`];
  for (let at = 0; at < traceEvents.length; at += PIECE) {
    parts.push(at === 0 ? "\n" : ",\n", JSON.stringify(traceEvents.slice(at, at + PIECE)).slice(1, -1));
    await breathe();
  }
  return [...parts, "\n]}\n"];
}

/** The order at one timestamp: metadata, ends, slices, then events that refer to slices. @type {Record<string, number>} */
const ORDER = { M: 0, e: 1, b: 2, X: 3, i: 4, s: 5, f: 6 };

/** @param {Timeline} timeline @returns {Map<string, number>} by node */
function processesOf(timeline) {
  const nodes = new Set([...timeline.lanes]);
  for (let at = 0; at < timeline.length; at += 1) nodes.add(timeline.nodeOf(at));
  return new Map([...nodes].sort(compareNodes).map((node, place) => [node, (place + 1) * THREADS_MOST]));
}

/** @param {string} node @param {number} pid */
function named(node, pid) {
  const about = { ph: "M", pid, tid: pid };
  const threads = node === ORCHESTRATOR ? [words.orchestratorThread] : THREADS;
  return [
    { ...about, name: "process_name", args: { name: node } },
    { ...about, name: "process_sort_index", args: { sort_index: pid } },
    ...threads.flatMap((name, place) => [
      { ...about, tid: pid + place, name: "thread_name", args: { name } },
      { ...about, tid: pid + place, name: "thread_sort_index", args: { sort_index: place } },
    ]),
  ];
}

/** Return a short name for an event. @param {Line} line */
function nameOf(line) {
  // The view of a Multi-Paxos slot has a Learn in place of each message that reports the choice.
  const carried = line.carrier && base.messageName({ kind: "learn", carrier: line.carrier }).toLowerCase();
  const kind = words.eventName(carried ? line.event.replace("learn", carried) : line.event);
  const about = line.ballot ?? line.timer ?? line.fault ?? line.of ?? "";
  return about === "" ? kind : `${kind} ${about}`;
}

/** @param {string} cat @param {string} name @param {any} slice @param {"g" | "p"} scope across everything, or one process */
function instant(cat, name, slice, scope) {
  return { ph: "i", ts: slice.ts, pid: slice.pid, tid: slice.tid, s: scope, name, cat };
}

/** Return the process, thread and time of an event's slice. @param {Placed} placed @param {number} at */
function spot({ timeline, pids, starts, tids }, at) {
  const pid = /** @type {number} */ (pids.get(timeline.nodeOf(at)));
  return { ts: starts[at], pid, tid: pid + tids[at] };
}

/** @param {Placed} placed @param {Flight} flight @param {number} place */
function flowOf(placed, flight, place) {
  const name = words.messageName(flight);
  if (flight.fate !== "received") {
    return [instant("lost", words.lostMessage(flight), spot(placed, flight.sent), "p")];
  }
  const flow = { cat: "message", name: placed.timeline.faults?.outlastsCut(flight) ? words.outlastsCut(name) : name, id: place + 1 };
  return [
    { ph: "s", ...spot(placed, flight.sent), ...flow },
    { ph: "f", ...spot(placed, flight.ended), bp: "e", ...flow },
  ];
}

/** @param {Placed} placed */
function choicesOf(placed) {
  return placed.timeline.chosen.map(({ at, value, ballot, acceptors }) =>
    instant("chosen", words.chosen(shortText(value), ballot, acceptors), spot(placed, at), "g"),
  );
}

/** @param {Placed} placed */
function ballotsOf({ timeline, pids, starts }) {
  return timeline.ballots.flatMap((span, place) => {
    const pid = /** @type {number} */ (pids.get(span.proposer));
    const about = { pid, tid: pid + PROPOSERS, cat: "ballot", id: `ballot ${place + 1}`, name: words.ballotSlice(span.ballot, span.end) };
    return lasting(starts, span, about, { instance: span.instance });
  });
}

/** When a node was down or paused. @param {Placed} placed */
function absencesOf({ timeline, pids, starts }) {
  return timeline.nodeSpans
    .filter((span) => span.status === "down" || span.status === "paused" || span.change !== undefined)
    .flatMap((span, place) => {
      const pid = pids.get(span.node);
      const about = { pid, tid: pid, cat: "node", id: `absence ${place + 1}`, name: words.absence(span.change ?? span.status, span.how) };
      return lasting(starts, span, about);
    });
}

/** When links between real nodes were cut. A fault's instant marks only its verification. @param {Placed} placed */
function partitionsOf({ timeline, pids, starts }) {
  const pid = pids.get(ORCHESTRATOR);
  return (timeline.faults?.partitions ?? []).flatMap((span, place) => {
    const about = { pid, tid: pid, cat: "partition", id: `partition ${place + 1}`, name: partitionText(timeline.members, span) };
    return lasting(starts, span, about, { links: span.cuts });
  });
}

/**
 * Return the begin and end events of a span. An open span ends with the log.
 * @param {Float64Array} starts @param {{from: number, to: number}} span @param {object} about @param {object} [args]
 */
function lasting(starts, { from, to }, about, args) {
  const end = Math.max(starts[Math.min(to, starts.length - 1)], starts[from]) + SLICE_US;
  return [{ ph: "b", ts: starts[from], ...about, args }, { ph: "e", ts: end, ...about }];
}
