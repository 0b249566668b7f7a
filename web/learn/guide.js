// The guide beside the ring: the caption of a tour step or a lesson, its question,
// and the Back and Next buttons. The rest of the page shows the scene.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Place} from "../lessons/guides.js" */

import { violationsUpTo } from "../log/timeline.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { CHALLENGES } from "../state/challenges.js";
import { LAST_OPEN_ANSWER, offersScroll } from "./answers_below.js";
import { durable } from "./figure.js";
import { skippedTerms } from "./glossary.js";
import { leadsToWriting, lessonAfter, placeIndex, placesOf, stepsOf } from "../lessons/guides.js";
import { loadError, openVariant, openVariants } from "./list.js";
import { gridInGuide, operationsInGuide } from "./multi_figures.js";
import { askedAgain, learned, left, mayGoOn, movedTo, placeOf, predicted, sceneOf, turned, wentOn } from "../state/learn.js";
import { withTerms } from "./terms.js";
import { lacksStory } from "./wanted_story.js";
import { words } from "./words.js";
import { scrollToPart } from "./workbench.js";

const LETTERS = ["A", "B", "C", "D"];

/** The layout of guide_layout.css in which the text scrolls between the ring and the pinned buttons. */
const phone = matchMedia("(max-width: 760px) and (orientation: portrait)");

/** @param {App} app @param {Acts} acts */
export function guide(app, acts) {
  const here = placeOf(app);
  if (here === null) return nothing;
  const { page, guideId } = app.learn;
  const answered = here.beat.question === undefined ? undefined : app.learn.answers[here.key];
  const text = wordsOf(page, here);
  const asked = text.questions?.[here.beatNumber] ?? text.question;
  // The answer moves the scene on, so it has its own caption.
  const [headline, caption] = splitHeadline(answered === undefined ? text.beats[here.beatNumber - 1] : (asked?.then ?? ""));
  // A term that occurs in both is marked in the body, where an underline is less intrusive.
  const marked = skippedIn(app, here);
  // The grid gives way to the question if the lesson has another picture: the clients, or the ring.
  const isGridLast = here.beat.operations || here.beat.lock !== undefined || here.beat.hides?.includes("replicas");
  const [inText, forward] = waysOn(app, acts, here);
  const body = withDefinitions(caption, marked);
  return html`
    <section class="stage guide" aria-labelledby="guide-title" data-place=${here.key} ?data-tour=${page === "tour"} data-hides=${here.beat.hides?.join(" ") ?? nothing} ?data-simplified=${here.beat.simplified} ?data-lists=${here.beat.lists !== undefined} ?data-arrived=${app.learn.pending === null && app.learn.arrived === sceneOf(app)?.key}>
      <div class="guide-head">
        ${page === "tour" ? steps(acts, guideId, here) : html`<span class="muted">${words.lesson}</span>`}
        <span class="guide-name">${text.title}</span>
        ${here.beatCount > 1 ? html`<span class="muted small">${words.beat(here.beatNumber, here.beatCount)}</span>` : nothing}
        <button class="guide-close" aria-label=${page === "tour" ? words.leaveTour : words.leaveLesson} title=${words.leaveTitle} @click=${() => acts.update(left)}>✕</button>
      </div>
      ${lacksStory(app) ? loadError(app, acts) : nothing}
      <h2 id="guide-title" class="say" tabindex="-1" aria-live="polite" aria-atomic="true">${withDefinitions(headline, marked)}</h2>
      <div class="guide-text" id="guide-text">
        <p class=${caption === "" ? "visually-hidden" : "caption"} aria-live="polite" aria-atomic="true">${body}</p>
        ${here.beat.figure === "durable" ? durable() : nothing}
        ${operationsInGuide(app, acts)} ${isGridLast ? nothing : gridInGuide(app, acts)}
        ${here.beat.question === undefined || asked === undefined ? nothing : question(app, acts, here, asked)}
        <div role="status">
          ${answered === undefined || asked === undefined ? nothing : revealed(acts, here, asked, answered)} ${lacksStory(app) ? nothing : trouble(app)} ${page === "tour" ? nothing : brokenSoFar(app)}
        </div>
        ${isGridLast ? gridInGuide(app, acts) : nothing}
        ${here.beat.offersChallenge ? opening(acts, here, text, guideId, inText) : nothing}
      </div>
      ${buttons(app, acts, forward)}
    </section>
  `;
}

/** @param {App} app @param {Place} here */
const skippedIn = (app, here) => skippedTerms(here.beat.slot !== undefined, Boolean(app.timeline?.quorums));

/** Return the name of the open tour or lesson, or null if none is open. @param {App} app */
export function guideTitle(app) {
  const here = placeOf(app);
  if (here === null) return null;
  return app.learn.page === "tour" ? words.tourTitle : words.nextLesson(words.lessons[here.id].title);
}

