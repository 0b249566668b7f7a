// The facts about a cluster that decide which commands it accepts, as its event log shows them.

/** @import {Condition as DiskCondition} from "../log/disk_conditions.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Fault, World} from "./steps.js" */

import { diskCondition } from "../log/disk_conditions.js";
import { stateAt } from "../log/timeline.js";
import { eventCount } from "../recipe/positions.js";
import { inRecipe } from "./verbs.js";
import { contactAt, isChangingAt } from "./voters.js";

/**
 * @typedef {object} NodeFacts
 * @property {"running" | "paused" | "down"} condition in the terms of a verb's `needs`
 * @property {DiskCondition} disk
 * @property {boolean} hasVotingDisk false if the disk is unusable, outdated, or not admitted yet
 * @property {boolean} hasEarlierDisk whether another disk was set aside
 * @property {boolean} isUnavailable whether a live cluster was started without the node
 */

/**
 * @typedef {object} Cluster
 * @property {string[]} members
 * @property {Record<string, NodeFacts>} nodes
 * @property {string[]} cuts the directed links that are cut, such as "n1>n2"
 * @property {string[]} voters
 * @property {string | null} contact the node to which the sandbox sends a change of the voters; null if none can take it
 * @property {boolean} isChanging whether a change of the voters is in progress
 */

const UNUSABLE_DISKS = ["lost", "damaged", "refused"];

/** @type {NodeFacts} */
const HEALTHY = {
  condition: "running",
  disk: "healthy",
  hasVotingDisk: true,
  hasEarlierDisk: false,
  isUnavailable: false,
};

/** Describe a cluster that has logged nothing yet. @param {string[]} members @returns {Cluster} */
export function healthyCluster(members) {
  const nodes = Object.fromEntries(members.map((node) => [node, HEALTHY]));
  return { members, nodes, cuts: [], voters: members, contact: members[0], isChanging: false };
}

/**
 * Describe the cluster that a command finds.
 * @param {Timeline} timeline @param {number} given the position of the command; Infinity for the end of the run
 * @returns {Cluster}
 */
export function clusterAt(timeline, given) {
  const { members, multi } = timeline;
  const position = lastAtSameTime(timeline, given);
  const cursor = multi?.cursorAt(position) ?? Math.min(position, timeline.length - 1);
  const state = stateAt(timeline, cursor);

  /** @param {string} node @returns {NodeFacts} */
  function factsOf(node) {
    const status = state.nodes[node]?.status;
    const disk = diskCondition(timeline, node, cursor);
    const replica = multi?.run.log.replicas.nodeAt(node, position);
    return {
      condition: status === "down" || status === "paused" ? status : "running",
      disk,
      hasVotingDisk: ![...UNUSABLE_DISKS, "recovered"].includes(disk) && (replica?.replaced ?? "new") === "new",
      hasEarlierDisk: (replica?.disks.length ?? 1) > 1,
      isUnavailable: false,
    };
  }

  const nodes = Object.fromEntries(members.map((node) => [node, factsOf(node)]));
  const cluster = { ...healthyCluster(members), nodes, cuts: state.cuts };
  if (multi === null) return cluster;
  const { log } = multi.run;
  const withVoters = { ...cluster, voters: log.replicas.voters.at(position) ?? members };
  return { ...withVoters, contact: contactAt(log, withVoters, position), isChanging: isChangingAt(log, position) };
}

/**
 * Describe a simulated cluster, with the commands that the sandbox knows.
 * @param {Timeline} timeline @param {number} position @param {boolean} manual @param {Fault[]} faults @returns {World}
 */
export function simulatedWorld(timeline, position, manual, faults) {
  const protocol = timeline.multi === null ? "single" : "multi";
  const knows = (/** @type {string} */ verb) => inRecipe(verb, manual, protocol);
  const driver = { kind: "sandbox", real: false, canChoose: true, instances: [], knows, manual, faults };
  return { ...clusterAt(timeline, position), ...driver, protocol };
}

/**
 * Return the position after which the sandbox carries out a command. An earlier one that has begun finishes first.
 * @param {{stood: number[], finished: number[]}} run @param {number} position of the cursor
 */
export function turnAt({ stood, finished }, position) {
  return Math.max(position, ...finished.filter((_, index) => stood[index] <= position).map((count) => count - 1));
}

/** Mark the nodes that a live cluster was started without. @param {Cluster} cluster @param {string[]} names @returns {Cluster} */
export function withUnavailable(cluster, names) {
  /** @type {NodeFacts} */
  const facts = { ...HEALTHY, condition: "down", hasVotingDisk: false, isUnavailable: true };
  return { ...cluster, nodes: { ...cluster.nodes, ...Object.fromEntries(names.map((node) => [node, facts])) } };
}

/** A command acts after all events that have the timestamp of its position. @param {Timeline} timeline @param {number} position */
function lastAtSameTime(timeline, position) {
  const count = eventCount(timeline);
  if (position < 0 || position >= count) return position;
  const timeOf = (/** @type {number} */ at) => timeline.multi?.run.log.event(at)?.at_ns ?? timeline.ms[at];
  let last = position;
  while (last + 1 < count && timeOf(last + 1) === timeOf(position)) last += 1;
  return last;
}
