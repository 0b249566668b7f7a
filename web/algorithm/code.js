// The Python source of a rule. The server reads it from paxos/protocol/.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {Algorithm, Bug, Handler, Rule} from "../state/algorithm.js" */

import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { printedRule, ruleLabel, ruleText } from "./rule_text.js";
import { singleRules } from "./rule_words.js";
import { RULES } from "../state/algorithm.js";
import { algorithmWords as words } from "./words.js";

/** @typedef {{show: (rule: Rule | null) => void, retry: () => void}} CodeActs */

/** Captures a docstring or comment, a string, or a keyword. */
const TOKEN =
  /("{3}[\s\S]*?"{3}|#.*)|("(?:\\.|[^"\\\n])*")|\b(and|as|def|elif|else|except|for|if|in|is|not|or|raise|return|try|while|with)\b/;
const DIFF_MARKS = { same: " ", add: "+", del: "−" };

/**
 * @param {Algorithm} state
 * @param {Timeline | null} timeline
 * @param {Rule} rule
 * @param {Bug | null} bug
 * @param {unknown} heading
 * @param {CodeActs} act
 */
export function codeView({ sources, error }, timeline, rule, bug, heading, act) {
  const select = (/** @type {Rule} */ one) => {
    document.querySelector(".algorithm-sources")?.scrollTo(0, 0);
    act.show(one);
  };
  const tab = (/** @type {Rule} */ one) =>
    html`<button class=${bug?.rules.includes(one) ? "bad" : ""} aria-pressed=${one === rule} ?autofocus=${one === rule}
      @click=${() => select(one)}>${ruleLabel(singleRules[one])}</button>`;
  return html`
    <div class="algorithm-code-head">
      ${heading}
      <div class="row" role="group" aria-label=${words.chooseRule}>${RULES.map(tab)}</div>
      <p>${ruleText(printedRule(timeline, rule).text, bug?.clauses[rule])}</p>
      ${timeline?.quorums ? html`<p class="muted small">${words.quorumsInComments}</p>` : nothing}
    </div>
    <div class="algorithm-sources" role="region" aria-label=${ruleLabel(singleRules[rule])} tabindex="0">
      ${bug?.rules.includes(rule) ? difference(bug) : nothing}
      ${
        sources !== null
          ? sources.rules[rule].map(handler)
          : error === null
            ? html`<p role="status">${words.loading}</p>`
            : html`<p role="alert">${words.notLoaded(error)} <button @click=${act.retry}>${words.retry}</button></p>`
      }
    </div>
  `;
}

/** @param {Bug} bug */
function difference({ name, change, where, diff }) {
  const lines = diff.map(([kind, text]) => html`<span class=${kind}>${DIFF_MARKS[kind]} ${text}</span>`);
  return html`
    <p class="algorithm-bug"><strong>${words.changedBy(name)}</strong> ${change}</p>
    <figure>
      <figcaption>${where ?? words.settings}</figcaption>
      <pre class="algorithm-diff">${lines}</pre>
    </figure>
    <h3>${words.correct}</h3>
  `;
}

/** @param {Handler} source */
function handler({ name, where, line, source }) {
  return html`<figure>
    <figcaption><strong>${name}</strong> ${where}:${line}</figcaption>
    <pre><code>${highlighted(source)}</code></pre>
  </figure>`;
}

/** @param {string} source */
function highlighted(source) {
  // split() returns plain text, then the three groups of TOKEN, and so on.
  return source.split(TOKEN).map((text, index) => {
    if (text === undefined) return nothing;
    return index % 4 === 1 ? html`<span class="muted">${text}</span>` : index % 4 === 3 ? html`<b>${text}</b>` : text;
  });
}
