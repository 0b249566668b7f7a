// The page of one broken variant, beside the ring. It shows either the harm, or the cause with its diff.
// Where the bug occurred, its runs and the evidence of the violation are folded away.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {DiffRow, SingleVariant, Variant} from "./variants.js" */

import { narrate } from "../log/narration.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { recipe as usualRecipe } from "../recipe/recipes.js";
import { intoSandbox } from "./guide.js";
import { facts, loadError, offered, openVariants, openVariant } from "./list.js";
import { repair, repairButton } from "./repair.js";
import { isShown } from "./scenes.js";
import { guided, left } from "../state/learn.js";
import { asSentence, aspectShown, defaultStory, showsEditor, spansSlots, spotsOf, storyOf, variantOf } from "./variants.js";
import { words } from "./words.js";

/** @param {App} app @param {Acts} acts */
export function variantStage(app, acts) {
  const { variants, variant: name, trouble } = app.learn;
  const variant = variantOf(app);
  return html`
    <section class="card stage variant-stage" aria-labelledby="guide-title">
      <div class="guide-head">
        <button @click=${() => openVariants(acts, app.learn.isFixing)}>← ${words.backToVariants}</button>
        <h2 id="guide-title" tabindex="-1"><span class="guide-name">${variant?.name ?? name}</span></h2>
        <button class="guide-close" aria-label=${words.leave} title=${words.leaveTitle} @click=${() => acts.update(left)}>✕</button>
      </div>
      ${loadError(app, acts)}
      ${variant === undefined
        ? html`<p role="status">${variants === null ? (trouble === null ? words.loadingVariants : "") : words.unknownVariant(name)}</p>
            ${variants === null ? nothing : offered(variants, acts)}`
        : description(app, acts, variant)}
    </section>
  `;
}

/** @param {App} app @param {Acts} acts @param {Variant} variant */
function description(app, acts, variant) {
  const isMulti = variant.protocol === "multi";
  const headline = html`<p class="variant-change">${variant.change}</p>`;
  if (!isMulti && showsEditor(app)) return html`${headline} ${repair(app, acts, variant)}`;
  return html`
    ${headline}
    <p class="guide-ways">
      ${aspectButton(app, acts, "harm")} ${aspectButton(app, acts, "cause")}
      ${isMulti ? nothing : repairButton(acts, variant)}
    </p>
    ${explanation(app, variant)}
    ${app.learn.aspect === "cause" ? changedCode(app, variant) : nothing}
    <details class="variant-more" ?data-has-grid=${!spansSlots(variant)}>
      <summary>${words.moreAboutVariant}</summary>
      ${background(app, acts, variant)}
    </details>
  `;
}

/** Render the diff, which is folded for a student who has come to fix the bug. @param {App} app @param {Variant} variant */
function changedCode(app, variant) {
  if (!app.learn.isFixing || variant.protocol === "multi") return change(variant);
  return html`<details class="hidden-change"><summary>${words.showChange}</summary>${change(variant)}</details>`;
}

/** @param {App} app @param {Acts} acts @param {Variant} variant */
function background(app, acts, variant) {
  const isMulti = variant.protocol === "multi";
  return html`
    <div class="variant-columns">
      <p class="small variant-facts">${facts(variant)}</p>
      <div>
        ${isMulti ? html`<h3>${words.consequenceTitle}</h3><p class="small">${variant.consequence}</p>` : html`<h3>${words.seenIn} ${variant.seen_in}</h3>`}
        <p class="small">${variant.story}</p>
        ${variant.lesson === null ? nothing : lessonLink(acts, variant.lesson)}
      </div>
      <div>${stories(app, acts, variant)} ${evidence(app, acts)} ${isMulti ? nothing : modelResults(variant)}</div>
    </div>
  `;
}

/** @param {App} app @param {Acts} acts @param {App["learn"]["aspect"]} aspect */
function aspectButton(app, acts, aspect) {
  const story = storyOf(app);
  return html`<button
    data-aspect=${aspect}
    aria-pressed=${app.learn.aspect === aspect}
    ?disabled=${story !== null && !isShown(app, story)}
    @click=${() => acts.update((now) => aspectShown(now, aspect))}
  >${words.aspects[aspect]}</button>`;
}

/** Describe the harm or the cause in the displayed run. @param {App} app @param {Variant} variant */
function explanation(app, variant) {
  if (!isShown(app, storyOf(app) ?? "")) return nothing;
  const { aspect } = app.learn;
  const described = storyOf(app) === defaultStory(variant.stories) ? words.described[variant.name] : undefined;
  const spot = spotsOf(app)[aspect];
  const text = described?.[aspect] ?? spot?.text ?? (aspect === "harm" ? words.noHarmYet : variant.change);
  return html`<p class="variant-aspect" aria-live="polite" aria-atomic="true" data-at=${spot?.at ?? nothing}>${asSentence(text)}</p>`;
}

/** @param {Acts} acts @param {string} lesson its ID */
function lessonLink(acts, lesson) {
  const openLesson = () => acts.update((now) => guided(now, "exhibit", lesson, 0));
  return html`<p class="small"><button class="link" data-lesson=${lesson} @click=${openLesson}>${words.relatedLesson(words.lessons[lesson].title)}</button></p>`;
}

/** The sign and the screen-reader text of each kind of diff row, so that colour is not the only cue. @type {Record<DiffRow[0], [string, string]>} */
const MARKS = { same: [" ", words.sameAs], add: ["+", words.added], del: ["−", words.removed] };

