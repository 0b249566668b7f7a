// Finds the glossary's terms in a text.

import { glossary, multiGlossary } from "./glossary_words.js";

/** @typedef {(typeof glossary)[number]} Entry */

/** Everyday words, which would be underlined in almost every caption. */
const UNMARKED = new Set(["node", "client", "crash", "link", "held"]);

const ENTRIES = [...glossary, ...multiGlossary].filter(({ term }) => !UNMARKED.has(term));

/**
 * Return the terms that a new caption does not mark. Words such as "leader" and "applied" have their
 * glossary meaning only in Multi-Paxos.
 * @param {boolean} isMulti whether the caption is about Multi-Paxos
 * @param {boolean} [hasSizes] whether its run has quorum sizes, for which a definition with majorities is wrong
 */
export function skippedTerms(isMulti, hasSizes = false) {
  const untrue = hasSizes ? glossary.filter(({ meaning }) => meaning.includes("majorit")) : [];
  return new Set([...(isMulti ? [] : multiGlossary), ...untrue].map(({ term }) => term));
}

/**
 * Return the pattern for a term, with its plural. A message's name matches only
 * with its capital, because "accepted" and "promise" are also ordinary words.
 * @param {Entry} entry
 */
function patternOf({ term }) {
  const first = `[${term[0]}${term[0].toUpperCase()}]`;
  return term.endsWith("y") ? `(${first}${term.slice(1, -1)}(?:y|ies))` : `(${first}${term.slice(1)}s?)`;
}

/** One group for each entry. A part of a longer name, as in "small-quorum" or "proposal number", does not match. */
const TERMS = new RegExp(`(?<![\\w-])(?:${ENTRIES.map(patternOf).join("|")})(?![\\w-]| number)`, "g");

/**
 * Split a text into plain pieces and the first occurrence of each term.
 * @param {string} text
 * @param {Set<string>} marked terms to skip; the terms that are found are added
 * @returns {{text: string, entry?: Entry}[]}
 */
export function splitAtTerms(text, marked) {
  const pieces = [];
  let from = 0;
  for (const match of text.matchAll(TERMS)) {
    const entry = ENTRIES[match.indexOf(match[0], 1) - 1];
    if (marked.has(entry.term)) continue;
    marked.add(entry.term);
    pieces.push({ text: text.slice(from, match.index) }, { text: match[0], entry });
    from = match.index + match[0].length;
  }
  return [...pieces, { text: text.slice(from) }];
}
