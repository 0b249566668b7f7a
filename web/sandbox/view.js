// The sandbox's templates: the run's seed and size, the engine's start-up, and the form for a new run.

/** @import {App} from "../state/app.js" */
/** @import {Recipe} from "../state/sandbox.js" */

import { answersOf, OWN_CLASSES } from "../recipe/own_code.js";
import { overlapWarning } from "../log/quorum_wording.js";
import { typed } from "../utils/field.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { prose } from "../utils/prose.js";
import { retryButton } from "../utils/retry.js";
import { words } from "../words.js";
import { eventCount } from "../recipe/positions.js";
import { CONDITION_NAMES, QUORUM_FIELDS, SIZES, recipeOfForm, takesQuorums, usualSize } from "../recipe/recipes.js";
import { currentBranch } from "../state/sandbox.js";
import { sandbox as texts } from "./words.js";

/**
 * @typedef {object} SandboxActs
 * @property {() => void} start the engine
 * @property {(recipe: Recipe) => void} open
 * @property {() => void} making open the form for a new run, or close it
 * @property {() => void} back return to the previous run
 * @property {(name: string, value: string) => void} fill
 */

/** @param {App} app @param {SandboxActs} act */
export function sandboxBeside(app, act) {
  const branch = currentBranch(app.sandbox);
  if (app.timeline === null || branch === null) return nothing;
  const { recipe } = branch;
  return html`
    <span class="chip">${texts.seed} ${recipe.seed}</span>
    ${app.timeline.multi ? html`<span class="chip">${texts.protocols.multi}</span>` : nothing}
    ${recipe.variant === null || answersOf(recipe) ? nothing : html`<span class="chip warn" title=${describeVariant(app, recipe.variant)}>${recipe.variant}</span>`}
    <span class="chip">${words.counted(eventCount(app.timeline), "event")}</span>
    ${app.sandbox.busy === null ? nothing : html`<span class="chip busy-chip" role="status">${app.sandbox.busy}</span>`}
    ${back(app, act)}
    <button data-action="new-run" aria-expanded=${app.sandbox.making} @click=${act.making}>${texts.newRun}</button>
  `;
}

/** The button that returns to the previous run. @param {App} app @param {SandboxActs} act */
function back({ sandbox: { earlier, busy } }, act) {
  if (earlier.length === 0) return nothing;
  const { branches } = earlier[0];
  return html`<button class="back" title=${texts.backHint(branches.length)} ?disabled=${busy !== null} @click=${act.back}>${texts.back}</button>`;
}

/** @param {App} app @param {SandboxActs} act */
export function sandboxStage(app, act) {
  const { sandbox, timeline } = app;
  if (timeline !== null) return sandbox.making ? html`<section class="card start" aria-label=${texts.newRun}>${form(app, act)}</section>` : nothing;
  if (sandbox.needsAnswers !== null) return nothing;
  if (sandbox.opening !== null) return opening(app, sandbox.opening, act);
  return html`
    <section class="card start" aria-labelledby="sandbox-title">
      <h2 id="sandbox-title">${texts.title}</h2>
      <p>${texts.how}</p>
      ${engineState(app, act)} ${sandbox.engine === "missing" ? nothing : form(app, act)}
    </section>
  `;
}

/** The placeholder while a run is being computed. @param {App} app @param {Recipe} recipe @param {SandboxActs} act */
function opening(app, { seed, nodes, commands, scenario }, act) {
  return html`
    <section class="card start opening" aria-labelledby="sandbox-title">
      <h2 id="sandbox-title">${texts.openingTitle}</h2>
      <p>${texts.openingWhat(seed, nodes, commands.length, scenario)}</p>
      ${app.sandbox.engine === "off" ? html`<p class="muted" role="status">${app.sandbox.busy}</p>` : engineState(app, act)}
    </section>
  `;
}

/** @param {App} app @param {SandboxActs} act */
function engineState(app, act) {
  const { sandbox } = app;
  switch (sandbox.engine) {
    case "starting":
      return html`<p class="engine" role="status">
        <progress aria-label=${texts.progress} max="1" .value=${sandbox.progress}></progress>
        <span class="muted">${texts.starting(sandbox.stage, Math.round(sandbox.progress * 100))}</span>
      </p>`;
    case "missing":
      return html`<p class="notice"><strong>${prose(sandbox.stage)}</strong></p>`;
    case "failed":
      // The page's error message may already say the same.
      if (app.trouble === sandbox.stage) return nothing;
      return html`<p class="trouble" role="alert">${sandbox.stage} ${retryButton(app, act.start)}</p>`;
    case "off":
      return html`<p class="muted">${texts.off} <button class="link" @click=${act.start}>${texts.startNow}</button></p>`;
    default:
      return sandbox.busy === null ? nothing : html`<p class="muted" role="status">${sandbox.busy}</p>`;
  }
}

