// The side panel "Find", which searches for messages by pattern.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Timeline, Flight} from "../log/timeline.js" */
/** @import {Wrong} from "./query.js" */
/** @import {Find} from "../state/find.js" */
/** @import {Found} from "./search.js" */

import { typed } from "../utils/field.js";
import { reworded } from "../log/quorum_wording.js";
import { canMiss } from "../log/quorums.js";
import { shortText, styleOf } from "../log/values.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { timeOf } from "../spacetime/time.js";
import { words as base } from "../words.js";
import { edited, queryForm } from "./form.js";
import { parseQuery } from "./query.js";
import { matches } from "./search.js";
import { SHOWN_FIRST } from "../state/find.js";
import { findWords as words } from "./words.js";

/** @param {Partial<Find>} part @returns {(app: App) => App} */
const changed = (part) => (app) => ({ ...app, find: { ...app.find, ...part } });

/** @param {App} app @param {Acts} acts @returns {unknown} */
export function findPanel(app, acts) {
  const { find } = app;
  const timeline = /** @type {Timeline} */ (app.timeline);
  const write = (/** @type {string} */ text) => acts.update(changed({ text, shown: SHOWN_FIRST }));
  const found = matches(timeline, find.text);
  const pattern = words.patterns.find(({ query }) => query === find.text);
  // The explanations assume that the quorums of the two phases overlap.
  const teaches = canMiss(timeline.quorums, timeline.members.length) ? undefined : pattern?.teaches;
  return html`
    <section class="find stack" aria-labelledby="find-title">
      <h2 id="find-title">${words.title}</h2>
      ${timeline.multi ? html`<p class="small muted">${timeline.multi.words.searched(timeline.multi.name)}</p>` : nothing}
      <label class="visually-hidden" for="find-text">${words.query}</label>
      <input
        id="find-text"
        type="search"
        autocomplete="off"
        autocapitalize="off"
        spellcheck="false"
        placeholder=${words.hint}
        aria-describedby="find-error find-how"
        aria-invalid=${found.error === null ? "false" : "true"}
        .value=${find.text}
        @input=${(/** @type {Event} */ event) => write(typed(event))}
        @keydown=${(/** @type {KeyboardEvent} */ event) => event.key === "Enter" && step(app, acts, found, event.shiftKey ? -1 : 1)}
      />
      <div id="find-error" role="status">${found.error === null ? nothing : wrong(find.text, found.error)}</div>
      <label class="find-preset"
        ><span class="muted">${words.presets}</span>
        <select @change=${(/** @type {Event} */ event) => typed(event) !== "" && write(typed(event))}>
          <option value="" .selected=${pattern === undefined}>${words.choosePreset}</option>
          ${words.patterns.map(({ name, query }) => html`<option value=${query} .selected=${query === find.text}>${name}</option>`)}
        </select>
      </label>
      ${teaches === undefined ? nothing : html`<p class="find-teaches">${reworded(timeline, teaches)}</p>`}
      <details .open=${find.form} @toggle=${(/** @type {Event} */ event) => acts.update(changed({ form: /** @type {HTMLDetailsElement} */ (event.target).open }))}>
        <summary>${words.form}</summary>
        <p class="small muted" id="find-how">${words.how}</p>
        ${find.form ? queryForm(timeline, parseQuery(find.text).query, (change) => write(edited(acts.get().find.text, change))) : nothing}
      </details>
      ${found.mask !== null ? results(app, acts, found) : nothing}
    </section>
  `;
}

/** Render a syntax error and its position. @param {string} text @param {Wrong} error */
function wrong(text, { at, length, text: reason }) {
  const part = text.slice(at, at + length);
  return html`<p class="find-wrong">${words.errorAt(at, reason)}</p>
    <p class="find-where" aria-hidden="true">${text.slice(0, at)}<mark>${part === "" ? "␣" : part}</mark>${text.slice(at + length)}</p>`;
}

/** @param {App} app @param {Acts} acts @param {Found} found @param {1 | -1} direction */
function step(app, acts, found, direction) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const places = found.hits.map((hit) => timeline.flight(hit[0]).sent);
  const next = direction > 0 ? places.find((at) => at > app.cursor) : places.findLast((at) => at < app.cursor);
  if (next !== undefined) acts.go(next);
}

/** @param {App} app @param {Acts} acts @param {Found} found */
function results(app, acts, found) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const { find } = app;
  const { hits } = found;
  const shown = hits.slice(0, find.shown);
  return html`
    <p class="find-count" role="status"><strong>${words.found(hits.length, found.stopped)}</strong></p>
    ${hits.length === 0
      ? nothing
      : html`
          <div class="find-steps row">
            <button @click=${() => step(app, acts, found, -1)}>${words.previous}</button>
            <button @click=${() => step(app, acts, found, 1)}>${words.next}</button>
          </div>
          <label class="field"
            ><input
              type="checkbox"
              .checked=${find.only}
              @change=${(/** @type {Event} */ event) => acts.update(changed({ only: /** @type {HTMLInputElement} */ (event.target).checked }))}
            />
            ${words.only}</label
          >
          <ol class="plain find-hits" aria-label=${words.results}>
            ${shown.map((hit) => html`<li>${hit.map((place) => message(timeline, timeline.flight(place), app.cursor, acts.go))}</li>`)}
          </ol>
          ${hits.length > shown.length
            ? html`<button class="link" @click=${() => acts.update(changed({ shown: find.shown + 200 }))}>${words.more(hits.length - shown.length)}</button>`
            : nothing}
        `}
  `;
}

/** @param {Timeline} timeline @param {Flight} flight @param {number} cursor @param {(at: number) => void} go */
function message(timeline, flight, cursor, go) {
  const style = flight.value === null ? null : styleOf(timeline.values, flight.value);
  const report = flight.accepted;
  const old = report === null ? null : styleOf(timeline.values, report.value);
  return html`
    <button class="find-hit kind-${flight.kind}" aria-current=${flight.sent === cursor ? "true" : "false"} @click=${() => go(flight.sent)}>
      <span class="time">${timeOf(timeline, flight.sent)}</span>
      <span>
        <strong>${base.messageName(flight)}</strong> ${flight.ballot ?? ""}
        <span class="visually-hidden">${words.from}</span> ${flight.source} <span aria-hidden="true">→</span>
        <span class="visually-hidden">${words.to}</span> ${flight.to}
        ${style === null ? nothing : html`<span class="swatch v${style.index}" aria-hidden="true">${style.letter}</span> ${words.carries(shortText(/** @type {any} */ (flight.value)))}`}
        ${report === null || old === null
          ? nothing
          : html`<span class="swatch v${old.index}" aria-hidden="true">${old.letter}</span> ${words.reports(shortText(report.value), report.ballot)}`}
        ${flight.promised === null ? nothing : words.promised(flight.promised)}
        ${flight.fate === "received" ? nothing : html`<span class="find-fate">✕ ${base.fates[flight.fate]}</span>`}
      </span>
    </button>
  `;
}
