// The index of a run. It records what happened to each message, when nodes were up, which links
// were cut, when a value was chosen and which nodes learned it.
// indexer.js builds the index, and columns.js stores it.
//
// `extended` adds events to a timeline, and building a timeline is extending an empty one. The result
// depends on the events, and not on the pieces in which they arrive. It shares its buffers with the
// old timeline, which must not be used afterwards.

/** @import {Catalogue, Level, Line, Proposal, State, Value} from "./types.d.ts" */
/** @import {Verdict, Violation} from "./verdict.js" */
/** @import {Why} from "./why.js" */

import { Core } from "./core.js";
import { LEVELS, OPEN } from "./columns.js";
import { membersOf } from "./files.js";
import { countWhile } from "./lists.js";
import { Indexer } from "./indexer.js";
import { MemoryLines } from "./memory.js";
import { compareNodes } from "./lines.js";
import { shownFaults } from "./shown_faults.js";
import { SHORT } from "./states.js";
import { asJudged, readVerdict } from "./verdict.js";
import { readWhys } from "./why.js";

export { causality, neighbours } from "./causes.js";

/**
 * @typedef {object} Flight the history of one message; times are event positions, or -1 for none
 * @property {string} id
 * @property {string} kind
 * @property {string} [carrier] for a Learn in a Multi-Paxos slot, the kind of the real message
 * @property {string} source
 * @property {string} to
 * @property {number | null} instance
 * @property {string | null} ballot
 * @property {Value | null} value
 * @property {Proposal | null} accepted
 * @property {string | null} promised
 * @property {number} sent
 * @property {number} ended when it arrived or was lost; the end of the log if it is still in flight
 * @property {"received" | "walled" | "dropped" | "failed" | "died" | "open"} fate
 * @property {{node: string, from: number, to: number}[]} holds when a message filter held it; `to` may be OPEN
 */

/** @typedef {{node: string, status: string, how: string | null, from: number, to: number, change?: string}} NodeSpan `to` may be OPEN */
/** @typedef {{cuts: string[], from: number, to: number, change?: string}} PartitionSpan `to` may be OPEN; with `change`, the links are being cut or healed */
/** @typedef {{instance: number, ballot: string, value: Value, acceptors: string[], at: number}} Choice */
/** @typedef {{at: number, kind: string, instance: number | null}} Point */
/** @typedef {{instance: number, node: string, value: Value, from: number, to: number}} LearnedSpan `to` may be OPEN */
/** @typedef {{instance: number, ballot: string, proposer: string, from: number, to: number, quorumAt: number, end: "chosen" | "refused" | "open"}} BallotSpan */
/** @typedef {{verdict?: any, why?: any}} Checks the contents of verdict.json and why.json, which are untrusted */
/**
 * @typedef {object} Results the checks, with each event that they cite looked up in the log
 * @property {Checks} checks
 * @property {Verdict | null} verdict
 * @property {Map<number, Why[]>} why
 * @property {Set<string>} missing the IDs of the cited events that the log lacks so far
 */

export class Timeline {
  /** Not private, because compare/draw.js derives objects from a timeline. @type {ReturnType<typeof shownFaults> | undefined} */
  cachedFaults;

  /**
   * @param {Core} core @param {Results} results
   * @param {{indexer: Indexer, kept: MemoryLines} | null} growing
   */
  constructor(core, results, growing) {
    this.core = core;
    this.catalogue = core.catalogue;
    this.length = core.count;
    this.verdict = results.verdict;
    /** The number of events that the verdict covers. For these, only the verdict decides what is a violation. */
    this.judged = results.verdict === null ? 0 : (results.verdict.lines ?? core.count);
    /** The checker's explanations, by event position. */
    this.why = results.why;
    this.results = results;
    this.growing = growing;
    /** The positions of the Accept requests that violate a rule. @type {Set<number>} */
    this.unjustifiedAccepts = new Set((results.verdict?.violations ?? []).filter(({ request }) => request !== null).map(({ at }) => at));
    this.points = judgedPoints(core.points, this, this.unjustifiedAccepts);
    this.members = core.known.members;
    this.quorums = core.quorums;
    /** The voters of a Multi-Paxos slot, unless all members vote. @type {string[] | undefined} */
    this.voters = core.multi?.voters;
    /** One lane per node, sorted by number. The order never changes, so that nodes are easy to follow. */
    this.lanes = [...[...this.members].sort(compareNodes), ...core.known.nodes.filter((node) => node.startsWith("g")).sort(compareNodes)];
    /** The instances of this run, in ascending order. */
    this.instances = core.instances;
    this.instanceNames = core.runInstances.names;
    this.chosen = core.chosen;
    this.values = core.colours.styles;
    /** The position at which each scenario step begins, and each step's heading. */
    this.steps = core.known.steps.map((step) => step.at);
    this.stepTexts = core.known.steps.map(({ say }) => say);
    const { columns } = core.tables.lines;
    const cut = (/** @type {any} */ column) => column.subarray(0, this.length);
    /** Each event's time since the first event. @type {Float64Array} */
    this.ms = cut(columns.ms);
    /** For each event, the first event of its broadcast, or else the event itself. @type {Int32Array} */
    this.head = cut(columns.head);
    /** For each event, the message that it sends, receives or loses, or -1. @type {Int32Array} */
    this.flightAt = cut(columns.flight);
    /** Each event's level of detail: 0 story, 1 detail, 2 quiet. @type {Uint8Array} */
    this.rank = cut(columns.rank);
    /** For each event, whether it belongs to an instance of this run or to no instance. */
    this.inRun = core.inRun.subarray(0, this.length);
    /** For each event, the most recently mentioned instance of this run, or 0 if there is none yet. */
    this.current = core.current.subarray(0, this.length);
    this.flightCount = core.tables.flights.count;
  }

