// The data that all versions of a growing timeline share: the index columns, and data that is
// derived from them incrementally as events are added.

/** @import {Catalogue, Line, Value} from "./types.d.ts" */
/** @import {Table} from "./columns.js" */
/** @import {BallotSpan, Choice, Flight, LearnedSpan, NodeSpan, Point, PartitionSpan} from "./timeline.js" */

import { ENDS, FATES, OPEN, POINTS, withCapacity } from "./columns.js";
import { KINDS } from "./messages.js";
import { Endings, States } from "./states.js";
import { FaultPhases } from "./fault_phases.js";
import { membersOf } from "./files.js";
import { Names } from "./names.js";
import { recordedSizes } from "./quorums.js";
import { RunInstances } from "./run_instances.js";
import { ValueColours, earlierValues } from "./values.js";

/**
 * The tables and metadata of an index. This is either an `Indexer` or an index that reading.js
 * serialized.
 * @typedef {object} Known
 * @property {Record<string, Table>} tables
 * @property {string[]} events
 * @property {string[]} nodes
 * @property {string[]} ballots
 * @property {Value[]} values
 * @property {string[][]} quorums
 * @property {string[]} members
 * @property {NodeSpan[]} nodeSpans
 * @property {PartitionSpan[]} walls
 * @property {{at: number, step: number, say: string}[]} steps
 * @property {Names} names
 */

export class Core {
  /**
   * @param {Catalogue} catalogue
   * @param {Known} known updated in place as the log grows
   * @param {(at: number) => Line | undefined} lineAt returns undefined while the event is loading
   * @param {any} meta the contents of run.json, or null
   */
  constructor(catalogue, known, lineAt, meta) {
    this.catalogue = catalogue;
    this.known = known;
    this.tables = known.tables;
    this.lineAt = lineAt;
    /** Called when requested events have loaded or failed to load. @type {() => void} */
    this.onLoaded = () => {};
    /** The error message if requested events failed to load, or else null. @type {string | null} */
    this.trouble = null;
    /** The source from which the events of a long run are loaded. @type {import("./store.js").LineStore | null} */
    this.store = null;
    /**
     * For a short run, the original text of the merged log, including a truncated last line. The
     * checker is given this text.
     * @type {string | undefined}
     */
    this.merged = undefined;
    /** The data of the latency chart. @type {ReturnType<typeof import("./latency.js").readLatency>} */
    this.latency = null;
    /** Set if the events are the projection of a Multi-Paxos slot. @type {import("../multi/run.js").SlotView | null} */
    this.multi = null;
    /** The quorum sizes of phase 1 and phase 2, or null for majorities. @type {number[] | null} */
    this.quorums = null;
    this.sharedCount = 0;
    this.meta = meta;
    this.states = new States(membersOf(meta));
    this.runInstances = new RunInstances();
    this.count = 0;
    /** The number of times that clock correction has changed the times of earlier events. */
    this.timesChanged = 0;
    /** @type {number[]} */ this.instances = [];
    /**
     * The `earlier_state` events of each instance that began before the run.
     * @type {Map<number, Set<number>>}
     */
    this.earlierStates = new Map();
    /**
     * The first event of each instance, including instances of other runs.
     * @type {Map<number, number>}
     */
    this.firstAt = new Map();
    this.inRun = new Uint8Array(0);
    /** For each event, the instance of this run that was most recently mentioned. */
    this.current = new Int32Array(0);
    /** @type {Point[]} */ this.points = [];
    this.pointCount = 0;
    /** The points at which a node receives a client's request. @type {Point[]} */
    this.requests = [];
    /** @type {Choice[]} */ this.chosen = [];
    this.choiceCount = 0;
    /**
     * For each message that arrived late or twice, when it had stopped being in flight.
     * @type {Map<number, number>}
     */
    this.late = new Map();
    this.lateCount = 0;
    this.phases = new FaultPhases(this.tables.lines, known, lineAt);
    this.colours = new ValueColours();
    // The ring shows these values before any event has them, so no later value may take their colours.
    for (const value of earlierValues(meta?.before)) this.colours.assign(value);
    // Look up a column on each use, because its array is replaced when it grows.
    const [flight, ballot] = [this.tables.flights.columns, this.tables.ballots.columns];
    const unsettled = (/** @type {number} */ place) => FATES[flight.fate[place]] === "open";
    const getsFar = (/** @type {number} */ place) => FATES[flight.fate[place]] === "received" || flight.hold[place] >= 0;
    /** When the messages ended. */
    this.endings = new Endings((place) => flight.ended[place], unsettled);
    /** Where the drawn messages end. A message that never arrives is drawn only near its sender. */
    this.reaches = new Endings((place) => (getsFar(place) ? flight.ended[place] : flight.sent[place]), unsettled);
    this.ballotEnds = new Endings((place) => ballot.to[place], (place) => ENDS[ballot.end[place]] === "open");
  }

