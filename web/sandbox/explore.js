// The "Explore from here" panel, which shows what the model checker can reach from an event.

/** @import {App} from "../state/app.js" */
/** @import {Value} from "../log/types.d.ts" */

import { answersOf, runsOwnCode } from "../recipe/own_code.js";
import { typed } from "../utils/field.js";
import { equal } from "../log/lines.js";
import { valueText } from "../log/values.js";
import { prose } from "../utils/prose.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { sandbox as texts } from "./words.js";

/** The options for each search bound, with the default first. @type {[string, string[]][]} */
export const BOUNDS = [
  ["ballots", ["2", "1", "3", "4"]],
  ["crashes", ["0", "1", "2"]],
  ["disk_faults", ["0", "1"]],
];

/** Return the bounds that the form has selected. @param {Record<string, string>} form */
export const boundsOf = (form) => Object.fromEntries(BOUNDS.map(([name, usual]) => [name, Number(form[name] ?? usual[0])]));

/**
 * @typedef {object} ExploreActs
 * @property {() => void} explore
 * @property {() => void} take open the shortest counterexample as a branch
 * @property {(name: string, value: string) => void} fill
 * @property {() => void} cancel
 */

/** @param {App} app @param {ExploreActs} act */
export function exploration(app, act) {
  const { whatif, busy, engine, form } = app.sandbox;
  if (app.timeline?.multi) return html`<p class="small muted">${app.timeline.multi.words.noExploring}</p>`;
  if (runsOwnCode(app) && !answersOf(app.recipe)) return html`<p class="small muted" data-refused="explore">${prose(texts.noExploringOwnCode)}</p>`;
  if (app.timeline?.quorums) return html`<p class="small muted" data-refused="explore">${prose(texts.noExploringSizes)}</p>`;
  if (engine === "missing") return nothing;
  const exploring = busy === texts.exploring;
  // An answer holds only for the run and the bounds that were searched.
  const isAnswered = whatif !== null && whatif.log === app.timeline?.core && equal(whatif.bounds, boundsOf(form));
  return html`
    <section class="explore" aria-labelledby="explore-title">
      <h3 id="explore-title">${texts.explore}</h3>
      <p class="small muted">${texts.exploreHow}</p>
      <div class="bounds">
        ${BOUNDS.map(
          ([name, options]) => html`<span class="field">
            <label class="muted small" for="bound-${name}">${texts.bounds[name]}</label>
            <select id="bound-${name}" @change=${(/** @type {Event} */ event) => act.fill(name, typed(event))}>
              ${options.toSorted().map((option) => html`<option value=${option} ?selected=${option === (form[name] ?? options[0])}>${option}</option>`)}
            </select>
          </span>`,
        )}
      </div>
      ${exploring
        ? html`<p class="small" role="status">${texts.exploring} <button class="link" @click=${act.cancel}>${texts.stop}</button></p>`
        : html`<button class="primary" ?disabled=${busy !== null} @click=${act.explore}>${texts.exploreNow(app.cursor + 1)}</button>`}
      ${isAnswered && !exploring ? answer(whatif.answer, whatif.at, act) : nothing}
    </section>
  `;
}

/** @param {any} found the result of paxos/whatif @param {number} at @param {ExploreActs} act */
function answer(found, at, act) {
  const bad = found.verdict === "can go wrong" || found.verdict === "already wrong";
  const mark = bad ? "violated" : found.verdict === "unknown" ? "unknown" : "ok";
  const values = /** @type {Value[]} */ (found.can_choose ?? []).map(valueText);
  return html`
    <div class="answer answer-${mark}" role="status">
      <p class="muted small">${texts.answerAt(at + 1)}</p>
      <p><strong>${headline(found)}</strong></p>
      <p>${capital(found.sentence ?? "")}</p>
      <dl class="small">
        ${found.chosen == null ? nothing : html`<div><dt>${texts.already}</dt><dd>${valueText(found.chosen)}</dd></div>`}
        <div><dt>${found.complete ? texts.can : texts.canSeen}</dt><dd>${values.length === 0 && !found.any_other ? (found.complete ? texts.none : texts.noneSeen) : [...values, ...(found.any_other ? [values.length === 0 ? texts.any : texts.anyOther] : [])].join(", ")}</dd></div>
        <div><dt>${texts.looked}</dt><dd>${texts.states(found.states ?? 0)}${found.complete ? `, ${texts.complete}` : `, ${texts.notComplete}`}</dd></div>
      </dl>
      ${way(found, act)}
    </div>
  `;
}

/**
 * Summarise the result. If the search hit its state limit, say how many ballots were fully searched.
 * @param {any} found
 */
function headline({ verdict, complete, ballots_searched: searched }) {
  if (verdict === "safe within bounds" && !complete) return texts.safeWith(searched);
  return texts.verdicts[verdict] ?? verdict;
}

/** Render the shortest counterexample. @param {any} found @param {ExploreActs} act */
function way(found, act) {
  if (!Array.isArray(found.way) || found.way.length === 0) return nothing;
  return html`
    <h4>${texts.way}</h4>
    <ol class="small way">
      ${found.way.map((/** @type {unknown} */ step) => html`<li>${String(step)}</li>`)}
    </ol>
    ${found.branch
      ? html`<p class="small muted">${found.branch.after > 0 ? texts.takeHow : texts.takeAlone}</p>
          <button @click=${act.take}>${found.branch.after > 0 ? texts.openShortest : texts.openAlone}</button>`
      : html`<p class="small muted">${texts.noWay} ${prose(capital(found.no_branch ?? ""))}</p>`}
  `;
}

/** @param {string} text */
function capital(text) {
  return text === "" ? "" : `${text[0].toUpperCase()}${text.slice(1)}${/[.?!]$/.test(text) ? "" : "."}`;
}
