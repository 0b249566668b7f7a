// The clients' history of a Multi-Paxos run, built in one pass over its events.
//
// The orchestrator logs the call and the reply of its own clients. An external client, such as etcdctl,
// appears only in a node's events, so its operation lasts from the command's arrival to the node's answer.

/** @import {Line, Value} from "../../log/types.d.ts" */

import { briefText, isCheck, isUpkeep, shortData, txnText, votersLabel } from "../../log/commands.js";
import { addTo, countWhile } from "../../log/lists.js";
import { compactText } from "./text.js";

/**
 * @typedef {object} Operation one call of a client. Positions refer to the run's log, and are -1 if there is no such event.
 * @property {Row} row
 * @property {string} node the node that was called
 * @property {number} incarnation the node's when the command arrived, or 0
 * @property {string} op @property {string} key
 * @property {string | null} value the value to write
 * @property {string | null} condition of a compare-and-swap
 * @property {{brief: string, full: string} | null} texts of a transaction or of a command on leases, which have no key
 * @property {boolean} isUpkeep whether it belongs to the history's `upkeep`
 * @property {string} session @property {number} number with `session`, the command's name in the replicated log
 * @property {number} start the position of the call
 * @property {number} end the position of the reply or of the loss of the call; `NEVER` while it is pending
 * @property {number} arrived @property {number} answered the positions of the node's events
 * @property {number} slot the slot as of which the node answered, or else the last one that proposed the command; 0 for none
 * @property {boolean} isProposed whether any slot proposed the command
 * @property {"pending" | "ok" | "failed" | "unknown"} outcome
 * @property {string} status the store's status, or the reason for another outcome than ok
 * @property {boolean} found whether the key existed
 * @property {string | null} seen the value that the reply reported, or the lease that it granted
 * @property {number} keyCount the number of keys or leases that the reply listed
 */
/**
 * @typedef {{client: string, isAnonymous: boolean, index: number, operations: Operation[]}} Row operations of one client that do not overlap; an anonymous client is named after its node
 */

/** Larger than any position, and small enough for the engine to store it without a heap object. */
export const NEVER = 2 ** 30 - 1;

/** @param {Record<string, any>} command */
const nameOf = ({ session, number }) => `${number} ${session}`;
/** A session with a slash was lent by the node, and does not identify a client. @param {string} session */
const isLent = (session) => session.includes("/");
/** @param {Value | undefined} value */
const optionalText = (value) => (value === undefined ? null : compactText(value));

const [briefData, fullData] = [shortData(14), shortData(40)];

/** @param {Record<string, any>} command */
function textsOf(command) {
  const brief = briefText(command, briefData);
  return brief === null
    ? null
    : {
        brief: compactText(command.op === "voters" ? votersLabel(String(command.value)) : brief),
        full: command.txn === undefined ? compactText(brief) : txnText(command.txn, fullData, "="),
      };
}

export class History {
  /** @param {(id: string) => number} positionOf returns the position of an event, or -1 */
  constructor(positionOf) {
    this.positionOf = positionOf;
    /** In the order of their calls. @type {Operation[]} */
    this.operations = [];
    /**
     * The pulses, the reads of `add` and `remove`, and the external clients' renewals. They are not in `operations`,
     * and are shown only in a conflict.
     * @type {Operation[]}
     */
    this.upkeep = [];
    this.hasChecks = false;
    /** The rows of each client. It has several if its calls overlap. @type {Map<string, Row[]>} */
    this.rows = new Map();
    this.rowCount = 0;
    /**
     * The orchestrator's pending calls, by its incarnation and the operation's number.
     * @type {Map<string, Operation>}
     */
    this.pending = new Map();
    /**
     * The operations that arrived at a node and were not answered, by command name.
     * @type {Map<string, Operation[]>}
     */
    this.unanswered = new Map();
    /** The external clients' pending calls. @type {Set<Operation>} */
    this.external = new Set();
  }

