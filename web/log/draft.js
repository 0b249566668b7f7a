// An index under construction: its tables, the numeric codes of nodes, ballots and values, and the
// current state of the cluster. All parts of the indexer write to it: flights.js for messages,
// notes.js for instances, and cluster.js for nodes and links.

/** @import {Catalogue, State, Value} from "./types.d.ts" */

import { POINTS, SHAPES, TABLES, Table, codesOf } from "./columns.js";
import { empty } from "./updates.js";
import { NO_BALLOT, compareNodes, valueKey } from "./lines.js";
import { Names } from "./names.js";
import { logWords } from "./words.js";

export const SHAPE = codesOf(SHAPES);
const POINT = codesOf(POINTS);
/** Node codes are stored in 8 bits. */
const NODE_LIMIT = 255;

/** The log is valid, but exceeds a numeric limit of the index. */
export class TooLarge extends Error {}

/**
 * Return a function that numbers items in order of first appearance and appends new ones to `list`.
 * @template T @param {T[]} list
 */
function numbering(list) {
  /** @type {Map<unknown, number>} */
  const codes = new Map();
  return (/** @type {T} */ thing, /** @type {unknown} */ key = thing) => {
    let code = codes.get(key);
    if (code === undefined) codes.set(key, (code = list.push(thing) - 1));
    return code;
  };
}

export class Draft {
  /** @type {string[]} */ nodes = [];
  /** @type {string[]} */ ballots = [];
  /** @type {Value[]} */ values = [];
  /** @type {string[][]} */ quorums = [];
  ballotOf = numbering(this.ballots);
  #nodeOf = numbering(this.nodes);
  #textOf = numbering(this.values);
  #longOf = numbering(this.values);
  #quorumOf = numbering(this.quorums);

  /** @param {Catalogue} catalogue @param {string[]} members the members, if they are known from outside the log */
  constructor(catalogue, members) {
    this.ballotOf(NO_BALLOT);
    this.catalogue = catalogue;
    this.tables = Object.fromEntries(Object.entries(TABLES).map(([name, types]) => [name, new Table(types)]));
    this.lines = this.tables.lines;
    this.flights = this.tables.flights;
    this.names = new Names();
    /** The reducer's state of nodes, faults and links, without turning points. @type {State} */
    this.world = empty(members);
    for (const node of this.world.members) this.nodeOf(node);
  }

  get members() {
    return this.world.members;
  }

  /** @param {string} name */
  nodeOf(name) {
    const code = this.#nodeOf(name);
    if (code >= NODE_LIMIT) throw new TooLarge(logWords.tooManyNodes(NODE_LIMIT));
    return code;
  }

  /** @param {Value} value */
  valueOf(value) {
    return typeof value === "string" ? this.#textOf(value) : this.#longOf(value, valueKey(value));
  }

  /** @param {number[]} acceptors */
  quorumOf(acceptors) {
    const names = acceptors.map((node) => this.nodes[node]).sort(compareNodes);
    return this.#quorumOf(names, names.join(" "));
  }

  /** @param {number} at @param {number} shape @param {Value | null | undefined} value */
  mark(at, shape, value) {
    this.lines.columns.shape[at] = shape;
    this.lines.columns.value[at] = value === null || value === undefined ? -1 : this.valueOf(value);
  }

  /** @param {number} at @param {string} kind @param {number} instance */
  point(at, kind, instance) {
    this.tables.points.push({ at, instance, kind: POINT[kind] });
  }

  /** Return the index of the message that an event sent, or -1. @param {number} at */
  sentBy(at) {
    if (at < 0) return -1;
    const place = this.lines.columns.flight[at];
    return place >= 0 && this.flights.columns.sent[place] === at ? place : -1;
  }

  /** @param {number} place */
  isCut(place) {
    if (this.world.cuts.length === 0) return false;
    const { source, to } = this.flights.columns;
    return this.world.cuts.includes(`${this.nodes[source[place]]}>${this.nodes[to[place]]}`);
  }
}