/** @param {App} app @param {SandboxActs} act */
function form(app, act) {
  const { form: filled } = app.sandbox;
  /** @type {[string, string][]} */
  const ownOption = answersOf(app.recipe) && filled.protocol !== "multi" ? [[OWN_CLASSES, texts.ownAnswers]] : [];
  const submit = (/** @type {Event} */ event) => {
    event.preventDefault();
    act.open(recipeOfForm(filled));
  };
  /** @type {(name: string, label: string, usual: string, options: [string, string][]) => unknown} */
  const select = (name, label, usual, options) => html`<span class="field">
    <label class="muted" for="new-${name}">${label}</label>
    <select id="new-${name}" @change=${(/** @type {Event} */ event) => act.fill(name, typed(event))}>
      ${options.map(([key, text]) => html`<option value=${key} .selected=${key === (filled[name] ?? usual)}>${text}</option>`)}
    </select>
  </span>`;
  return html`
    <form class="form new-run" @submit=${submit}>
      ${select("protocol", texts.protocol, "single", Object.entries(texts.protocols))}
      <span class="field">
        <label class="muted" for="new-seed">${texts.seed}</label>
        <input id="new-seed" type="number" min="0" max="999999" .value=${filled.seed ?? "7"} @input=${(/** @type {Event} */ event) => act.fill("seed", typed(event))} />
      </span>
      ${select("nodes", texts.nodes, String(usualSize(filled)), SIZES.map((size) => [String(size), String(size)]))}
      ${select("manual", texts.by, "no", [["no", texts.byItself], ["yes", texts.byHand]])}
      ${filled.manual === "yes" ? nothing : select("conditions", texts.conditions, "calm", CONDITION_NAMES.map((name) => [name, /** @type {any} */ (texts.conditionNames)[name]]))}
      ${filled.protocol === "multi" ? nothing : select("scheme", texts.scheme, "rounds", Object.entries(texts.schemes))}
      ${select("variant", texts.variant, "", [["", texts.correct], ...ownOption, ...variantOptions(app, filled.protocol ?? "single")])}
      ${takesQuorums(filled) ? quorumFields(filled, act) : nothing}
      <button class="primary" data-action="make-run">${texts.make}</button> ${chosenVariant(app)} ${quorumNote(filled)}
    </form>
    <p>${texts.fromTable} <a href="#reach">${words.sheets.reach}</a></p>
  `;
}

/** The browser does not submit a size outside `min` and `max`. @param {Record<string, string>} filled @param {SandboxActs} act */
function quorumFields(filled, act) {
  const { nodes } = recipeOfForm(filled);
  return QUORUM_FIELDS.map(
    (name, index) => html`<span class="field">
      <label class="muted" for="new-${name}">${texts.quorum(index + 1)}</label>
      <input id="new-${name}" class="quorum-size" type="number" min="1" max=${nodes} placeholder=${texts.usualQuorum}
        .value=${filled[name] ?? ""} @input=${(/** @type {Event} */ event) => act.fill(name, typed(event))} />
    </span>`,
  );
}

/** Say why the form's quorum sizes are invalid or unsafe. @param {Record<string, string>} filled */
function quorumNote(filled) {
  const { nodes, quorums } = recipeOfForm(filled);
  const wrong = quorums?.find((size) => !Number.isInteger(size) || size < 1 || size > nodes);
  const note = wrong === undefined ? overlapWarning(quorums, nodes) : texts.badQuorum(wrong, nodes);
  if (note === "") return nothing;
  return html`<p class="small bad quorum-note" role="alert" data-note=${wrong === undefined ? "unsafe" : "invalid"}>${note}</p>`;
}

/**
 * List the variants that have a story, each with its description, or its name until the descriptions have
 * loaded.
 * @param {App} app @param {string} protocol @returns {[string, string][]}
 */
export function variantOptions(app, protocol) {
  const names = new Set((app.stories ?? []).filter((story) => (story.protocol ?? "single") === protocol).map((story) => story.variant).filter((name) => typeof name === "string"));
  const titled = [...names].map((name) => /** @type {[string, string]} */ ([name, describeVariant(app, /** @type {string} */ (name)) || name]));
  return titled.sort((one, other) => (one[1] < other[1] ? -1 : 1));
}

/** Return the description of a variant, or "" if it is not loaded. @param {App} app @param {string} variant @returns {string} */
function describeVariant({ learn }, variant) {
  const found = /** @type {{name: string, change: string}[]} */ (learn.variants ?? []).find(({ name }) => name === variant);
  return found?.change ?? "";
}

/** Describe the selected variant in full, because the select is too narrow for that on a phone. @param {App} app */
function chosenVariant(app) {
  const { variant } = app.sandbox.form;
  if (!variant || variant === OWN_CLASSES) return nothing;
  return html`<p class="small chosen-variant">${describeVariant(app, variant)} <code class="muted">${variant}</code></p>`;
}