const HEADLINE = /^(.+?[.?])\s+(.*)$/s;

/** Split a caption into its headline, the first sentence, and the rest. @param {string} text @returns {[string, string]} */
function splitHeadline(text) {
  // A line must not break between "slot" and its number.
  const joined = text.replace(/\b(slots?) (?=\d)/gi, "$1\u00a0");
  const [, headline = joined, rest = ""] = HEADLINE.exec(joined) ?? [];
  return [headline, rest];
}

/** Mark the glossary's terms, and emphasise those that the text introduces between asterisks. @param {string} text @param {Set<string>} marked */
function withDefinitions(text, marked) {
  return text.split(/\*([\w -]+)\*/).map((piece, index) => (index % 2 === 0 ? withTerms(piece, marked) : html`<dfn>${withTerms(piece, marked)}</dfn>`));
}

/** @param {string | null} page @param {Place} place */
export function wordsOf(page, { id }) {
  return page === "tour" ? words.tour[id] : words.lessons[id];
}

/** The tour's steps as a row of buttons. @param {Acts} acts @param {string} tour @param {Place} here */
function steps(acts, tour, here) {
  return html`
    <ol class="plain guide-steps" aria-label=${words.progress}>
      ${stepsOf("tour", tour).map(({ id }, index) => {
        const number = index + 1;
        const title = words.goToStep(number, words.tour[id].title);
        return html`<li>
          <button
            class=${number < here.stepNumber ? "past" : ""}
            aria-label=${title}
            title=${title}
            aria-current=${number === here.stepNumber ? "step" : "false"}
            @click=${() => acts.update((now) => movedTo(now, "tour", tour, placeIndex(number)))}
          >
            ${number}
          </button>
        </li>`;
      })}
    </ol>
  `;
}

/** @param {App} app @param {Acts} acts @param {Place} here @param {import("../lessons/intro_words.js").Asked} asked */
function question(app, acts, here, asked) {
  const answer = app.learn.answers[here.key];
  const right = /** @type {import("./scenes.js").Question} */ (here.beat.question).right;
  return html`
    <fieldset class="question" tabindex="-1">
      <legend><strong>${words.predict}:</strong> ${asked.ask}</legend>
      ${asked.answers.map((text, index) => {
        const mark = answer === undefined ? "" : index === right ? "right" : "wrong";
        return html`<button
          class="guess ${mark}"
          aria-pressed=${answer === index}
          aria-disabled=${answer !== undefined}
          @click=${() => acts.update((now) => predicted(now, index))}
        >
          <span class="letter" aria-hidden="true">${mark === "right" ? "✓" : mark === "wrong" ? "✗" : LETTERS[index]}</span>
          <span>${text}</span>
          ${mark === "right" ? html`<span class="muted small">${words.rightAnswer}</span>` : nothing}
          ${answer === index ? html`<span class="muted small">${words.chosenAnswer}</span>` : nothing}
        </button>
        ${answer === undefined ? nothing : html`<p class="reason">${withTerms(asked.why[index], skippedIn(app, here))}</p>`}`;
      })}
    </fieldset>
  `;
}

/** @param {Acts} acts @param {Place} here @param {import("../lessons/intro_words.js").Asked} asked @param {number} answer */
function revealed(acts, here, asked, answer) {
  const right = here.beat.question?.right;
  const verdict = html`<strong class=${right === answer ? "good" : "bad"}>${right === answer ? `✓ ${words.right}` : `✗ ${words.wrong}`}</strong>`;
  // A skipped question gets no verdict. The reason is visible below the answer, and repeated here for screen readers.
  return html`<p class="reveal">
    ${answer < 0 ? nothing : html`${verdict} <span class="visually-hidden">${asked.why[answer]}</span>`}
    <button class="link" data-action="ask-again" @click=${() => acts.update(askedAgain)}>${words.askAgain}</button>
  </p>`;
}

/** Show why the scene could not be opened, if so. @param {App} app */
function trouble(app) {
  const { trouble: sentence } = app.learn;
  return sentence === null ? nothing : html`<p class="reveal warn">${sentence}</p>`;
}

/** List the rules that are violated up to the cursor. @param {App} app */
function brokenSoFar(app) {
  if (app.timeline === null || app.learn.arrived === "") return nothing;
  const titles = new Map(app.timeline.verdict?.rules.map(({ rule, title }) => [rule, title]));
  // The stored title omits that the rule also covers learned values.
  titles.set("agreement", words.agreement);
  const broken = [...new Set(violationsUpTo(app.timeline, app.cursor).map(({ rule }) => `${rule} (${titles.get(rule) ?? ""})`))];
  if (broken.length === 0) return nothing;
  return html`<p class="broken">${words.brokenSoFar} ${broken.map((rule) => html`<span class="chip violation">✗ ${rule}</span> `)}</p>`;
}

