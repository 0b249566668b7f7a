// The list of broken variants with its filter, and the actions that open the two lists.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Variant} from "./variants.js" */

import { typed } from "../utils/field.js";
import { retryButton } from "../utils/retry.js";
import { getJson } from "../log/loader.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { LESSONS } from "../lessons/guides.js";
import { NO_RESULT, learned, left } from "../state/learn.js";
import { resultOf } from "../state/progress.js";
import { interrupted } from "../state/playback.js";
import { liveStep } from "./next_steps.js";
import { filtered, showsEditor, storyOf } from "./variants.js";
import { words } from "./words.js";

/** Open the list of lessons. Its link is `#lessons`. @param {Acts} acts */
export function openLessons(acts) {
  openList(acts, "lessons");
}

/** Open the list of broken variants, and load it if necessary. Its link is `#variants`. @param {Acts} acts */
export function openVariants(acts, isFixing = false) {
  acts.update((now) => learned(now, { isFixing }));
  openList(acts, "variants");
  void readVariants(acts);
}

/** @param {Acts} acts @param {"lessons" | "variants"} page */
function openList(acts, page) {
  acts.update((now) => learned({ ...interrupted(now), sheet: null }, { page, arrived: "", trouble: null }));
  scrollTo({ top: 0 });
}

/** Return whether the open page has no run to show, and so fills the window: a list, the editor, or a variant without a story. @param {App} app */
export function isList(app) {
  const { page, variants, repair } = app.learn;
  if (page === "write" || showsEditor(app)) return !repair.showsRun;
  return page === "lessons" || page === "variants" || (page === "variant" && variants !== null && storyOf(app) === null);
}

/** Load variants.json, unless it is already loaded. @param {Acts} acts */
export async function readVariants(acts) {
  if (acts.get().learn.variants !== null) return;
  try {
    const table = await getJson("variants.json");
    const found = /** @type {unknown} */ (table?.variants);
    if (!Array.isArray(found)) throw new Error(words.noVariants);
    acts.update((now) => learned(now, { variants: [...found, ...(table.multi_variants ?? [])], trouble: null }));
  } catch (error) {
    const sentence = error instanceof Error && error.message !== "" ? error.message : words.noVariants;
    acts.update((now) => learned(now, { trouble: sentence }));
  }
}

/** Show why a page's data or story could not be loaded. Once the error is cleared, drawn.js loads it again. @param {App} app @param {Acts} acts */
export function loadError(app, acts) {
  const { page, trouble } = app.learn;
  if (trouble === null) return nothing;
  const retry = () => {
    acts.update((now) => learned(now, { trouble: null }));
    if (page === "variants" || page === "variant") void readVariants(acts);
  };
  return html`<p class="reveal warn"><span role="alert">${trouble}</span> ${retryButton(app, retry)}</p>`;
}

/**
 * Open one variant, by default at the harm in its default story.
 * @param {Acts} acts @param {string} variant @param {Partial<Pick<App["learn"], "story" | "aspect">>} [shown]
 */
export function openVariant(acts, variant, { story = "", aspect = "harm" } = {}) {
  acts.update((now) => {
    const { repair } = now.learn;
    return learned(now, { page: "variant", variant, story, aspect, arrived: "", trouble: null, repair: { ...repair, ...NO_RESULT, open: false } });
  });
  // The list may have been scrolled down.
  scrollTo({ top: 0 });
  void readVariants(acts);
}

/** @param {App} app @param {Acts} acts */
export function list(app, acts) {
  const { variants, filter, trouble } = app.learn;
  const shown = variants === null ? [] : filtered(variants, filter);
  return html`
    <section class="stage gallery variants" aria-labelledby="guide-title">
      <div class="guide-head">
        <h2 id="guide-title" tabindex="-1"><span class="guide-name">${words.variantsTitle}</span></h2>
        <span class="spacer"></span>
        <button class="guide-close" @click=${() => acts.update(left)}>${words.leave}</button>
      </div>
      <p class="muted">${words.variantsIntro}</p>
      ${loadError(app, acts)}
      ${variants === null
        ? trouble === null
          ? html`<p role="status">${words.loadingVariants}</p>`
          : nothing
        : html`${filters(app, acts, variants)}
            <p class="small muted" role="status">${words.variantCount(shown.length, variants.length)}</p>
            ${shown.length === 0
              ? html`<p>${words.noVariant}</p>`
              : offered(shown, acts)}`}
      ${liveStep()}
    </section>
  `;
}

