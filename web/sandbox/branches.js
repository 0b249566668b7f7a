// The list of a run's branches. Each row shows the fork, the first difference, chosen values and violations,
// on an axis that all rows share.

/** @import {App} from "../state/app.js" */
/** @import {Branch} from "../state/sandbox.js" */

import { canCompare } from "../compare/sides.js";
import { styleOf } from "../log/values.js";
import { typed } from "../utils/field.js";
import { html, nothing, svg } from "../vendor/lit-html/lit-html.js";
import { eventCount, positionOf, violationsOf } from "../recipe/positions.js";
import { shownBranch } from "../state/sandbox.js";
import { sandbox as texts } from "./words.js";

const WIDTH = 1000;
const HEIGHT = 22;

/**
 * @typedef {object} BranchActs
 * @property {(branch: Branch, cursor?: number) => void} show at the same cursor, unless one is given
 * @property {(id: number) => void} drop
 * @property {() => void} restore the branch that was deleted last
 * @property {(id: number, name: string) => void} rename
 * @property {(branch: Branch) => void} compare
 * @property {(at: number) => void} go
 * @property {(id: number | null) => void} naming
 */

/** @param {App} app @param {BranchActs} act */
export function branchRows(app, act) {
  const { branches, deleted } = app.sandbox;
  if (branches.length < 2 && deleted.length === 0) return nothing;
  const most = Math.max(...branches.map((branch) => eventCount(branch.timeline)));
  return html`
    <section class="branches" aria-label=${texts.branches}>
      <ol class="plain">
        ${branches.length < 2 ? nothing : ordered(branches).map(([branch, depth]) => row(app, branch, depth, most, act))}
      </ol>
      ${deleted.length === 0 ? nothing : html`<button class="link" id="restore-branch" @click=${act.restore}>${texts.restoreOne(deleted[0].branch.name)}</button>`}
    </section>
  `;
}

/** The stage's one-line form of the list: the branch that is shown, and the way back to its parent. @param {App} app @param {BranchActs} act */
export function branchBar(app, act) {
  const { branches } = app.sandbox;
  const shown = shownBranch(app);
  if (shown === null || branches.length < 2) return nothing;
  const parent = branches.find(({ id }) => id === shown.parent);
  const choose = (/** @type {Event} */ event) => act.show(branches.find(({ id }) => String(id) === typed(event)) ?? shown);
  return html`<div class="branch-bar" role="status">
    <select aria-label=${texts.shownBranch} @change=${choose}>
      ${ordered(branches).map(([{ id, name }]) => html`<option value=${id} .selected=${id === shown.id}>${name}</option>`)}
    </select>
    ${parent === undefined
      ? nothing
      : html`<span class="muted">${texts.forkedAfter(shown.at)}</span>
          <button class="link" @click=${() => act.show(parent, shown.at)}>${texts.backToParent(parent.name)}</button>`}
  </div>`;
}

/** Order the branches depth-first, each with its depth. @param {Branch[]} branches @returns {[Branch, number][]} */
function ordered(branches) {
  /** @type {(parent: number | null, depth: number) => [Branch, number][]} */
  const under = (parent, depth) =>
    branches.filter((branch) => branch.parent === parent).flatMap((branch) => [/** @type {[Branch, number]} */ ([branch, depth]), ...under(branch.id, depth + 1)]);
  return under(null, 0);
}

/** @param {App} app @param {Branch} branch @param {number} depth @param {number} most @param {BranchActs} act */
function row(app, branch, depth, most, act) {
  const { sandbox } = app;
  const current = branch.id === sandbox.current;
  const parent = sandbox.branches.find((one) => one.id === branch.parent);
  return html`
    <li class=${current ? "current" : ""}>
      <span class="branch-name depth-${Math.min(depth, 4)}">
        ${sandbox.naming === branch.id ? naming(branch, sandbox.branches, act) : html`<button class="link" aria-current=${current} title=${texts.show(branch.name, eventCount(branch.timeline))} @click=${() => act.show(branch)}>${branch.name}</button>`}
      </span>
      ${picture(app, branch, most, current)}
      <span class="branch-acts">
        <button class="small-button" data-action="rename" aria-label=${texts.renameOne(branch.name)} title=${texts.rename} @click=${() => act.naming(branch.id)}>✎</button>
        ${current || !canCompare(branch.timeline) ? nothing : html`<button class="small-button" aria-label=${texts.compareOne(branch.name)} title=${texts.compare} @click=${() => act.compare(branch)}>⇄</button>`}
        <button class="small-button" aria-label=${texts.dropOne(branch.name)} title=${texts.drop} @click=${() => act.drop(branch.id)}>✕</button>
      </span>
      ${current && parent !== undefined ? origin(branch, parent, act) : nothing}
    </li>
  `;
}

