// The one rule for which commands are offered. The toolbar, the menus, the panel and the forms all use it, so that
// none of them offers a command that the cluster would refuse.
//
// A command that makes no sense for a node, such as Start for a running one, does not *apply*, and is not shown. One
// that applies may still have an *obstacle*, and is then disabled with that reason.

/** @import {World} from "./steps.js" */
/** @import {Input, Option, Verb} from "./verbs.js" */

import { reachesMajorityFrom } from "./voters.js";
import { obstacles as texts } from "./words.js";

/** Return whether a command can be given now. @param {Verb} verb @param {string | null} node @param {World} world */
export const isOffered = (verb, node, world) => applies(verb, node, world) && obstacleTo(verb, node, world) === null;

/** Return whether a command belongs among a node's commands. @param {Verb} verb @param {string | null} node @param {World} world */
export function applies({ name, needs, button }, node, world) {
  if (!world.knows(name)) return false;
  if (node === null) return true;
  const { condition, hasEarlierDisk, isUnavailable } = world.nodes[node];
  if (isUnavailable && !WITHOUT_PROCESS.includes(name)) return false;
  const { shown = [], inputs = [] } = button ?? {};
  const hasChoice = (/** @type {Input} */ { options }) =>
    options.length === 0 || options.some((option) => isOptionOffered(option, node, world));
  if (!meets(needs, node, world) || (shown.length > 0 && !shown.includes(condition)) || !inputs.every(hasChoice))
    return false;
  switch (name) {
    case "isolate":
      return !isActive(`isolate ${node}`, world);
    case "add":
      return !world.voters.includes(node);
    case "remove":
      return world.voters.includes(node);
    case "restore_disk":
      return hasEarlierDisk;
    default:
      return true;
  }
}

/** The commands that a live cluster accepts for a node that it was started without. */
const WITHOUT_PROCESS = ["add", "remove", "replace"];

/**
 * Return why a command that applies cannot be given now, or null if it can.
 * @param {Verb} verb @param {string | null} node @param {World} world @returns {string | null}
 */
export function obstacleTo({ name }, node, world) {
  if (node === null) return networkObstacle(name, world);
  switch (name) {
    case "add":
      if (!world.nodes[node].hasVotingDisk) return texts.cannotVote(node);
      return changeObstacle([...world.voters, node], world);
    case "remove":
      return changeObstacle(without(world.voters, node), world);
    case "replace":
      if (world.isChanging) return texts.changing;
      return reachesMajority(world.voters, without(world.voters, node), world) ? null : texts.noOtherMajority;
    case "propose":
      return world.canChoose ? null : texts.tooFewDisks;
    default:
      return null;
  }
}

/** Return whether an option of a node's form can be chosen. @param {Option} option @param {string} node @param {World} world */
export function isOptionOffered({ name, needs = [] }, node, world) {
  // Only a disk with intact records can be corrupted.
  if (name === "corrupt" && ["lost", "damaged", "refused"].includes(world.nodes[node].disk)) return false;
  return needs.length === 0 || meets(needs, node, world);
}

/** Return whether a link is cut by a command of its own, which cannot be given twice. @param {string[]} ends @param {World} world */
export const isLinkCut = (ends, world) => isActive(`cut ${ends.join("-")}`, world);

/** @param {string} fault @param {World} world */
const isActive = (fault, { faults }) => faults.some(({ name }) => name === fault);

/** @param {string[]} nodes @param {string} node */
const without = (nodes, node) => nodes.filter((other) => other !== node);

/**
 * Return whether a node meets the `needs` of a verb or option. This mirrors paxos/scenario/obstacles.py: a live run
 * treats "running or paused" as "running".
 * @param {string[]} needs @param {string} node @param {World} world
 */
function meets(needs, node, world) {
  const { condition } = world.nodes[node];
  const needsProcess = needs.includes("running") && !needs.includes("down");
  return needs.includes(condition) && !(condition === "paused" && needsProcess && world.kind !== "sandbox");
}

/** @param {string} verb @param {World} world */
function networkObstacle(verb, { faults }) {
  if ((verb === "heal" || verb === "release") && faults.length === 0) return texts.noFault;
  return verb === "heal" && faults.every(({ isKept }) => isKept) ? texts.onlyChallengeHolds : null;
}

/** This mirrors the checks of paxos/runner/multi/voters_procedure.py. @param {string[]} wanted @param {World} world */
function changeObstacle(wanted, world) {
  if (wanted.length === 0) return texts.lastVoter;
  if (world.isChanging) return texts.changing;
  // The sandbox sends the change without a check, and the change then waits for a majority.
  if (world.kind === "sandbox") return world.contact === null ? texts.noContact : null;
  if (!reachesMajority(world.voters, world.voters, world)) return texts.noMajority;
  return reachesMajority(wanted, wanted, world) ? null : texts.noNewMajority;
}

/**
 * Return whether some running node has links to enough of the candidates for a majority of the voters.
 * @param {string[]} voters @param {string[]} candidates @param {World} world
 */
function reachesMajority(voters, candidates, world) {
  const running = world.members.filter((node) => world.nodes[node].condition === "running");
  return running.some((node) => reachesMajorityFrom(node, voters, candidates, world));
}