  /** The faults of real nodes, with their phases. It is null in a simulated run, whose faults are instant. */
  get faults() {
    this.cachedFaults ??= shownFaults(this.core);
    return this.cachedFaults;
  }

  get nodeSpans() {
    return this.faults?.nodeSpans ?? this.core.known.nodeSpans;
  }

  get walls() {
    return this.faults?.partitions ?? this.core.known.walls;
  }

  /**
   * Whether the nodes' events were recorded from network traffic. The verdict is preferred as the
   * source, because in a long run it loads before the events.
   */
  get witnessed() {
    return this.verdict === null ? this.members.some((node) => this.witnessedAs(node) !== undefined) : this.verdict.unjudged > 0;
  }

  /**
   * Return a node's role in a log recorded from traffic, as stated in its first event.
   * @param {string} node @returns {string | undefined}
   */
  witnessedAs(node) {
    const at = this.at(`${node}/1/1`);
    return at < 0 ? undefined : this.line(at).witnessed;
  }

  /** Return the position of the event with this ID, or -1. @param {string} name */
  at(name) {
    const at = this.core.known.names.get(name);
    return at < this.length ? at : -1;
  }

  /**
   * Return an event. While it is loading, return a placeholder with `pending: true`.
   * @param {number} at @returns {Line}
   */
  line(at) {
    return this.core.lineAt(at) ?? this.core.stub(at);
  }

  /** Return an event for narration, without a justification that the checker has rejected. @param {number} at */
  narratedLine(at) {
    return asJudged(this.line(at), this.verdict);
  }

  /** @param {number} at */
  nameOf(at) {
    return this.core.nameOf(at);
  }

  /** @param {number} at */
  nodeOf(at) {
    return this.core.nodeAt(at);
  }

  /** @param {number} at */
  eventOf(at) {
    return this.core.eventAt(at);
  }

  /** Return an event's instance, or 0 if it has none. @param {number} at @returns {number} */
  instanceOf(at) {
    return this.core.tables.lines.columns.instance[at];
  }

  /** Return the position of the event that caused an event, or null if the log lacks it. @param {number} at */
  causeOf(at) {
    const cause = this.core.tables.lines.columns.cause[at];
    return cause < 0 ? null : cause;
  }

  /** @param {number} at @returns {Level} */
  level(at) {
    return LEVELS[this.rank[at]];
  }

  /** @param {number} place */
  flight(place) {
    return this.core.flightOf(place);
  }

  /**
   * Return the JSON text of the events from `from` up to but not including `to`.
   * @param {number} [from] @param {number} [to] @returns {Promise<string>}
   */
  text(from = 0, to = this.length) {
    const source = this.growing?.kept ?? this.core.store;
    return source === null ? Promise.resolve("") : source.text(from, Math.min(to, this.length));
  }

  /** The Multi-Paxos slot that this timeline shows, or null for a single-decree run. */
  get multi() {
    return this.core.multi;
  }

  /** The `run_started` event, or null if there is none. */
  get run() {
    return this.core.run;
  }

  /** @returns {BallotSpan[]} */
  get ballots() {
    const { core } = this;
    const all = Array.from({ length: core.tables.ballots.count }, (_, place) => core.ballotOf(place));
    return all.filter((span) => core.isMine(span.instance));
  }
}

