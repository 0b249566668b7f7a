// Applies the phases of fault_phases.js to a timeline of real nodes: to its states, its spans and its
// messages. A Multi-Paxos slot's timeline has only some of the log's events, so its cursors differ
// from the positions of the phases.

/** @import {Core} from "./core.js" */
/** @import {FaultPhases, Phase, TimedFault} from "./fault_phases.js" */
/** @import {Flight, NodeSpan, PartitionSpan} from "./timeline.js" */
/** @import {NodeView, State} from "./types.d.ts" */

import { OPEN } from "./columns.js";
import { isReal, phaseAt } from "./fault_phases.js";
import { equal } from "./lines.js";
import { countWhile, remembering } from "./lists.js";

/** @typedef {{at: number, faults: TimedFault[]}} Period from this position to the next period, no phase changes */

/** @type {Phase[]} */
const PHASES = ["starting", "in force", "ending"];

/** Name what happens while a fault is starting or ending. @param {TimedFault} fault @param {Phase} phase */
export function changeOf({ effect, fault }, phase) {
  if (effect === "leak") return "leaking";
  if (effect === "cut") return phase === "starting" ? "cutting" : "healing";
  if (effect === "paused") return phase === "starting" ? "pausing" : "resuming";
  return phase === "ending" ? "restarting" : fault === "stop" ? "stopping" : "crashing";
}

/** Return a run's faults with their phases, or null unless it ran on real nodes. @param {Core} core */
export function shownFaults(core) {
  if (!isReal(core.run)) return null;
  if (core.multi === null) core.phases.extend(core.count, core.known.members);
  return new ShownFaults(core, core.multi?.run.log.times.phases() ?? core.phases);
}

const cacheOf = remembering((/** @type {FaultPhases} */ _) => ({
  revision: -1,
  periods: /** @type {Period[]} */ ([]),
}));

/** @param {FaultPhases} phases @returns {Period[]} */
function periodsOf(phases) {
  const cache = cacheOf(phases);
  if (cache.revision === phases.revision) return cache.periods;
  const coming = phases.faults.toSorted((one, other) => other.start - one.start);
  const changes = new Set([-1, ...coming.flatMap(({ start, from, until, end }) => [start, from, until, end])]);
  changes.delete(OPEN);
  /** @type {TimedFault[]} */
  let faults = [];
  cache.revision = phases.revision;
  cache.periods = [...changes]
    .sort((one, other) => one - other)
    .map((at) => {
      const begun = coming.splice(countWhile(coming.length, (index) => coming[index].start > at));
      faults = [...faults, ...begun].filter(({ end }) => end > at);
      return { at, faults };
    });
  return cache.periods;
}

/** Return the links in each phase. Where cuts overlap, the one in force counts. @param {Period} period */
function linksIn({ at, faults }) {
  const [starting, inForce, ending] = PHASES.map((phase) =>
    [...new Set(faults.flatMap((fault) => (phaseAt(fault, at) === phase ? fault.links : [])))].sort(),
  );
  const leaking = faults.flatMap(({ effect, links }) => (effect === "leak" ? links : []));
  const cut = inForce.filter((link) => !leaking.includes(link));
  const uncut = (/** @type {string[]} */ links) => links.filter((link) => !cut.includes(link));
  return { cut, cutting: uncut(starting), healing: uncut(ending) };
}

/** @param {Period} period @param {string} node @returns {Pick<NodeView, "status" | "ended_by" | "change">} */
function nodeIn({ at, faults }, node) {
  const own = faults.filter(({ effect, targets }) => (effect === "down" || effect === "paused") && targets[0] === node);
  const fault = own.find(({ from }) => from <= at) ?? own[0];
  if (fault === undefined) return { status: "up", ended_by: null };
  const phase = phaseAt(fault, at);
  const change = phase === "in force" ? {} : { change: changeOf(fault, phase) };
  // A node that is restarting has no memory yet.
  if (fault.effect === "down" && phase !== "starting") return { status: "down", ended_by: fault.fault, ...change };
  return { status: phase === "in force" ? "paused" : "up", ended_by: null, ...change };
}

export class ShownFaults {
  /** @type {PartitionSpan[] | undefined} */ #partitions;
  /** @type {NodeSpan[] | undefined} */ #nodeSpans;

  /** @param {Core} core @param {FaultPhases} phases */
  constructor(core, phases) {
    this.core = core;
    this.slot = core.multi;
    this.phases = phases;
    this.revision = phases.revision;
    this.periods = periodsOf(phases);
    /** If the orchestrator has cut no link, the nodes' own filter rules still say which links are cut. */
    this.hasCuts = phases.faults.some(({ fault, effect }) => effect === "cut" || fault === "cut one way");
  }