  /**
   * Report that requested events have loaded or failed to load.
   * @param {string | null} trouble the error message, or null
   */
  loaded(trouble) {
    this.trouble = trouble;
    this.onLoaded();
  }

  /** The `run_started` event, or null if there is none. */
  get run() {
    return this.runInstances.started;
  }

  /**
   * Process the entries that were added to the columns since the last call. If they change what an
   * earlier event means, return a new core, because the views cache what they derive from a core.
   * @returns {Core}
   */
  extended() {
    if (!this.#readInstances()) return this.#deriveNewEntries();
    return new Core(this.catalogue, this.known, this.lineAt, this.meta).extended();
  }

  /** Find the run's instances in the new events. Return whether that affects events that are already processed. */
  #readInstances() {
    const { count, columns } = this.tables.lines;
    const before = this.run;
    let affectsEarlier = false;
    for (let at = this.count; at < count; at += 1) {
      const added = this.runInstances.add(this.eventAt(at), columns.instance[at], () => this.lineAt(at));
      affectsEarlier ||= added.some((instance) => this.firstAt.has(instance));
    }
    if (this.run === before) return affectsEarlier;
    // The nodes log their start before `run_started`, which names the members for those events too.
    this.states = new States(membersOf(this.run));
    return this.count > 0;
  }

