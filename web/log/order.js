// Happened-before: one order for the lines of many writers, without a common clock.
// The twin of `merge` in paxos/checker/order.py, which says why: change them together.

/** @import {Line} from "./types.d.ts" */

import { ORCHESTRATOR, exactNs, isLineName, lineId, nodeKey } from "./lines.js";
import { addTo } from "./lists.js";

/** Up to which of its lines, that one included, a writer comes first. @typedef {[node: string, key: number]} Need */

/** Numbers of lines fit into 31 bits: the indexer refuses larger ones. */
const MOST_LINES = 2 ** 31;

/** @param {number} incarnation @param {number} seq */
const keyAt = (incarnation, seq) => incarnation * MOST_LINES + seq;

/** Where a line stands among its writer's: by incarnation, then by number. @param {Line} line */
export const keyOf = ({ incarnation, seq }) => keyAt(incarnation, seq);

/** Whether a key stands for all lines of an incarnation, however many there are. @param {number} key */
export const isOpen = (key) => key % MOST_LINES === 0;

/** @param {string} name as `n1/2/417` @returns {Need} */
function named(name) {
  const [node, incarnation, seq] = name.split("/");
  return [node, keyAt(Number(incarnation), Number(seq))];
}

/** Each writer's lines, in its own order, whatever order they came in. @param {Line[]} lines */
function byWriter(lines) {
  /** @type {Map<string, Line[]>} */
  const writers = new Map();
  for (const line of lines) addTo(writers, line.node, line);
  for (const own of writers.values()) own.sort((one, other) => keyOf(one) - keyOf(other));
  return writers;
}

/** Up to where the lab had read the nodes' logs when it wrote a line. @param {Line} line @returns {Need[]} */
function readBy({ event, of, behind }) {
  // A stranger's log may hold anything here.
  return (Array.isArray(behind) ? behind : []).filter(isLineName).map((name) => {
    const [node, key] = named(name);
    // Its last lines may come later than the news of its end.
    return event === "node_exited" && node === of ? [node, keyAt(Math.floor(key / MOST_LINES) + 1, 0)] : [node, key];
  });
}

/** What must stand before lines, as far as they name it, or other lines do. */
export class Needs {
  constructor() {
    /** Whether the lab says how far it had read: where it does not, its clock decides. */
    this.tellsRead = false;
    /** By operation of a client, the name of the line that began it. @type {Map<number, string>} */
    this.asked = new Map();
    /** The same name by what its node calls the request. @type {Map<string, string>} */
    this.requests = new Map();
    /** By that name, the line with which its node answered. @type {Map<string | undefined, Need>} */
    this.answers = new Map();
    /** By the name of a message that was held, the line that let it go on. @type {Map<string, Need>} */
    this.released = new Map();
  }

  /** Find out what lines tell of others. @param {Line[]} lines */
  learn(lines) {
    const writers = byWriter(lines);
    for (const line of writers.get(ORCHESTRATOR) ?? []) {
      this.tellsRead ||= line.behind !== undefined;
      if (line.event === "propose_invoked" && !this.asked.has(line.operation)) this.asked.set(line.operation, lineId(line));
    }
    if (this.tellsRead) for (const own of writers.values()) for (const line of own) this.#learnOf(line);
  }

  /** @param {Line} line */
  #learnOf(line) {
    const { node, event, cause, message } = line;
    const request = `${node}/${line.incarnation}/${line.request}`;
    if (event === "propose_received") {
      // It may arrive before the line that it names.
      if (cause !== undefined) this.requests.set(request, cause);
    } else if (event === "propose_answered") {
      const asked = this.requests.get(request);
      if (asked !== undefined && !this.answers.has(asked)) this.answers.set(asked, [node, keyOf(line)]);
    } else if (event === "message_released" && message !== null && !this.released.has(message)) {
      this.released.set(message, [node, keyOf(line)]);
    }
  }

  /** With which line a node answered a client's operation, if that is known. @param {number} operation */
  answerOf(operation) {
    return this.answers.get(this.asked.get(operation));
  }

  /** @param {Line} line @returns {Need[]} */
  of(line) {
    const { node, event, cause, message } = line;
    const found = [cause, message].filter((name) => typeof name === "string").map(named);
    if (event === "disk_read") found.push([line.of, keyAt(line.incarnation_read + 1, 0)]);
    if (node === ORCHESTRATOR) found.push(...readBy(line));
    // A client that was told something had its answer from the node; one that was
    // told nothing may have had none.
    const isTold = event === "propose_completed" && line.outcome !== "unknown";
    const more = isTold ? this.answerOf(line.operation) : this.released.get(cause);
    return more === undefined ? found : [...found, more];
  }
}

