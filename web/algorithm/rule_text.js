// How one printed rule is displayed.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {Rule} from "../state/algorithm.js" */

import { reworded } from "../log/quorum_wording.js";
import { html } from "../vendor/lit-html/lit-html.js";
import { multiRules, singleRules } from "./rule_words.js";
import { algorithmWords as words } from "./words.js";

/** Return a rule as it holds for a run's protocol and quorum sizes. @param {Timeline | null} timeline @param {Rule} rule */
export function printedRule(timeline, rule) {
  const printed = (timeline?.multi ? multiRules : singleRules)[rule];
  if (!timeline?.quorums) return printed;
  return { ...printed, text: reworded(timeline, printed.text, words.quorumIn(timeline.quorums)[rule]) };
}

/** Return "1a Proposer" for a numbered rule, and otherwise its name. @param {{name: string, role: string}} rule */
export const ruleLabel = ({ name, role }) => (/^\d/.test(name) ? `${name} ${role}` : name);

/** Keep a message such as Accept(b, v) on one line. @param {string} text */
const unbroken = (text) => text.replace(/, (?=\w[,)])/g, ",\u00a0");

/**
 * Render a rule's text, and mark the clause that a broken variant contradicts.
 * @param {string} text @param {string | undefined} clause
 */
export function ruleText(text, clause) {
  if (clause === undefined) return unbroken(text);
  const [before, after] = text.split(clause).map(unbroken);
  return html`${before}<mark class="algorithm-clause">${unbroken(clause)}</mark>${after}`;
}