  #deriveNewEntries() {
    const { tables } = this;
    const count = tables.lines.count;
    this.inRun = withCapacity(this.inRun, count);
    this.current = withCapacity(this.current, count);
    const of = tables.lines.columns.instance;
    const sorted = this.instances.length;
    for (let at = this.count; at < count; at += 1) {
      const instance = of[at];
      if (this.eventAt(at) === "earlier_state") this.earlierStates.set(instance, (this.earlierStates.get(instance) ?? new Set()).add(at));
      const mine = this.isMine(instance);
      this.inRun[at] = mine ? 1 : 0;
      this.current[at] = instance !== 0 && mine ? instance : at === 0 ? 0 : this.current[at - 1];
      if (instance === 0 || this.firstAt.has(instance)) continue;
      this.firstAt.set(instance, at);
      if (mine) this.instances.push(instance);
    }
    if (this.instances.length > sorted) this.instances.sort((one, other) => one - other);
    this.count = count;
    this.#extendPoints();
    this.#extendChosen();
    this.#findQuorums();
    this.colours.add(this.known.values);
    const changed = [];
    for (; this.lateCount < tables.late.count; this.lateCount += 1) {
      const place = tables.late.columns.flight[this.lateCount];
      if (!this.late.has(place)) this.late.set(place, tables.late.columns.at[this.lateCount]);
      changed.push(place);
    }
    this.endings.extend(tables.flights.count, changed);
    this.reaches.extend(tables.flights.count, changed);
    this.ballotEnds.extend(tables.ballots.count);
    return this;
  }

  /** Return whether an instance belongs to this run. @param {number} instance */
  isMine(instance) {
    return this.runInstances.has(instance);
  }

  /** Keep the first valid quorum sizes of the log, as the reducer does. */
  #findQuorums() {
    const { count, columns } = this.tables.shared;
    for (; this.quorums === null && this.sharedCount < count; this.sharedCount += 1) {
      const line = this.lineAt(columns.at[this.sharedCount]);
      if (line !== undefined) this.quorums = recordedSizes(line);
    }
  }

  #extendPoints() {
    const { at, instance, kind } = this.tables.points.columns;
    for (; this.pointCount < this.tables.points.count; this.pointCount += 1) {
      const place = this.pointCount;
      if (!this.isMine(instance[place])) continue;
      const point = { at: at[place], kind: POINTS[kind[place]], instance: instance[place] || null };
      this.points.push(point);
      if (point.kind === "propose") this.requests.push(point);
    }
  }

  #extendChosen() {
    const { at, instance, ballot, value, quorum } = this.tables.chosen.columns;
    for (; this.choiceCount < this.tables.chosen.count; this.choiceCount += 1) {
      const place = this.choiceCount;
      if (!this.isMine(instance[place])) continue;
      const { ballots, values, quorums } = this.known;
      this.chosen.push({
        instance: instance[place],
        ballot: ballots[ballot[place]],
        value: values[value[place]],
        acceptors: quorums[quorum[place]],
        at: at[place],
      });
    }
  }

  /** @param {number} at */
  eventAt(at) {
    return this.known.events[this.tables.lines.columns.event[at]];
  }

  /** @param {number} at */
  nodeAt(at) {
    return this.known.nodes[this.tables.lines.columns.node[at]];
  }

  /** Return an event's ID. @param {number} at */
  nameOf(at) {
    const { incarnation, seq } = this.tables.lines.columns;
    return `${this.nodeAt(at)}/${incarnation[at]}/${seq[at]}`;
  }

  /**
   * Build a message object from the columns.
   * @param {number} place @returns {Flight}
   */
  flightOf(place) {
    const { known } = this;
    const columns = this.tables.flights.columns;
    const sent = columns.sent[place];
    const name = (/** @type {any[]} */ names, /** @type {string} */ column) => (columns[column][place] < 0 ? null : names[columns[column][place]]);
    const acceptedBallot = name(known.ballots, "acceptedBallot");
    /** @type {Flight["holds"]} */
    const holds = [];
    const held = this.tables.holds.columns;
    for (let hold = columns.hold[place]; hold >= 0; hold = held.next[hold]) {
      holds.push({ node: known.nodes[held.node[hold]], from: held.from[hold], to: held.to[hold] });
    }
    return {
      id: this.nameOf(sent),
      kind: KINDS[columns.kind[place]],
      carrier: this.multi?.events[sent]?.line.carrier,
      source: known.nodes[columns.source[place]],
      to: known.nodes[columns.to[place]],
      instance: columns.instance[place] || null,
      ballot: name(known.ballots, "ballot"),
      value: name(known.values, "value"),
      accepted: acceptedBallot === null ? null : { ballot: acceptedBallot, value: name(known.values, "acceptedValue") },
      promised: name(known.ballots, "promised"),
      sent,
      ended: columns.ended[place] === OPEN ? this.count - 1 : columns.ended[place],
      fate: FATES[columns.fate[place]],
      holds,
    };
  }

  /** @param {number} place @returns {BallotSpan} */
  ballotOf(place) {
    const { instance, ballot, proposer, from, to, quorumAt, end } = this.tables.ballots.columns;
    return {
      instance: instance[place],
      ballot: this.known.ballots[ballot[place]],
      proposer: this.known.nodes[proposer[place]],
      from: from[place],
      to: to[place],
      quorumAt: quorumAt[place],
      end: ENDS[end[place]],
    };
  }

  /** @param {number} place @returns {LearnedSpan} */
  learnedOf(place) {
    const { instance, node, value, from, to } = this.tables.learned.columns;
    return { instance: instance[place], node: this.known.nodes[node[place]], value: this.known.values[value[place]], from: from[place], to: to[place] };
  }

  /** Build a placeholder from the columns for an event that is not loaded yet. @param {number} at @returns {Line} */
  stub(at) {
    const { incarnation, seq, instance, flight, ms } = this.tables.lines.columns;
    const event = this.eventAt(at);
    /** @type {Line} */
    const line = { v: 1, node: this.nodeAt(at), incarnation: incarnation[at], seq: seq[at], at_ns: ms[at] * 1e6, event, pending: true };
    if (instance[at] > 0) line.instance = instance[at];
    if (flight[at] < 0) return line;
    const { source, to, ballot, value, accepted, promised, kind } = this.flightOf(flight[at]);
    Object.assign(line, { kind, source, to, accepted }, ballot === null ? {} : { ballot }, value === null ? {} : { value });
    return promised === null ? line : Object.assign(line, { promised });
  }
}

/**
 * Build the map from event IDs to positions for an index.
 * @param {Record<string, Table>} tables @param {string[]} nodes
 */
export function namesIn({ lines }, nodes) {
  const names = new Names();
  const { node, incarnation, seq } = lines.columns;
  const starts = new Map();
  for (let at = 0; at < lines.count; at += 1) {
    const code = node[at] * 0x80000000 + incarnation[at];
    let start = starts.get(code);
    if (start === undefined) starts.set(code, (start = `${nodes[node[at]]}/${incarnation[at]}`));
    names.set(start, seq[at], at);
  }
  return names;
}
