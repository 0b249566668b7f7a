// The dialog that shows the Python source of a rule. The server reads it from paxos/protocol/.

/** @import {Algorithm, Bug, Handler, Rule} from "./state.js" */

import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { RULES } from "./state.js";
import { algorithmWords as words } from "./words.js";

/** @typedef {{show: (rule: Rule | null) => void, retry: () => void}} CodeActs */

/** Captures a docstring or comment, a string, or a keyword. */
const TOKEN = /("{3}[\s\S]*?"{3}|#.*)|("(?:\\.|[^"\\\n])*")|\b(and|as|def|elif|else|except|for|if|in|is|not|or|raise|return|try|while|with)\b/;
const DIFF_MARKS = { same: " ", add: "+", del: "−" };

/** @param {Algorithm} state @param {Bug | null} bug @param {CodeActs} act */
export function codeDialog(state, bug, act) {
  // Keys pressed in the dialog must not reach the stage's shortcuts.
  return html`<dialog
    id="algorithm-code"
    class="algorithm-code"
    aria-label=${words.codeTitle}
    @close=${() => act.show(null)}
    @keydown=${(/** @type {Event} */ event) => event.stopPropagation()}
    @click=${(/** @type {Event} */ event) => event.target === event.currentTarget && act.show(null)}
  >
    ${state.code === null ? nothing : content(state, state.code, bug, act)}
  </dialog>`;
}

/** @param {Algorithm} state @param {Rule} rule @param {Bug | null} bug @param {CodeActs} act */
function content({ sources, error }, rule, bug, act) {
  const select = (/** @type {Rule} */ one) => {
    document.querySelector(".algorithm-sources")?.scrollTo(0, 0);
    act.show(one);
  };
  const tab = (/** @type {Rule} */ one) =>
    html`<button class=${bug?.rules.includes(one) ? "bad" : ""} aria-pressed=${one === rule} ?autofocus=${one === rule} @click=${() => select(one)}>${words.rules[one].phase} ${words.rules[one].role}</button>`;
  return html`
    <div class="algorithm-code-head">
      <h2>${words.codeTitle}</h2>
      <button class="quiet" aria-label=${words.close} title=${words.close} @click=${() => act.show(null)}>✕</button>
      <div class="row" role="group" aria-label=${words.chooseRule}>${RULES.map(tab)}</div>
      <p>${words.rules[rule].text}</p>
    </div>
    <div class="algorithm-sources" role="region" aria-label=${words.rules[rule].role} tabindex="0">
      ${bug?.rules.includes(rule) ? difference(bug) : nothing}
      ${sources !== null
        ? sources.rules[rule].map(handler)
        : error === null
          ? html`<p role="status">${words.loading}</p>`
          : html`<p role="alert">${words.notLoaded(error)} <button @click=${act.retry}>${words.retry}</button></p>`}
    </div>
  `;
}

/** @param {Bug} bug */
function difference({ name, change, where, diff }) {
  return html`
    <p class="algorithm-bug"><strong>${words.changedBy(name)}</strong> ${change}</p>
    <figure>
      <figcaption>${where ?? words.settings}</figcaption>
      <pre class="algorithm-diff">${diff.map(([kind, text]) => html`<span class=${kind}>${DIFF_MARKS[kind]} ${text}</span>`)}</pre>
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
