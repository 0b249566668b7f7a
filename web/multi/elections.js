// Why each election starts. A node does not log its reason, so this module derives it from the
// node's earlier events: which command needs a leader, and why the node does not rely on another node.

/** @import {Line} from "../log/types.d.ts" */

import { NO_BALLOT, compareBallots, lineId } from "../log/lines.js";

/** The first event of every election: the candidate stores its round, and then sends Prepare. */
export const ELECTION_EVENT = "multi_round_persisted";

/**
 * @typedef {object} Demand what needs a leader
 * @property {"waiting" | "late" | "forwarded" | "handed_over" | "expiry"} kind
 * @property {number} at the position at which the node got the command
 * @property {string} [peer] the node that sent the command
 */
/**
 * @typedef {"forced" | "epoch" | "outdated" | "route_withdrawn" | "no_route" | "stalled_route" | "leader_lost"
 *   | "no_leader_yet" | "link_down" | "timeout" | "no_leader"} Reason
 */
/** @typedef {{reason: Reason, demand: Demand | null, leader: string | null}} Cause */

export class Elections {
  constructor() {
    /** The cause of each election, by the position of its first event. @type {Map<number, Cause>} */
    this.causes = new Map();
    /** @type {Map<string, NodeHistory>} */
    this.nodes = new Map();
  }

  /** Add the next event. @param {Line} line @param {number} at */
  add(line, at) {
    const { event, node, source } = line;
    if (event === "node_started") this.nodes.delete(node);
    const history = this.nodes.get(node) ?? new NodeHistory(node);
    this.nodes.set(node, history);
    if (event === ELECTION_EVENT) this.causes.set(at, history.cause(line.round));
    if (event === "multi_forward_received" && line.ignored === undefined) {
      const isLate = line.cause !== undefined && this.nodes.get(source)?.lateForwards.get(node) === line.cause;
      history.otherDemand = { kind: isLate ? "handed_over" : "forwarded", at, peer: source };
    }
    if (event === "multi_route_received" && line.ignored === undefined) {
      if (line.path === "" && this.nodes.get(source)?.hasWithdrawnRoute) history.withdrawals.add(source);
      else history.withdrawals.delete(source);
    }
    history.add(line, at);
  }
}

/** One node's history since it started, as far as it explains an election. */
class NodeHistory {
  /** @param {string} node */
  constructor(node) {
    this.node = node;
    /** Its current batch of inputs. A real node logs several inputs in a row, and then their effects. */
    this.batch = newBatch();
    /** The position at which each command of its clients arrived, until it ends. @type {Map<string, number>} */
    this.waiting = new Map();
    /** The latest demand that did not come from one of its clients. @type {Demand | null} */
    this.otherDemand = null;
    /** The ID of the last Forward that a timeout made it send, by receiver. @type {Map<string, string>} */
    this.lateForwards = new Map();
    /** The positions at which the running election timer was set, and the last one that expired. */
    this.timerSetAt = -1;
    this.expiredTimerSetAt = -1;
    /** The path in each reply to its current pre-vote. @type {Map<string, string[]>} */
    this.routes = new Map();
    /** The peers whose last reply withdrew their route as the leader. @type {Set<string>} */
    this.withdrawals = new Set();
    this.isLeader = false;
    /** Whether it sent its last Route as the leader, and offered no route in it. */
    this.hasWithdrawnRoute = false;
    /** The highest ballot in its events. Its owner counts as the leader. */
    this.highest = NO_BALLOT;
    /** The peers to which its link is down. @type {Set<string>} */
    this.linksDown = new Set();
    /** While it is a candidate, the first slot of its Prepare. */
    this.preparedSlot = Infinity;
  }

  /** @param {Line} line @param {number} at */
  add(line, at) {
    const { event } = line;
    if (isInput(event)) this.#addInput(line, at);
    // A real node logs the state of its links at any time, even within a batch.
    else if (!event.startsWith("link_")) this.batch.hasEffects = true;
    this.#trackCommands(line, at);
    this.#trackLeader(line);
    if (event === "epoch_started") this.batch.hasEpochStarted = true;
    // A leader ignores a forced election.
    if (event === "leader_resigned") this.batch.isForced = false;
    if (event === "slot_applied" && line.slot >= this.preparedSlot) this.batch.hasOutdatedPrepare = true;
    if (event === ELECTION_EVENT) this.preparedSlot = line.slot;
    if (event === "leader_elected" || event === "leader_resigned") this.preparedSlot = Infinity;
  }