/** @param {App} app @param {Acts} acts @param {Variant[]} variants */
function filters(app, acts, variants) {
  const { filter } = app.learn;
  const set = (/** @type {Partial<typeof filter>} */ part) =>
    acts.update((now) => learned(now, { filter: { ...now.learn.filter, ...part } }));
  const rules = [...new Map(variants.map((one) => [one.breaks, one.rule_label]))].sort();
  const lessons = LESSONS.filter(({ id }) => variants.some((one) => one.lesson === id));
  return html`
    <div class="variant-filter">
      <span class="field">
        <label for="variant-text">${words.findVariant}</label>
        <input
          id="variant-text"
          type="search"
          placeholder=${words.findVariantHint}
          .value=${filter.text}
          @input=${(/** @type {Event} */ event) => set({ text: typed(event) })}
        />
      </span>
      <span class="field">
        <label for="variant-rule">${words.violates}</label>
        <select id="variant-rule" @change=${(/** @type {Event} */ event) => set({ rule: typed(event) })}>
          <option value="" ?selected=${filter.rule === ""}>${words.any}</option>
          ${rules.map(([rule, label]) => html`<option value=${rule} ?selected=${filter.rule === rule}>${label}</option>`)}
        </select>
      </span>
      <span class="field">
        <label for="variant-insight">${words.lessonFilter}</label>
        <select id="variant-insight" @change=${(/** @type {Event} */ event) => set({ insight: typed(event) })}>
          <option value="" ?selected=${filter.insight === ""}>${words.any}</option>
          ${lessons.map(({ id }) => html`<option value=${id} ?selected=${filter.insight === id}>${words.lessons[id].title}</option>`)}
        </select>
      </span>
    </div>
  `;
}

/** Render variants as cards. @param {Variant[]} variants @param {Acts} acts */
export function offered(variants, acts) {
  const cards = (/** @type {Variant[]} */ some) => html`<ul class="plain variant-list">${some.map((one) => entry(one, acts))}</ul>`;
  const single = variants.filter((one) => one.protocol !== "multi");
  const multi = variants.filter((one) => one.protocol === "multi");
  return html`${single.length === 0 ? nothing : cards(single)} ${multi.length === 0 ? nothing : html`<h3>${words.multiVariants}</h3>${cards(multi)}`}`;
}

/** @param {Variant} variant @param {Acts} acts */
function entry(variant, acts) {
  return html`<li>
    <button class="run variant" @click=${() => openVariant(acts, variant.name)}>
      <strong>${variant.name}</strong>
      <span>${variant.change}</span>
      <span class="small variant-facts">${facts(variant)} ${fixMark(variant)}</span>
      <span class="small muted">${variant.protocol === "multi" ? variant.consequence : `${words.seenIn} ${variant.seen_in}`}</span>
    </button>
  </li>`;
}

/** @param {Variant} variant */
function fixMark({ name }) {
  const result = resultOf(`fix-${name}`);
  if (result === undefined) return nothing;
  return html`<span class=${result === "solved" ? "good" : "muted"} data-result=${result}>${words.results[result]}</span>`;
}

/** Render the violated rule, and the protocol or the length of the shortest counterexample. @param {Variant} variant */
export function facts(variant) {
  return html`<span class="chip violation">${words.violatesRule(variant.rule_label)}</span> <span class="chip">${variant.protocol === "multi" ? words.multiPaxos : counterexample(variant)}</span>`;
}

/** @param {import("./variants.js").SingleVariant} variant */
function counterexample({ steps, breaks, bounds }) {
  if (steps !== null) return words.shortest(steps);
  if (breaks !== "liveness") return words.notReached;
  return bounds === null ? words.mayStall : words.neverChosen;
}