/** One writer's lines on their way into the sequence. */
class Queue {
  /** @param {string} node @param {Line[]} lines */
  constructor(node, lines) {
    this.node = node;
    this.rank = nodeKey(node);
    this.lines = lines;
    this.next = 0;
    /** Per line: how many of the runner's stand before it, as far as they tell. @type {number[]} */
    this.rounds = [];
    /** What the next line was last seen to wait for; null when nothing holds it up. @type {Need | null | undefined} */
    this.awaited = undefined;
  }

  get isOver() {
    return this.next === this.lines.length;
  }

  /** Whether there are lines up to this key to come. @param {number} key */
  isPending(key) {
    return !this.isOver && keyOf(this.lines[this.next]) <= key;
  }

  /** Whether the next line comes before that of another writer, where neither has to. @param {Queue} other */
  isBefore(other) {
    const [mine, theirs] = [this.lines[this.next], other.lines[other.next]];
    const sooner =
      (this.rounds[this.next] ?? 0) - (other.rounds[other.next] ?? 0) ||
      mine.at_ns - theirs.at_ns ||
      Number(exactNs(mine) - exactNs(theirs)) ||
      this.rank - other.rank;
    return sooner === 0 ? this.node < other.node : sooner < 0;
  }
}

/**
 * All lines in one sequence: each writer's order kept, causes before what they
 * caused, and the runner's lines behind what the lab had read by then. Clocks
 * only choose among sequences that are equally right.
 * @param {Line[]} lines in any order
 * @param {Needs} [needs] what is known of them, where lines before them told it, too
 * @returns {Line[]}
 */
export function merge(lines, needs) {
  const queues = new Map([...byWriter(lines)].map(([node, own]) => [node, new Queue(node, own)]));
  const known = needs ?? new Needs();
  if (needs === undefined) known.learn(lines);
  if (known.tellsRead) findRounds(queues, known);
  /** @type {Line[]} */
  const merged = [];
  for (;;) {
    /** @type {Queue | undefined} */ let first;
    /** @type {Queue | undefined} */ let stuck;
    for (const queue of queues.values()) {
      if (queue.isOver) continue;
      if (isReady(queue, queues, known)) first = first === undefined || queue.isBefore(first) ? queue : first;
      else if (first === undefined) stuck = stuck === undefined || queue.isBefore(stuck) ? queue : stuck;
    }
    // Causes that run in a circle, which no real log holds, are cut at the earliest line.
    const queue = first ?? stuck;
    if (queue === undefined) return merged;
    merged.push(queue.lines[queue.next]);
    queue.next += 1;
    queue.awaited = undefined;
  }
}

/** Whether nothing that must stand before a writer's next line is still to come. @param {Queue} queue @param {Map<string, Queue>} queues @param {Needs} known */
function isReady(queue, queues, known) {
  const isPending = (/** @type {Need} */ [node, key]) => node !== queue.node && queues.get(node)?.isPending(key);
  if (queue.awaited === undefined || (queue.awaited !== null && !isPending(queue.awaited))) {
    queue.awaited = known.of(queue.lines[queue.next]).find(isPending) ?? null;
  }
  return queue.awaited === null;
}

/** @param {Map<string, Queue>} queues @param {Needs} known */
function findRounds(queues, known) {
  const told = queues.get(ORCHESTRATOR)?.lines ?? [];
  told.forEach((line, number) => {
    const wanted = known.of(line);
    for (let need = wanted.pop(); need !== undefined; need = wanted.pop()) {
      const [node, key] = need;
      const queue = node === ORCHESTRATOR ? undefined : queues.get(node);
      if (queue === undefined) continue;
      const { lines, rounds } = queue;
      for (let next = lines[rounds.length]; next !== undefined && keyOf(next) <= key; next = lines[rounds.length]) {
        rounds.push(number);
        if (next.cause !== undefined || next.message !== undefined) wanted.push(...known.of(next));
      }
    }
  });
  for (const { node, lines, rounds } of queues.values()) {
    while (rounds.length < lines.length) rounds.push(node === ORCHESTRATOR ? rounds.length : told.length);
  }
}