/** Return an in-memory timeline without events. @param {Catalogue} catalogue @param {any} meta the contents of run.json, or null */
export function emptyTimeline(catalogue, meta) {
  const growing = { indexer: new Indexer(catalogue, membersOf(meta)), kept: new MemoryLines() };
  const core = new Core(catalogue, growing.indexer, (at) => growing.kept.get(at), meta);
  return new Timeline(core, readResults(core, {}), growing);
}

/**
 * Return a timeline with more events. The cost depends on the number of new events, not on the
 * length of the run, unless they add an instance to the run that earlier events have mentioned.
 * @param {Timeline} timeline an in-memory timeline, which must not be used afterwards @param {Line[]} lines
 * @returns {Timeline}
 */
export function extended({ core: before, growing, results }, lines) {
  if (growing === null) throw new Error("a run that was read from an index does not grow");
  const { indexer, kept } = growing;
  for (const line of lines) kept.push(line, indexer.add(line));
  if (indexer.clocks.settle()) before.timesChanged += 1;
  const core = before.extended();
  kept.changed = (trouble) => core.loaded(trouble);
  // The checker's results may arrive before the events that they cite.
  const isOutdated = [...results.missing].some((id) => core.known.names.get(id) >= 0);
  return new Timeline(core, isOutdated ? readResults(core, results.checks) : results, growing);
}

/**
 * Index a run that is in memory.
 * @param {Catalogue} catalogue
 * @param {{lines: Line[], meta: any} & Checks} run
 */
export function buildTimeline(catalogue, { lines, meta, verdict, why }) {
  return withChecks(extended(emptyTimeline(catalogue, meta), lines), { verdict, why });
}

/**
 * Create a timeline from a stored index. Its events are loaded on demand.
 * @param {Core} core one that has processed no entries yet @param {any} verdict @param {any} why
 */
export function indexedTimeline(core, verdict, why) {
  return new Timeline(core.extended(), readResults(core, { verdict, why }), null);
}

/** Return the timeline with these results of the checker. @param {Timeline} timeline @param {Checks} checks */
export function withChecks(timeline, checks) {
  const { core, growing, results } = timeline;
  const isSame = checks.verdict === results.checks.verdict && checks.why === results.checks.why;
  return isSame ? timeline : new Timeline(core, readResults(core, checks), growing);
}

/** Return the timeline with a different verdict. @param {Timeline} timeline @param {any} verdict */
export const withVerdict = (timeline, verdict) => withChecks(timeline, { ...timeline.results.checks, verdict });

/** Return the timeline with different explanations. @param {Timeline} timeline @param {any} why */
export const withWhy = (timeline, why) => withChecks(timeline, { ...timeline.results.checks, why });

/** @param {Core} core @param {Checks} checks @returns {Results} */
function readResults({ known, catalogue, meta }, checks) {
  const { verdict = null, why = null } = checks;
  /** @type {Set<string>} */
  const missing = new Set();
  const names = {
    get(/** @type {string} */ id) {
      const at = known.names.get(id);
      if (at < 0) missing.add(id);
      return at;
    },
  };
  return { checks, verdict: verdict === null ? null : readVerdict(verdict, names, catalogue, meta), why: readWhys(why, names), missing };
}

/**
 * Return the state shown after the event at `at`. Position -1 is before the first event. For a long run,
 * the state has only one instance, plus the cluster-wide state.
 * @param {Timeline} timeline @param {number} at @param {number} [instance] the instance that is displayed
 * @returns {State}
 */
export function stateAt(timeline, at, instance = timeline.current[Math.max(at, 0)] || (timeline.instances[0] ?? 0)) {
  const { core, length } = timeline;
  const state = core.states.at(core, length, at, length <= SHORT ? 0 : instance || OPEN);
  return timeline.faults?.state(state, at) ?? state;
}

/** The event types that only close the log, and do not describe activity in the cluster. */
const CLOSES = new Set(["disk_read", "log_closed"]);

/**
 * Return the position of the last event that describes activity in the cluster. Later events only
 * record the disks of nodes that are down, and that the log is complete.
 * @param {Timeline} timeline
 */
export function restOf(timeline) {
  let at = timeline.length - 1;
  while (at > 0 && CLOSES.has(timeline.eventOf(at))) at -= 1;
  return at;
}

/** The maximum number of events with equal times that `apartAt` skips. */
const SAME_TIME = 64;

