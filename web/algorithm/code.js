// The Python source of a rule. The server reads it from paxos/protocol/. A run of a user's own code shows that file.

/** @import {App} from "../state/app.js" */
/** @import {Bug, Handler, Rule} from "../state/algorithm.js" */

import { ownFile, ownFileName, runsOwnCode } from "../recipe/own_code.js";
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
/** The methods of a user's file that implement a rule. @type {Record<string, string>} */
const RULE_OF_METHOD = { on_prepare: "1b", on_accept: "2b", pick_value: "2a", on_promise: "2a", find_chosen: "learn" };
const METHOD_START = new RegExp(`^(?=[ \\t]+def (?:${Object.keys(RULE_OF_METHOD).join("|")})\\()`, "m");
/** A longer file is shown as plain text, because TOKEN can take quadratic time. */
const HIGHLIGHT_LIMIT_CHARS = 20_000;

/**
 * @param {App} app
 * @param {Rule} rule
 * @param {Bug | null} bug
 * @param {unknown} heading
 * @param {CodeActs} act
 */
export function codeView(app, rule, bug, heading, act) {
  const { timeline } = app;
  const { sources, error } = app.algorithm;
  const file = ownFile(app.meta);
  const fileName = ownFileName(app.meta);
  const select = (/** @type {Rule} */ one) => {
    scrollToRule(one);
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
      ${file ? html`<p class="muted small">${words.ownFile(file.name, file.empty)}</p>` : nothing}
      ${timeline?.quorums && !file ? html`<p class="muted small">${words.quorumsInComments}</p>` : nothing}
    </div>
    <div class="algorithm-sources" role="region" aria-label=${ruleLabel(singleRules[rule])} tabindex="0">
      ${bug?.rules.includes(rule) ? difference(bug) : nothing}
      ${file === null && runsOwnCode(app) ? html`<p class="algorithm-bug">${fileName === null ? words.notTheirs : words.withheld(fileName)}</p>` : nothing}
      ${
        file !== null
          ? ownSource(file)
          : sources !== null
            ? sources.rules[rule].map(handler)
            : error === null
              ? html`<p role="status">${words.loading}</p>`
              : html`<p role="alert">${words.notLoaded(error)} <button @click=${act.retry}>${words.retry}</button></p>`
      }
    </div>
  `;
}

/** Scroll to a rule's method in a user's file, or else to the top. @param {string | null} rule */
export function scrollToRule(rule) {
  const sources = document.querySelector(".algorithm-sources");
  sources?.scrollTo(0, 0);
  sources?.querySelector(`[data-implements="${rule}"]`)?.scrollIntoView();
}

/** @param {import("../recipe/own_code.js").OwnFile} file */
function ownSource({ text }) {
  const part = (/** @type {string} */ source) => {
    const method = /^\s+def (\w+)/.exec(source)?.[1] ?? "";
    return html`<span data-implements=${RULE_OF_METHOD[method] ?? nothing}>${highlighted(source)}</span>`;
  };
  const content = text.length > HIGHLIGHT_LIMIT_CHARS ? text : text.split(METHOD_START).map(part);
  return html`<figure><pre><code class="own-source">${content}</code></pre></figure>`;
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
