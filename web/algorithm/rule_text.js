// How one printed rule is displayed.

import { html } from "../vendor/lit-html/lit-html.js";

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
