// "Can this happen?": a sheet that shows a form, then asks for a prediction, and then gives the answer.

/** @import {Acts} from "../state/actions.js" */
/** @import {App} from "../state/app.js" */
/** @import {Reach} from "../state/sandbox.js" */

import { recipe } from "../recipe/recipes.js";
import { sentenceOf } from "../state/actions.js";
import { left } from "../state/learn.js";
import { NO_QUESTION } from "../state/sandbox.js";
import { interrupted } from "../state/playback.js";
import { drawn, focusField, typed } from "../utils/field.js";
import { prose } from "../utils/prose.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { EXAMPLES, reachWords as texts } from "./reach_words.js";
import { sandbox as sandboxTexts } from "./words.js";

/** @param {Acts} acts @param {Partial<Reach>} part */
function set(acts, part) {
  acts.update((now) => ({ ...now, sandbox: { ...now.sandbox, reach: { ...now.sandbox.reach, ...part } } }));
}

/** Show the next step, and move the focus to it. @param {Acts} acts @param {Partial<Reach>} part */
function advance(acts, part) {
  set(acts, part);
  void drawn().then(() => document.getElementById("reach-step")?.focus());
}

/** Return the hash of a question's link, which stays readable. @param {string} question */
export function reachHash(question) {
  const field = String(new URLSearchParams({ reach: question }));
  return question === "" ? "#reach" : `#${field.replace(/%3A|%40/g, decodeURIComponent)}`;
}

/** Open the sheet with a link's question, or with the form if it is empty. @param {Acts} acts @param {string} question */
export function openReach(acts, question) {
  acts.update((now) => ({ ...interrupted(now), sheet: "reach", trouble: null }));
  if (question === "") {
    set(acts, NO_QUESTION);
    focusField(".reach-row");
    return;
  }
  // Going back from the run shows the answer again.
  if (question !== acts.get().sandbox.reach.question) void ask(acts, question, false);
}

/** @param {Acts} acts @param {string} question @param {boolean} isRevealed whether to skip the prediction */
async function ask(acts, question, isRevealed) {
  set(acts, { ...NO_QUESTION, question, draft: question, isRevealed });
  const outcome = await acts
    .engine()
    .then(async (engine) => ({ answer: await engine.reach(question) }))
    .catch((error) => ({ error: sentenceOf(error) }));
  if (acts.get().sandbox.reach.question === question) advance(acts, outcome);
}

/** @param {App} app @param {Acts} acts */
export function reachSheet({ sandbox: { reach, engine, stage, progress } }, acts) {
  if (reach.question === "" || reach.error !== "") return form(reach, acts);
  if (reach.answer === null) {
    const status = engine === "starting" ? sandboxTexts.starting(stage, Math.round(progress * 100)) : texts.searching;
    return html`<p class="muted" role="status">${status}</p>`;
  }
  return [table(reach.answer.table), reach.isRevealed ? result(reach, acts) : prediction(acts)];
}

/** @param {Reach} reach @param {Acts} acts */
function form({ draft, error }, acts) {
  const submit = (/** @type {Event} */ event) => {
    event.preventDefault();
    void ask(acts, acts.get().sandbox.reach.draft, true);
  };
  return html`
    <label for="reach-step">${texts.label}</label>
    <form class="reach-row" @submit=${submit}>
      <input id="reach-step" type="text" required autocapitalize="off" spellcheck="false" placeholder=${texts.placeholder}
        aria-describedby="reach-format" .value=${draft}
        @input=${(/** @type {Event} */ event) => set(acts, { draft: typed(event) })} />
      <button class="primary" data-action="reach-ask">${texts.ask}</button>
    </form>
    ${error === "" ? nothing : html`<p class="bad" role="alert">${error}</p>`}
    <p class="small muted" id="reach-format">${prose(texts.format)}</p>
    <h3>${texts.examples}</h3>
    <ul>${EXAMPLES.map(({ title, question }) => html`<li><a href=${reachHash(question)}>${title}</a></li>`)}</ul>
  `;
}

/** @param {Record<string, string | null>[]} acceptors */
function table(acceptors) {
  const hasPromises = acceptors.some((one) => one.promised !== null);
  const headings = [texts.acceptor, texts.accepted, ...(hasPromises ? [texts.promised] : [])];
  const rows = acceptors.map(
    ({ node, accepted, promised }) => html`<tr>
      <th scope="row">${node}</th>
      <td>${accepted ?? texts.nothing}</td>
      ${hasPromises ? html`<td>${promised ?? texts.notGiven}</td>` : nothing}
    </tr>`,
  );
  return html`<table>
    <thead><tr>${headings.map((text) => html`<th scope="col">${text}</th>`)}</tr></thead>
    <tbody>${rows}</tbody>
  </table>`;
}

/** @param {Acts} acts */
function prediction(acts) {
  const reveal = (/** @type {boolean | null} */ guess) => () => advance(acts, { guess, isRevealed: true });
  return html`
    <h3 id="reach-step" tabindex="-1">${texts.predict}</h3>
    <p class="reach-row">
      <button data-action="reach-yes" @click=${reveal(true)}>${texts.yes}</button>
      <button data-action="reach-no" @click=${reveal(false)}>${texts.no}</button>
      <button class="link" data-action="reach-skip" @click=${reveal(null)}>${texts.skip}</button>
    </p>
  `;
}

/** @param {Reach} reach @param {Acts} acts */
function result({ answer, guess }, acts) {
  const history = answer.history.map((/** @type {{text: string}} */ ballot) => ballot.text);
  const watch = () => {
    // The list of lessons may be open behind the sheet, and would hide the run.
    acts.update(left);
    return acts.openSandbox(recipe(answer.recipe), 0);
  };
  return html`
    ${guess === null ? nothing : feedback(guess, answer)}
    <h3 id="reach-step" tabindex="-1" data-possible=${answer.possible}>${answer.headline}</h3>
    ${answer.disagreement ? html`<p data-note="disagreement">${answer.disagreement}</p>` : nothing}
    <p>${answer.explanation.join(" ")}</p>
    ${folded(texts.history, history)} ${folded(texts.assumptions, answer.assumptions)}
    <p class="reach-row">
      ${answer.possible ? html`<button class="primary" data-action="reach-watch" @click=${watch}>${texts.watch}</button>` : nothing}
      <button data-action="reach-again" @click=${() => advance(acts, NO_QUESTION)}>${texts.again}</button>
    </p>
  `;
}

/** @param {boolean} guess @param {{possible: boolean, disagreement: string | null}} answer */
function feedback(guess, { possible, disagreement }) {
  if (disagreement) return html`<p data-right="either">${texts.either}</p>`;
  const isRight = guess === possible;
  return html`<p data-right=${isRight}>${isRight ? texts.right : texts.wrong}</p>`;
}

/** @param {string} title @param {string[]} sentences */
function folded(title, sentences) {
  if (sentences.length === 0) return nothing;
  return html`<details><summary>${title}</summary><ul>${sentences.map((text) => html`<li>${text}</li>`)}</ul></details>`;
}
