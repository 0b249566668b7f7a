// Explains why a client's request in a challenge gets no result.

/** @import {Timeline} from "../../log/timeline.js" */

import { quorum } from "../../log/quorums.js";
import { stateAt } from "../../log/timeline.js";
import { operationsOf } from "./reads.js";
import { stalls as texts } from "./words.js";

/**
 * @param {import("../../state/challenges.js").Definition} challenge @param {Timeline} timeline @param {number} cursor
 * @param {boolean} isIdle whether the last command has had all its effects
 * @returns {string | null} null if no request is known to be stalled
 */
export function stalledRequest({ recipe, quorums = recipe.quorums }, timeline, cursor, isIdle) {
  const { members, nodes, cuts, instances, messages } = stateAt(timeline, cursor);
  const isUp = (/** @type {string} */ node) => nodes[node]?.status === "up";
  /** @type {(node: string, phase: 1 | 2, heard: string[]) => string | null} */
  const lacksQuorum = (node, phase, heard) => {
    const isLinked = (/** @type {string} */ one) =>
      !cuts.includes(`${node}>${one}`) && !cuts.includes(`${one}>${node}`);
    const count = members.filter((one) => heard.includes(one) || (isUp(one) && isLinked(one))).length;
    const needed = quorum({ members, quorums }, phase);
    return isUp(node) && count < needed ? texts.noQuorum(node, needed, count) : null;
  };
  if (timeline.multi) {
    const position = timeline.multi.momentAt(cursor);
    const latest = operationsOf(timeline).findLast(({ start }) => start <= position);
    return latest === undefined || latest.outcome === "ok" ? null : lacksQuorum(latest.node, 2, []);
  }
  const staysIdle = recipe.settings.patience_ms !== undefined && isIdle;
  for (const { proposers, ballots } of Object.values(instances)) {
    for (const [node, { phase, ballot }] of Object.entries(proposers)) {
      if (!isUp(node) || !["preparing", "accepting"].includes(phase)) continue;
      const { promises_heard = [], accepts_heard = [] } = ballots[ballot] ?? {};
      const why = phase === "preparing" ? lacksQuorum(node, 1, promises_heard) : lacksQuorum(node, 2, accepts_heard);
      if (why !== null) return why;
      if (staysIdle && !messages.some((one) => one.ballot === ballot && one.held_at !== null))
        return texts.noRetry(node);
    }
  }
  return null;
}