  /** Take the next event. @param {Line} line @param {number} at its position */
  add(line, at) {
    switch (line.event) {
      case "command_invoked":
        this.pending.set(`${line.incarnation} ${line.operation}`, this.#begin(line, line.client, false, line.to, at));
        break;
      case "command_completed":
        this.#complete(line, at);
        break;
      case "commands_received":
        for (const command of line.commands) this.#arrive(command, line, at);
        break;
      case "commands_answered":
        for (const result of line.results) this.#answer(result, line, at);
        break;
      case "slot_opened":
        for (const command of line.commands) this.#propose(command, line.slot);
        break;
      case "command_abandoned":
        this.#lose(this.unanswered.get(nameOf(line)) ?? [], line.node, at);
        break;
      case "node_exited":
      case "node_stopped":
      case "node_started":
        this.#lose(this.external, line.of ?? line.node, at);
        break;
      default:
    }
  }

  /** Count the operations that were called at or before a position. @param {number} position */
  calledBy(position) {
    return countWhile(this.operations.length, (index) => this.operations[index].start <= position);
  }

  /** Return the operations that were called before a position and had not ended there. @param {number} position */
  inProgressAt(position) {
    return [...this.rows.values()].flat().flatMap(({ operations }) => {
      const last = operations[countWhile(operations.length, (index) => operations[index].start < position) - 1];
      return last !== undefined && last.end > position && !last.isUpkeep ? [last] : [];
    });
  }

  /**
   * @param {Record<string, any>} command
   * @param {string} client
   * @param {boolean} isAnonymous
   * @param {string} node
   * @param {number} at
   */
  #begin(command, client, isAnonymous, node, at) {
    const { op, key, value, compare, expected } = command;
    const isHidden = isAnonymous && (isUpkeep(command) || isCheck(command));
    this.hasChecks ||= isHidden && isCheck(command);
    const rowKey = `${isHidden} ${isAnonymous} ${client}`;
    let row = this.rows.get(rowKey)?.find(({ operations }) => operations[operations.length - 1].end < at);
    if (row === undefined) {
      row = { client, isAnonymous, index: this.rowCount++, operations: [] };
      addTo(this.rows, rowKey, row);
    }
    const wanted = typeof expected === "number" ? String(expected) : optionalText(expected);
    const condition = compare === undefined || wanted === null ? null : `${compactText(compare)} = ${wanted}`;
    /** @type {Operation} */
    const operation = {
      row,
      node,
      incarnation: 0,
      op: compactText(op),
      key: compactText(key),
      value: optionalText(value),
      condition,
      session: "",
      number: 0,
      texts: textsOf(command),
      isUpkeep: isHidden,
      start: at,
      end: NEVER,
      arrived: -1,
      answered: -1,
      slot: 0,
      isProposed: false,
      outcome: "pending",
      status: "",
      found: false,
      seen: null,
      keyCount: 0,
    };
    row.operations.push(operation);
    (isHidden ? this.upkeep : this.operations).push(operation);
    return operation;
  }

  /** @param {Line} line @param {number} at */
  #complete({ incarnation, operation: number, outcome, status, reason, found, value, lease }, at) {
    const operation = this.pending.get(`${incarnation} ${number}`);
    if (operation === undefined) return;
    this.pending.delete(`${incarnation} ${number}`);
    operation.end = at;
    operation.outcome = outcome === "ok" || outcome === "failed" ? outcome : "unknown";
    operation.status = compactText(status ?? reason ?? "");
    operation.found = found === true;
    operation.seen = optionalText(value ?? lease);
  }

  /** @param {Record<string, any>} command @param {Line} line @param {number} at */
  #arrive(command, { node, incarnation }, at) {
    const called = command.cause === undefined ? -1 : this.positionOf(command.cause);
    let operation = this.operations[this.calledBy(called) - 1];
    if (operation?.start !== called) {
      const isAnonymous = isLent(command.session);
      operation = this.#begin(command, isAnonymous ? node : compactText(command.session), isAnonymous, node, at);
      this.external.add(operation);
    }
    Object.assign(operation, {
      arrived: at,
      incarnation,
      session: compactText(command.session),
      number: command.number,
    });
    addTo(this.unanswered, nameOf(command), operation);
  }

  /** @param {Record<string, any>} command @param {number} slot */
  #propose(command, slot) {
    // A broken node may give one name to different calls. Only a client's own session has retries.
    const calls = (this.unanswered.get(nameOf(command)) ?? []).filter(
      ({ op, key }) => op === compactText(command.op) && key === compactText(command.key),
    );
    for (const operation of isLent(command.session) ? calls.slice(-1) : calls)
      Object.assign(operation, { slot, isProposed: true });
  }

  /** @param {Record<string, any>} result @param {Line} line @param {number} at */
  #answer(result, { node, incarnation, slot }, at) {
    const waiting = this.unanswered.get(nameOf(result)) ?? [];
    const elsewhere = waiting.filter((operation) => operation.node !== node);
    if (elsewhere.length > 0) this.unanswered.set(nameOf(result), elsewhere);
    else this.unanswered.delete(nameOf(result));
    // A call that arrived before a restart cannot be answered after it.
    for (const operation of waiting.filter((one) => one.node === node && one.incarnation === incarnation)) {
      // A call that was lost does not get the answer to its retry.
      if (operation.outcome === "unknown" && operation !== waiting.findLast((one) => one.node === node)) continue;
      Object.assign(operation, { answered: at, slot, keyCount: result.key_count ?? result.lease_count ?? 0 });
      if (!this.external.delete(operation)) continue;
      const { status, found, entry, lease } = result;
      const outcome = status === "ok" || status === "mismatch" ? "ok" : status === "superseded" ? "unknown" : "failed";
      Object.assign(operation, {
        end: at,
        outcome,
        status: compactText(status),
        found,
        seen: optionalText(entry?.value ?? lease),
      });
    }
  }

  /**
   * End the external calls at a node without a reply.
   * @param {Iterable<Operation>} operations @param {string} node @param {number} at
   */
  #lose(operations, node, at) {
    for (const operation of operations) {
      if (operation.node === node && this.external.delete(operation))
        Object.assign(operation, { end: at, outcome: "unknown" });
    }
  }
}
