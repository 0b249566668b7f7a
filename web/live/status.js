// The text of the status line of a live run: who leads, whether a majority is connected, and what waits for the user.

import { majority } from "../log/quorums.js";
import { live } from "./words.js";

const texts = live.status;

/**
 * @typedef {object} Cluster
 * @property {string[]} members the nodes that count towards a majority
 * @property {boolean} [hasSpares] whether there are other nodes
 * @property {string[]} voters the nodes that are running and may vote
 * @property {string[]} cuts the links that are cut, such as `n1>n2`
 * @property {string[] | null} leaders the running nodes that believe that they lead; null in single-decree Paxos
 * @property {number | null} heldCount the messages that wait for manual delivery; null if delivery is automatic
 */

/** Describe a cluster in a few short sentences. @param {Cluster} cluster */
export function describeCluster({ members, hasSpares = false, voters, cuts, leaders, heldCount }) {
  const need = majority(members.length);
  const reach = (/** @type {string} */ node) =>
    voters.filter((other) => !cuts.includes(`${node}>${other}`) && !cuts.includes(`${other}>${node}`)).length;
  const most = Math.max(0, ...voters.map(reach));
  const hasMajority = most >= need;
  const all = hasSpares ? texts.voters(members.length) : members.length;
  const sentences = [hasMajority ? texts.majority(most, all) : texts.noMajority(most, all, need)];
  if (leaders?.length === 0) sentences.push(texts.noLeader);
  for (const node of leaders ?? [])
    sentences.push(
      reach(node) < need ? texts.cutOffLeader(node) : leaders?.length === 1 ? texts.leader(node) : texts.believes(node),
    );
  // An idle cluster elects nobody, which would otherwise look like a fault.
  if (hasMajority && leaders?.length === 0) sentences.push(texts.nextElection);
  if (heldCount !== null) sentences.push(texts.manual(heldCount));
  return { hasMajority, text: sentences.join(" ") };
}