/** @param {Branch} branch @param {Branch[]} branches @param {BranchActs} act */
function naming(branch, branches, act) {
  const done = (/** @type {Event} */ event) => {
    event.preventDefault();
    const form = /** @type {HTMLFormElement} */ (event.target);
    act.rename(branch.id, /** @type {HTMLInputElement} */ (form.elements.namedItem("name")).value);
    // The field is about to disappear.
    /** @type {HTMLElement | null | undefined} */ (form.closest("li")?.querySelector("[data-action=rename]"))?.focus();
  };
  const check = (/** @type {Event} */ event) => {
    const isUsed = branches.some(({ id, name }) => id !== branch.id && name === typed(event).trim());
    /** @type {HTMLInputElement} */ (event.target).setCustomValidity(isUsed ? texts.nameUsed : "");
  };
  const key = (/** @type {KeyboardEvent} */ event) => {
    if (event.key !== "Escape") return;
    // The field loses the focus next, which would save the typed name.
    /** @type {HTMLInputElement} */ (event.target).value = branch.name;
    act.naming(null);
  };
  // A name that another branch has stays in the field.
  const left = (/** @type {Event} */ event) => {
    if (/** @type {HTMLInputElement} */ (event.target).validity.valid) act.rename(branch.id, typed(event));
  };
  return html`<form @submit=${done}><input name="name" type="text" maxlength="40" aria-label=${texts.name} .value=${branch.name} @input=${check} @keydown=${key} @blur=${left} /></form>`;
}

/** Describe the fork in words, with links to it and to the first difference. @param {Branch} branch @param {Branch} parent @param {BranchActs} act */
function origin(branch, parent, act) {
  return html`<p class="small muted branch-origin">
    ${texts.forkText(branch.at, branch.divergence, parent.name)}
    <button class="link" @click=${() => act.go(Math.max(branch.at, 0))}>${texts.goFork}</button>
    ${branch.divergence < 0 ? nothing : html` · <button class="link" @click=${() => act.go(branch.divergence)}>${texts.goDifference}</button>`}
  </p>`;
}

/** @param {App} app @param {Branch} branch @param {number} most @param {boolean} current */
function picture(app, branch, most, current) {
  const { timeline } = branch;
  const x = (/** @type {number} */ at) => (at / Math.max(most - 1, 1)) * (WIDTH - 12) + 6;
  const end = x(eventCount(timeline) - 1);
  const from = branch.parent === null ? x(0) : x(Math.max(branch.at, 0));
  const violated = violationsOf(timeline).map(x);
  return html`
    <svg class="branch-picture" viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" aria-hidden="true">
      ${branch.parent === null ? nothing : svg`<line class="shared" x1=${x(0)} x2=${from} y1="11" y2="11" />`}
      <line class="own" x1=${from} x2=${end} y1="11" y2="11" />
      ${branch.parent === null ? nothing : svg`<line class="fork" x1=${from} x2=${from} y1="1" y2="21" />`}
      ${branch.divergence < 0 ? nothing : svg`<path class="differs" d="M${x(branch.divergence)} 4 l5 7 l-5 7 l-5 -7 z" />`}
      ${(timeline.multi ? [] : timeline.chosen).map(({ at, value }) => svg`<rect class="v${styleOf(timeline.values, value).index} chosen-mark" x=${x(at) - 5} y="5" width="10" height="12" />`)}
      ${violated.map((at) => svg`<path class="violation-mark" d="M${at - 5} 5 l10 12 M${at + 5} 5 l-10 12" />`)}
      ${current ? svg`<line class="cursor" x1=${x(positionOf(app))} x2=${x(positionOf(app))} y1="0" y2=${HEIGHT} />` : nothing}
    </svg>
  `;
}
