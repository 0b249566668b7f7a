// The card above the sandbox's caption: a challenge's goal, its hint or solution, and its result.

/** @import {App} from "../state/app.js" */
/** @import {Step} from "../state/command.js" */
/** @import {Challenge} from "../state/challenges.js" */

import { command } from "../command/words.js";
import { positionOf } from "../recipe/positions.js";
import { shownBranch } from "../state/sandbox.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { canUndo, isFormerRun, shownChallenge, solvedAt, wrongMove } from "../state/challenges.js";
import { placeToContinue } from "../state/progress.js";
import { lessonAfter } from "../lessons/guides.js";
import { partTitle } from "../learn/progress.js";
import { words } from "../learn/words.js";
import { card as texts } from "../lessons/challenge/words.js";

/** @typedef {Record<"undo" | "next" | "hint" | "show" | "restart" | "back" | "close", (challenge: Challenge) => void>} ChallengeActs */

/** Return the part of the course that follows a challenge. @param {Challenge} challenge @returns {import("../learn/progress.js").Part} */
export function partAfter({ guide }) {
  if (guide === null) return placeToContinue();
  const lesson = lessonAfter(guide.page, guide.id);
  return lesson === undefined ? null : { page: "exhibit", id: lesson.id, place: 0 };
}

/** @param {App} app @param {ChallengeActs} act */
export function challengeCard(app, act) {
  const challenge = shownChallenge(app);
  // The details view has no room for a challenge that the user has not asked for.
  if (challenge === undefined || (app.details && challenge.guide === null)) return nothing;
  const { id, guide } = challenge;
  const { title = words.lessons[id].title, goal, solved } = words.challenges[id];
  const isSolved = solvedAt(app) <= positionOf(app);
  const isFormer = isFormerRun(app);
  const isBusy = app.sandbox.busy !== null;
  const wrong = wrongMove(app);
  const isDeadEnd = wrong?.kind === "dead-end";
  const result = app.sandbox.help === "solution" ? texts.shown : texts.solved;
  /** @type {(action: keyof ChallengeActs, label: string, isDisabled?: boolean) => unknown} */
  const button = (action, label, isDisabled = false) => html`<button
    class=${action === "next" || (action === "undo" && isDeadEnd) ? "primary" : nothing}
    data-action=${action}
    aria-disabled=${isDisabled}
    aria-expanded=${action === "hint" ? app.sandbox.help === "hint" : nothing}
    @click=${() => isDisabled || act[action](challenge)}
  >${label}</button>`;
  return html`
    <section class="challenge-card" data-challenge=${id} ?data-solved=${isSolved} aria-labelledby="challenge-title">
      <div role="status">
        <h2 id="challenge-title">${isSolved ? result : words.challenge} <span class="muted">${title}</span></h2>
        ${isSolved || isFormer ? html`<p>${isSolved ? solved : texts.formerRun}</p>` : goalText(goal)}
        ${wrong && html`<p data-wrong=${wrong.kind}>${isDeadEnd ? html`<b>${texts.deadEnd}</b>` : nothing} ${wrong.why}</p>`}
      </div>
      ${isDeadEnd ? nothing : help(app, challenge, isSolved)}
      <div class="row">
        ${isSolved ? button("next", `${words.nextStep(partTitle(partAfter(challenge)))} →`) : nothing}
        ${button("undo", texts.undo, isBusy || !canUndo(app))}
        ${isSolved || isFormer || isDeadEnd ? nothing : button("hint", texts.hint)} ${button("show", texts.show, isBusy)}
        ${button("restart", isFormer ? texts.start : texts.restart, isBusy)}
        ${guide === null ? nothing : button("back", guide.page === "tour" ? texts.backToTour : texts.backToLesson)}
      </div>
      <button class="quiet" data-action="close" aria-label=${texts.close} @click=${() => act.close(challenge)}>
        ✕
      </button>
    </section>
  `;
}

/** Show a goal in large type, and the set-up that follows it in normal type. @param {string} text */
function goalText(text) {
  const [goal, setUp] = text.split(/ (?=In the sandbox, )/);
  return html`<p><strong class="challenge-goal">${goal}</strong> ${setUp}</p>`;
}

/** Show the hint, or the solution's steps. @param {App} app @param {Challenge} challenge @param {boolean} isSolved */
function help(app, { id, recipe, solution }, isSolved) {
  const { help: wanted } = app.sandbox;
  if (wanted === "hint" && !isSolved) return html`<p class="challenge-help">${words.challenges[id].hint}</p>`;
  if (wanted !== "solution") return nothing;
  const starts = shownBranch(app)?.stood.slice(recipe.commands.length) ?? [];
  const current = starts.findLastIndex((at) => at <= positionOf(app));
  return html`<ol class="plain challenge-help" aria-label=${texts.solution}>
    ${solution.map((step, index) => html`<li aria-current=${index === current && "step"}>${stepText(step)}</li>`)}
  </ol>`;
}

/** Describe a step in the toolbar's words. @param {Step} step */
function stepText(step) {
  const [[verb, body]] = Object.entries(step);
  const target = verb === "release" ? command.heldGroup(body) : texts.targets[verb](body);
  return `${command.tools[verb]} ${target}`.trim();
}
