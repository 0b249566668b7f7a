// The commands that change the voters of a Multi-Paxos cluster.

/** @import {MultiLog} from "../multi/log.js" */
/** @import {Step} from "../state/command.js" */
/** @import {Cluster} from "./cluster.js" */
/** @import {World} from "./steps.js" */

import { compareBallots } from "../log/lines.js";
import { majority } from "../log/quorums.js";

export const VOTER_VERBS = ["add", "remove"];

/** @param {Step} step */
export const isChange = (step) => VOTER_VERBS.some((verb) => verb in step);

/**
 * Return whether a change is waiting for its reply. A second one would name the same epoch, and so have no effect.
 * @param {MultiLog} log @param {number} position
 */
export const isChangingAt = ({ history, length }, position) =>
  // The half includes a change that arrives at this very position, and excludes one that is answered there.
  history.inProgressAt(Math.min(position, length) + 0.5).some(({ op }) => op === "voters");

/**
 * Return whether a node has applied a slot, or has a snapshot that covers it.
 * @param {MultiLog} log @param {string} node @param {number} slot @param {number} position
 */
export const hasApplied = ({ replicas }, node, slot, position) =>
  replicas.nodeAt(node, position).compacted >= slot ||
  replicas.marksOf(slot, position).some((mark) => mark.node === node && mark.state === "applied");

/**
 * Return the node that is most likely to get a change chosen, or null if no node can take one.
 * @param {MultiLog} log @param {Cluster} cluster @param {number} position
 */
export function contactAt(log, cluster, position) {
  const { replicas } = log;
  const { members, nodes, voters } = cluster;
  const ended = replicas.epochStarts.findLast(({ at }) => at <= position)?.ended ?? 0;
  // A node that has not reached the latest epoch would build the new list from outdated voters.
  const current = members.filter(
    (node) => nodes[node].condition === "running" && hasApplied(log, node, ended, position),
  );

  /** A node may believe that it leads, although a voter has promised a higher ballot. @param {string} node */
  function leadership(node) {
    const { leads } = replicas.nodeAt(node, position);
    if (leads === null) return 0;
    const isHigher = (/** @type {string} */ voter) =>
      compareBallots(replicas.nodeAt(voter, position).promised, leads) > 0;
    return voters.some(isHigher) ? -1 : 1;
  }

  /** The criteria for a contact, the most important one first. @type {((node: string) => number)[]} */
  const criteria = [
    (node) => Number(reachesMajorityFrom(node, voters, voters, cluster)),
    (node) => Number(voters.includes(node) && nodes[node].hasVotingDisk),
    leadership,
  ];
  /** @type {(one: string, other: string) => number} */
  const compare = (one, other) => criteria.map((score) => score(other) - score(one)).find((gap) => gap !== 0) ?? 0;
  return current.toSorted(compare)[0] ?? null;
}

/**
 * Return whether a node has links to enough of the candidates for a majority of the voters.
 * @param {string} node @param {string[]} voters @param {string[]} candidates @param {Cluster} cluster
 */
export function reachesMajorityFrom(node, voters, candidates, { nodes, cuts }) {
  const canAnswer = (/** @type {string} */ other) =>
    nodes[other].condition === "running" &&
    nodes[other].hasVotingDisk &&
    !cuts.includes(`${node}>${other}`) &&
    !cuts.includes(`${other}>${node}`);
  return candidates.filter(canAnswer).length >= majority(voters.length);
}

/**
 * Build the step that adds or removes a node. The sandbox sends only the command, without the step's checks, so that
 * it also works with manual delivery.
 * @param {string} verb @param {string} node @param {World} world @returns {Step}
 */
export const voterStep = (verb, node, { kind, contact }) => ({
  [verb]: kind === "sandbox" ? { nodes: [node], at: [contact] } : { nodes: [node] },
});