  /** Return the first cursor at or after a position, or OPEN if there is none. @param {number} position */
  cursorOf(position) {
    if (this.slot === null) return Math.max(position, 0);
    const { events } = this.slot;
    const cursor = countWhile(events.length, (index) => events[index].at < position);
    return cursor < events.length ? cursor : OPEN;
  }

  /** @param {number} position */
  #periodAt(position) {
    const { periods } = this;
    return periods[countWhile(periods.length, (index) => periods[index].at <= position) - 1] ?? periods[0];
  }

  /** Return the reducer's state at a cursor as it is shown. @param {State} state @param {number} cursor @returns {State} */
  state(state, cursor) {
    const period = this.#periodAt(this.slot?.momentAt(cursor) ?? cursor);
    const nodes = Object.entries(state.nodes).map(([node, view]) => [
      node,
      view.status === "unseen" ? view : { ...view, ...nodeIn(period, node) },
    ]);
    const { cut, cutting, healing } = linksIn(period);
    const faults = period.faults
      .filter(({ effect }) => effect === "cut" || effect === "other")
      .map((fault) => ({ ...fault, phase: phaseAt(fault, period.at) }))
      .filter(({ phase }) => phase !== "in force");
    const cuts = this.hasCuts ? cut : state.cuts;
    return { ...state, nodes: Object.fromEntries(nodes), cuts, changing: { cutting, healing, faults } };
  }

  /**
   * Join the neighbouring periods that look the same.
   * @template {object} T @param {(period: Period) => T} lookOf @returns {(T & {from: number, to: number})[]}
   */
  #spans(lookOf) {
    return this.periods
      .map((period) => ({ look: lookOf(period), from: this.cursorOf(period.at) }))
      .filter(({ look }, index, all) => index === 0 || !equal(look, all[index - 1].look))
      .map(({ look, from }, index, all) => ({ ...look, from, to: all[index + 1]?.from ?? OPEN }))
      .filter(({ from, to }) => from < to);
  }

  /** @returns {PartitionSpan[]} */
  get partitions() {
    if (!this.hasCuts) return this.core.known.walls;
    this.#partitions ??= [
      ...this.#spans((period) => ({ cuts: linksIn(period).cut })),
      ...this.#spans((period) => ({ cuts: linksIn(period).cutting, change: "cutting" })),
      ...this.#spans((period) => ({ cuts: linksIn(period).healing, change: "healing" })),
    ]
      .filter(({ cuts }) => cuts.length > 0)
      .sort((one, other) => one.from - other.from);
    return this.#partitions;
  }

  /** @returns {NodeSpan[]} */
  get nodeSpans() {
    const logged = this.core.known.nodeSpans;
    this.#nodeSpans ??= [...new Set(logged.map(({ node }) => node))].flatMap((node) => {
      const unseen = logged.filter((span) => span.node === node && span.status === "unseen");
      const seen = unseen[0]?.to ?? 0;
      const spans = this.#spans((period) => nodeIn(period, node))
        .filter(({ to }) => to > seen)
        .map(({ ended_by, from, ...span }) => ({ ...span, node, how: ended_by, from: Math.max(from, seen) }));
      return [...unseen, ...spans];
    });
    return this.#nodeSpans;
  }

  /**
   * Return the cut that was in force when a message was sent over it, if the message arrived after it.
   * Of several cuts, return the last to end.
   * @param {Flight} flight @returns {TimedFault | undefined}
   */
  cutBehind({ fate, sent, ended, source, to }) {
    if (fate !== "received") return undefined;
    const { at, faults } = this.#periodAt(this.slot?.positionAt(sent) ?? sent);
    const cuts = faults.filter((fault) => phaseAt(fault, at) === "in force" && fault.links.includes(`${source}>${to}`));
    const [last] = cuts.sort((one, other) => other.until - one.until);
    return last !== undefined && this.cursorOf(last.until) <= ended ? last : undefined;
  }

  /** Return the cursor from which a message can travel, after any cut that it waits for. @param {Flight} flight */
  departure(flight) {
    const cut = this.cutBehind(flight);
    return cut === undefined ? flight.sent : this.cursorOf(cut.until);
  }

  /**
   * Return whether a message was sent during a partition and arrived after its link returned. Without
   * the time of the repair, the link may have been back before the message was sent.
   * @param {Flight} flight
   */
  outlastsCut(flight) {
    return this.cutBehind(flight)?.isTimed === true;
  }
}