  /** @param {Line} line @param {number} at */
  #addInput({ event, timer }, at) {
    if (this.batch.hasEffects) {
      // A pre-vote ends with its timeout.
      if (this.batch.timeoutAt >= 0) this.routes.clear();
      this.batch = newBatch();
    }
    const { batch } = this;
    batch.endsWithTimeout = event === "multi_timer_fired" && timer === "election";
    if (batch.endsWithTimeout) {
      batch.timeoutAt = at;
      this.expiredTimerSetAt = this.timerSetAt;
    }
    if (event === "election_forced") batch.isForced = true;
  }

  /** @param {Line} line @param {number} at */
  #trackCommands(line, at) {
    switch (line.event) {
      case "commands_received":
        for (const command of line.commands) this.waiting.set(nameOf(command), this.waiting.get(nameOf(command)) ?? at);
        break;
      case "commands_answered":
        for (const result of line.results) this.waiting.delete(nameOf(result));
        break;
      case "command_abandoned":
        this.waiting.delete(nameOf(line));
        break;
      case "leases_timed_out":
        this.otherDemand = { kind: "expiry", at };
        break;
      case "multi_timer_set":
        if (line.timer === "election") this.timerSetAt = at;
        break;
      case "multi_forward_sent":
        if (this.batch.endsWithTimeout) this.lateForwards.set(line.to, lineId(line));
        break;
    }
  }

  /** @param {Line} line */
  #trackLeader(line) {
    const { event, peer } = line;
    const ballot = line.promised ?? line.ballot;
    if (typeof ballot === "string" && compareBallots(ballot, this.highest) > 0) this.highest = ballot;
    if (event === "leader_elected" || event === "leader_resigned") this.isLeader = event === "leader_elected";
    if (event === "multi_route_sent") this.hasWithdrawnRoute = this.isLeader && line.path === "";
    if (event === "link_down") this.linksDown.add(peer);
    if (event === "link_up") this.linksDown.delete(peer);
    if (event === "multi_prevote_sent") this.routes.delete(line.to);
    if (event === "multi_route_received" && line.ignored === undefined)
      this.routes.set(line.source, line.path === "" ? [] : line.path.split(" "));
    if (event === ELECTION_EVENT) this.routes.clear();
  }

  /** Return the cause of an election that starts now. @param {number} round @returns {Cause} */
  cause(round) {
    const leader = this.highest === NO_BALLOT ? null : this.highest.split(".")[1];
    const demand = this.#demand();
    return { reason: this.#reason(round, leader, demand), demand, leader };
  }

  /** @param {number} round @param {string | null} leader @param {Demand | null} demand @returns {Reason} */
  #reason(round, leader, demand) {
    const { isForced, timeoutAt, hasEpochStarted, hasOutdatedPrepare } = this.batch;
    if (isForced) return "forced";
    if (hasEpochStarted) return "epoch";
    if (hasOutdatedPrepare) return "outdated";
    // A candidate's round exceeds that of every ballot that it knows.
    if (round === 1) return "no_leader_yet";
    if (this.routes.size > 0) {
      // Only a majority that has lost the leader lets a node act before its pre-vote times out.
      if (timeoutAt < 0) return "leader_lost";
      const hasRoute = [...this.routes.values()].some((path) => path.length > 0 && !path.includes(this.node));
      if (hasRoute) return "stalled_route";
      const isWithdrawn = leader !== null && this.routes.has(leader) && this.withdrawals.has(leader);
      return isWithdrawn ? "route_withdrawn" : "no_route";
    }
    if (leader !== null && this.linksDown.has(leader)) return "link_down";
    // A timeout that had no effect may be much older than the command.
    return timeoutAt > (demand?.at ?? -1) ? "timeout" : "no_leader";
  }

  /** @returns {Demand | null} */
  #demand() {
    const [oldestAt] = this.waiting.values();
    if (oldestAt === undefined) return this.otherDemand;
    return { kind: oldestAt < this.expiredTimerSetAt ? "late" : "waiting", at: oldestAt };
  }
}

const newBatch = () => ({
  timeoutAt: -1,
  endsWithTimeout: false,
  isForced: false,
  hasEffects: false,
  hasEpochStarted: false,
  hasOutdatedPrepare: false,
});

/** @param {string} event */
const isInput = (event) =>
  event.endsWith("_received") || ["multi_timer_fired", "election_forced", "command_abandoned"].includes(event);

/** @param {Record<string, any>} command */
const nameOf = ({ session, number }) => `${number} ${session}`;
