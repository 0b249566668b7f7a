// The commands that change the voters of a Multi-Paxos cluster.

/** @import {MultiLog} from "../multi/log.js" */
/** @import {Step} from "../state/command.js" */
/** @import {World} from "./steps.js" */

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
 * Return the voters at a position, and the node that should take a change: a running leader, or else a running voter.
 * @param {MultiLog} log @param {string[]} members @param {string[]} running @param {number} position
 */
export function votersAt({ replicas }, members, running, position) {
  const voters = replicas.voters.at(position) ?? members;
  const ended = replicas.epochStarts.findLast(({ at }) => at <= position)?.ended ?? 0;
  // A node that has not reached the latest epoch would build the new list from outdated voters.
  const isCurrent = (/** @type {string} */ node) =>
    replicas.nodeAt(node, position).compacted >= ended ||
    replicas.marksOf(ended, position).some((mark) => mark.node === node && mark.state === "applied");
  const current = running.filter(isCurrent);
  const able = current.filter((node) => voters.includes(node));
  const contact = able.find((node) => replicas.nodeAt(node, position).leads) ?? able[0] ?? current[0] ?? null;
  return { voters, contact };
}

/**
 * Build the step that adds or removes a node. The sandbox sends only the command, without the step's checks, so that
 * it also works with manual delivery.
 * @param {string} verb @param {string} node @param {World} world @returns {Step}
 */
export const voterStep = (verb, node, { kind, contact }) => ({
  [verb]: kind === "sandbox" ? { nodes: [node], at: [contact] } : { nodes: [node] },
});