/** @param {Variant} variant */
function change(variant) {
  const count = (/** @type {DiffRow[0]} */ kind) => variant.diff.filter(([one]) => one === kind).length;
  const note = noteOn(variant);
  const where = variant.protocol === "multi" ? null : variant.where;
  return html`
    <h3>${words.changeTitle} ${where === null ? nothing : html`<span class="muted small">${where}</span>`}</h3>
    <div class="diff" role="region" tabindex="0" aria-label=${words.diffLabel(count("add"), count("del"))}>
      ${variant.diff.map(([kind, text]) => {
        const [mark, label] = MARKS[kind];
        return html`<div class="diff-row ${kind}"><span class="diff-mark" aria-hidden="true">${mark}</span>${kind === "same" ? nothing : html`<span class="visually-hidden">${label}: </span>`}<code>${text}</code></div>`;
      })}
    </div>
    ${note === undefined ? nothing : html`<p class="small muted diff-note">${note}</p>`}
  `;
}

/** Explain when the changed code runs, unless it simply replaces a handler. @param {Variant} variant @returns {string | undefined} */
function noteOn(variant) {
  if (variant.diff.some(([kind, text]) => kind === "add" && text.includes("super()."))) return words.wraps;
  return variant.protocol === "multi" ? undefined : words.hooks[variant.handlers?.[0]?.correct?.name ?? ""];
}

/** @param {SingleVariant} variant */
function modelResults(variant) {
  const sentences = variant.smallest ?? [];
  if (sentences.length === 0) return nothing;
  return html`
    <h3>${words.boundTitle}</h3>
    <ul class="plain small bound">
      ${sentences.map((sentence) => html`<li>${sentence}</li>`)}
    </ul>
  `;
}

/** @param {App} app @param {Acts} acts @param {Variant} variant */
function stories(app, acts, variant) {
  const shown = storyOf(app);
  return html`
    <h3>${words.storiesTitle}</h3>
    ${variant.stories.length === 0
      ? html`<p class="small">${words.noStories}</p>`
      : html`<p class="guide-ways" role="group" aria-label=${words.storiesTitle}>
          ${variant.stories.map(
            (name) =>
              html`<button aria-pressed=${name === shown} @click=${() => openVariant(acts, variant.name, { story: name })}>
                ${words.storyName(name)}
              </button>`,
          )}
        </p>`}
    <p class="guide-ways">
      ${shown === null || !isShown(app, shown)
        ? nothing
        : html`<button @click=${() => acts.go(0)}>${words.atStart}</button>`}
      <button data-learn="sandbox" ?disabled=${shown !== null && app.stories === null} @click=${() => void intoSandbox(acts, recipeOf(app, variant, shown))}>${words.forkIt}</button>
    </p>
  `;
}

/**
 * Build the sandbox recipe of the displayed run. Its seed and node count come from
 * the list of stories, so the button stays disabled until that list has loaded.
 * @param {App} app @param {Variant} variant @param {string | null} shown
 */
function recipeOf(app, variant, shown) {
  const story = app.stories?.find((one) => one.name === shown);
  const scenario = story?.scenario ?? (shown === null ? null : shown.replace("--", "/"));
  const manual = /** @type {any} */ (story)?.manual ?? shown?.match(/-(shortest|by-hand)$/) !== null;
  return usualRecipe({
    seed: story?.seed ?? 7,
    nodes: story?.nodes ?? (variant.protocol === "multi" ? undefined : variant.bounds?.nodes) ?? 5,
    ...(variant.protocol === "multi" ? { protocol: variant.protocol } : {}),
    variant: variant.name,
    manual: scenario === null ? false : manual,
    scenario,
  });
}

/** Return a numbered rule with its name, such as "R1 (promise kept)". @param {Timeline} timeline @param {string} rule */
export function ruleLabel({ verdict }, rule) {
  const title = verdict?.rules.find((one) => one.rule === rule)?.title;
  return title !== undefined && /^R\d/.test(rule) ? `${rule} (${title})` : rule;
}

/** The maximum number of violations listed, as in the terminal. */
const SHOWN = 5;

/** Render each violation with links to the events that prove it. @param {App} app @param {Acts} acts */
function evidence(app, acts) {
  const { timeline } = app;
  const story = storyOf(app);
  if (timeline === null || story === null || !isShown(app, story)) return nothing;
  const violations = timeline.verdict?.violations ?? [];
  if (violations.length === 0) return html`<h3>${words.quotedTitle}</h3><p class="small">${words.noViolation}</p>`;
  return html`
    <h3>${words.quotedTitle}</h3>
    <ul class="plain violations">
      ${violations.slice(0, SHOWN).map(
        (violation) => html`<li data-rule=${violation.rule}>
          <strong>${ruleLabel(timeline, violation.rule)}</strong> ${violation.text}
          <ol class="plain">
            ${violation.events.map(
              (event) => html`<li>
                ${event.at < 0
                  ? html`<span class="muted">${event.name}</span>`
                  : html`<button class="link ${event.at === app.cursor ? "current" : ""}" @click=${() => acts.go(event.at)}>
                      ${narrate(timeline.catalogue, timeline.narratedLine(event.at))}
                    </button>
                    <span class="muted small">${event.name}</span>`}
              </li>`,
            )}
          </ol>
        </li>`,
      )}
    </ul>
    ${violations.length > SHOWN ? html`<p class="small muted">${words.moreViolations(violations.length - SHOWN)}</p>` : nothing}
  `;
}