/**
 * Show the paper's section and the challenge for the sandbox.
 * @param {Acts} acts @param {Place} here @param {import("../lessons/intro_words.js").StepWords} text
 * @param {string} challenge the guide's name @param {unknown} button the first button below the challenge
 */
function opening(acts, here, text, challenge, button) {
  const { recipe, formerRecipe } = CHALLENGES[challenge];
  const { variant } = formerRecipe ?? recipe;
  return html`
    ${text.section === undefined ? nothing : html`<p class="small muted">${words.paper} ${text.section}</p>`}
    ${text.source === undefined ? nothing : html`<p class="small muted">${text.source}</p>`}
    <div class="challenge">
      <p><strong>${words.challenge}:</strong> ${words.challenges[challenge].goal}</p>
      <p class="guide-ways">
        ${button}
        ${variant === null
          ? html`<button @click=${() => openWholeRun(acts, here.beat.story)}>${words.openWhole}</button>`
          : html`<button @click=${() => openVariant(acts, variant, { aspect: "cause" })}>${words.seeChange}</button>`}
      </p>
    </div>
  `;
}

/** Close the guide and open its story at the start. @param {Acts} acts @param {string} story */
function openWholeRun(acts, story) {
  acts.update(left);
  void acts.openStory(story, 0);
}

/**
 * Close the guide and open the sandbox. If that fails, restore the guide with the error.
 * @param {Acts} acts @param {any} recipe @param {string} [challenge] the name of the guide that sets it
 */
export async function intoSandbox(acts, recipe, challenge = "") {
  const before = acts.get().learn;
  acts.update((now) => learned(left(now), { challenge }));
  try {
    await acts.openSandbox(recipe);
  } catch (error) {
    const sentence = error instanceof Error ? error.message : words.sandboxLater;
    acts.update((now) => learned(now, { ...before, trouble: sentence }));
  }
}

/** @param {App} app @returns {App} */
const allRulesOpened = (app) => ({ ...app, algorithm: { ...app.algorithm, dialog: "all" } });

/**
 * Return the button that goes below a challenge, and the one that goes beside Back. On a phone only the latter is
 * always in view, so there it starts the challenge.
 * @param {App} app @param {Acts} acts @param {Place} here
 */
function waysOn(app, acts, here) {
  const { guideId } = app.learn;
  const forward = forwardButton(app, acts, here);
  if (!here.beat.offersChallenge) return [nothing, forward];
  const start = html`<button class="primary" data-learn="sandbox" @click=${() => intoSandbox(acts, CHALLENGES[guideId].recipe, guideId)}>${words.openSandbox}</button>`;
  return phone.matches && mayGoOn(app) ? [forward, start] : [start, forward];
}

/** @param {App} app @param {Acts} acts @param {Place} here */
function forwardButton(app, acts, here) {
  const { page, guideId, place } = app.learn;
  const next = placesOf(page ?? "", guideId)[place + 1];
  if (!mayGoOn(app)) return skipButton(acts);
  if (next === undefined) return endButton(acts, page, guideId);
  return html`<button class="primary next" aria-disabled=${app.learn.pending === null ? nothing : "true"} @click=${() => acts.update((now) => turned(now, 1))}>
    ${page === "tour" && next.stepNumber !== here.stepNumber ? words.nextStep(words.tour[next.id].title) : words.next} →
  </button>`;
}

/** Show the button that skips an open question, once its answers are in view. @param {Acts} acts */
function skipButton(acts) {
  const press = () => (offersScroll() ? scrollToPart(LAST_OPEN_ANSWER) : acts.update((now) => predicted(now, -1)));
  return html`<button data-action="skip-question" @click=${press}>
    <span class="to-answers">${words.toAnswers} ↓</span><span class="show-answer">${words.show}</span>
  </button>`;
}

/** @param {App} app @param {Acts} acts @param {unknown} forward */
function buttons(app, acts, forward) {
  return html`
    <div class="guide-ways">
      <button ?disabled=${app.learn.place === 0} @click=${() => acts.update((now) => turned(now, -1))}>← ${words.back}</button>
      ${forward}
      <button class="algorithm-python algorithm-all" aria-haspopup="dialog" @click=${() => acts.update(allRulesOpened)}>${words.allRules}</button>
    </div>
  `;
}

/** Show the button at the end of a guide. @param {Acts} acts @param {string | null} page @param {string} guideId */
function endButton(acts, page, guideId) {
  const after = lessonAfter(page, guideId);
  if (after === undefined) return html`<button data-learn="variants" @click=${() => openVariants(acts, true)}>${words.nextStep(words.repairStart)} →</button>`;
  return html`<button class="next" @click=${() => acts.update(wentOn)}>
    ${leadsToWriting(page, guideId) ? words.nextStep(words.write.title) : words.nextLesson(words.lessons[after.id].title)} →
  </button>`;
}