/**
 * Return the milliseconds between an event and the nearest event with a different time, or Infinity
 * if there is none. This determines how precisely the event's time must be displayed.
 * @param {Timeline} timeline @param {number} at
 */
export function apartAt({ ms, length }, at) {
  let apart = Infinity;
  for (const step of [-1, 1]) {
    let other = at + step;
    while (other >= 0 && other < length && ms[other] === ms[at] && Math.abs(other - at) < SAME_TIME) other += step;
    if (other >= 0 && other < length && ms[other] !== ms[at]) apart = Math.min(apart, Math.abs(ms[other] - ms[at]));
  }
  return apart;
}

/** Return whether the run is short enough for its states to include all instances. @param {Timeline} timeline */
export function isShort({ length }) {
  return length <= SHORT;
}

/**
 * Return the violations that occurred at or before an event.
 * @param {Timeline} timeline @param {number} at @returns {Violation[]}
 */
export function violationsUpTo(timeline, at) {
  return (timeline.verdict?.violations ?? []).filter((one) => one.at <= at);
}

/**
 * Return the position of the next violation after an event, or Infinity if there is none.
 * @param {Timeline} timeline @param {number} at @param {number} instance 0 for all
 */
export function violationAfter(timeline, at, instance) {
  const coming = (timeline.verdict?.violations ?? []).filter(
    (one) => one.at > at && (instance === 0 || one.instance === null || one.instance === instance),
  );
  return Math.min(...coming.map((one) => one.at));
}

/**
 * Return the position of the next or previous turning point of an instance.
 * @param {Timeline} timeline @param {number} at @param {number} instance 0 for all @param {1 | -1} direction
 * @returns {number} -1 for none
 */
export function pointAfter({ points }, at, instance, direction) {
  const fits = (/** @type {Point} */ point) => instance === 0 || point.instance === null || point.instance === instance;
  let place = pointsUpTo(points, direction > 0 ? at : at - 1) - (direction > 0 ? 0 : 1);
  for (; place >= 0 && place < points.length; place += direction) if (fits(points[place])) return points[place].at;
  return -1;
}

/** Count the turning points at or before an event. @param {{at: number}[]} points @param {number} at */
export function pointsUpTo(points, at) {
  return countWhile(points.length, (place) => points[place].at <= at);
}

/**
 * Return the instance that a live run follows at an event: that of the latest client request.
 * Return 0 before the first request, and in any other run.
 * @param {Timeline} timeline @param {number} at
 */
export function followedInstance({ core: { run, requests } }, at) {
  return run?.scenario === "live" ? (requests[pointsUpTo(requests, at) - 1]?.instance ?? 0) : 0;
}

/**
 * Reconcile the indexer's turning points with the verdict. For the events that the verdict covers,
 * it decides which are violations. An Accept that violates a rule is not shown as the required
 * adoption of a reported value.
 * @param {Point[]} points @param {Pick<Timeline, "verdict" | "judged">} timeline @param {Set<number>} unjustifiedAccepts
 */
function judgedPoints(points, { verdict, judged }, unjustifiedAccepts) {
  if (verdict === null) return points;
  const broken = new Map(verdict.violations.filter(({ at }) => at >= 0).map((one) => [one.at, one]));
  const denied = (/** @type {Point} */ { at, kind }) => (kind === "violation" ? at < judged && !broken.has(at) : kind === "adopt" && unjustifiedAccepts.has(at));
  const kept = points.some(denied) ? points.filter((point) => !denied(point)) : points;
  const more = [...broken.values()]
    .filter(({ at }) => !kept.slice(pointsUpTo(kept, at - 1), pointsUpTo(kept, at)).some(({ kind }) => kind === "violation"))
    .map(({ at, instance }) => ({ at, kind: "violation", instance }));
  return more.length === 0 ? kept : [...kept, ...more].sort((one, other) => one.at - other.at);
}

/**
 * Return the groups of nodes that can still reach each other, largest first.
 * @param {string[]} members @param {string[]} cuts
 */
export function sidesOf(members, cuts) {
  const cut = new Set(cuts);
  const left = new Set(members);
  /** @type {string[][]} */
  const sides = [];
  for (const first of members) {
    if (!left.delete(first)) continue;
    const side = [first];
    for (const node of side) {
      for (const other of members) {
        if (left.has(other) && !(cut.has(`${node}>${other}`) && cut.has(`${other}>${node}`))) {
          left.delete(other);
          side.push(other);
        }
      }
    }
    sides.push(side.sort(compareNodes));
  }
  return sides.sort((one, other) => other.length - one.length || compareNodes(one[0], other[0]));
}
