// Adapts texts to a run that has a quorum size for each phase, and so cannot be described with majorities.

/** @import {Sized} from "./quorums.js" */

import { quorumWords as words } from "./quorum_words.js";
import { canMiss } from "./quorums.js";

/**
 * Adapt a text about a majority to a run. Pass only our own texts, before a user's value is filled in.
 * @param {Sized | null} run @param {string} text @param {string} [noun] replaces "majority" if the run has sizes
 */
export function reworded(run, text, noun = "quorum") {
  if (!run?.quorums) return text;
  return text.replaceAll("majority", noun).replaceAll("Majority", noun[0].toUpperCase() + noun.slice(1));
}

/** Describe a run's sizes, or return "" if it uses majorities. @param {Sized} run */
export const sizesText = ({ members, quorums }) => (quorums ? words.sizes(quorums, members.length) : "");

/** Return a warning about sizes that need not overlap, or "". @param {Sized["quorums"]} sizes @param {number} nodeCount */
export const overlapWarning = (sizes, nodeCount) =>
  sizes && canMiss(sizes, nodeCount) ? words.warning(sizes, nodeCount) : "";

/**
 * Adapt a caption of the catalogue to a run.
 * @param {Sized} run @param {string} kind of key moment
 * @param {{text: string, label?: string, why?: string} | undefined} entry
 */
export function captionFor(run, kind, entry) {
  if (!run.quorums || entry === undefined) return entry;
  const nodeCount = run.members.length;
  const changes = words.captions(run.quorums, nodeCount, canMiss(run.quorums, nodeCount));
  const { text, label, why } = { ...entry, ...changes[kind] };
  const noun = words.nouns[kind];
  return {
    text: reworded(run, text, noun),
    label: label && reworded(run, label),
    why: why && reworded(run, why, noun),
  };
}
