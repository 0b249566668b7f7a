// The card above the sandbox's caption: a challenge's goal, its hint or solution, and its result.

/** @import {App} from "../state/app.js" */
/** @import {Challenge} from "../state/challenges.js" */

import { VIOLATIONS } from "../lessons/challenge/goals.js";
import { stalledRequest } from "../lessons/challenge/stalls.js";
import { isShownSolution } from "./challenge_attempts.js";
import { stepText, watchedCount } from "./challenge_solution.js";
import { positionOf } from "../recipe/positions.js";
import { atEnd, shownBranch } from "../state/sandbox.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { canUndo, isFormerRun, isSimplified, shownChallenge, solvedAt, wrongMove } from "../state/challenges.js";
import { WRITE_KEY, placeToContinue } from "../state/progress.js";
import { isPlaying } from "../state/playback.js";
import { leadsToWriting, lessonAfter } from "../lessons/guides.js";
import { partTitle } from "../learn/progress.js";
import { words } from "../learn/words.js";
import { card as texts } from "../lessons/challenge/words.js";

/** @typedef {Record<"undo" | "next" | "hint" | "show" | "restart" | "back" | "close" | "controls" | "resume", (challenge: Challenge) => void>} ChallengeActs */

/** Return the part of the course that follows a challenge. @param {Challenge} challenge @returns {import("../learn/progress.js").Part} */
export function partAfter({ guide }) {
  if (guide === null) return placeToContinue();
  if (leadsToWriting(guide.page, guide.id)) return { page: "write", id: WRITE_KEY, place: 0 };
  const lesson = lessonAfter(guide.page, guide.id);
  return lesson === undefined ? null : { page: "exhibit", id: lesson.id, place: 0 };
}

/** @param {App} app @param {ChallengeActs} act @param {unknown} controls the toolbar, which a simplified stage has in the card */
export function challengeCard(app, act, controls) {
  const challenge = shownChallenge(app);
  // The details view has no room for a challenge that the user has not asked for.
  if (challenge === undefined || (app.details && challenge.guide === null)) return nothing;
  const { id, guide } = challenge;
  const { title = words.lessons[id].title, goal, solved } = words.challenges[id];
  const isSolved = solvedAt(app) <= positionOf(app);
  const isOwn = isSolved && app.sandbox.help !== "solution" && !isShownSolution(app, challenge);
  const [isFormer, isSimple] = [isFormerRun(app), isSimplified(app)];
  const isBusy = app.sandbox.busy !== null;
  const wrong = wrongMove(app);
  const isDeadEnd = wrong?.kind === "dead-end";
  const hasHint = !(isSolved || isFormer || isDeadEnd);
  const isHintOpen = hasHint && app.sandbox.help === "hint";
  const suggestsUndo = isDeadEnd || (isHintOpen && app.sandbox.advice?.steps === null);
  const isIdle = !hasMoreToShow(app);
  const stall =
    hasHint && app.timeline && !app.sandbox.opening && stalledRequest(challenge, app.timeline, app.cursor, isIdle);
  /** @type {Record<string, boolean>} */
  const expanded = { hint: isHintOpen, controls: !isSimple };
  /** @type {(action: keyof ChallengeActs, label: string, isDisabled?: boolean) => unknown} */
  const button = (action, label, isDisabled = false) => html`<button
    class=${action === "next" || (action === "undo" && suggestsUndo) ? "primary" : nothing}
    data-action=${action}
    aria-disabled=${isDisabled}
    aria-expanded=${expanded[action] ?? nothing}
    @click=${() => isDisabled || act[action](challenge)}
  >${label}</button>`;
  const back = guide === null ? nothing : button("back", guide.page === "tour" ? texts.backToTour : texts.backToLesson);
  const close = html`<button class="quiet" data-action="close" aria-label=${texts.close} @click=${() => act.close(challenge)}>✕</button>`;
  return html`
    <section class="challenge-card" data-challenge=${id} ?data-solved=${isSolved} ?data-simplified=${isSimple} aria-labelledby="challenge-title">
      <div data-announced>
        <h2 id="challenge-title" class=${isOwn ? "success" : ""}>${isOwn ? texts.solved : isSolved ? texts.shown : words.challenge} <span>${title}</span></h2>
        ${isOwn && VIOLATIONS.has(challenge.goal) ? html`<p><strong>${texts.violated}</strong></p>` : nothing}
        ${isSolved || isFormer ? html`<p>${isSolved ? solved : texts.formerRun}</p>` : goalText(goal)}
      </div>
      ${isSimple && !isSolved ? controls : nothing}
      <div class="row">
        ${isSolved ? button("next", `${words.nextStep(partTitle(partAfter(challenge)))} →`) : nothing}
        ${button("undo", texts.undo, isBusy || !canUndo(app))} ${hasHint ? button("hint", texts.hint) : nothing}
        ${guide === null || isFormer || app.details ? nothing : button("controls", texts.allControls)}
        ${isSimple && !isHintOpen ? nothing : button("show", texts.show, isBusy)}
        ${isSimple ? nothing : [button("restart", isFormer ? texts.start : texts.restart, isBusy), back]}
        ${isSimple && !isSolved && !isPlaying(app) && !isBusy && !isIdle ? button("resume", texts.resume) : nothing}
        ${isSimple && isBusy ? html`<span class="chip busy-chip" role="status">${app.sandbox.busy}</span>` : nothing}
      </div>
      <div data-announced>
        ${wrong && html`<p data-wrong=${wrong.kind}>${isDeadEnd ? html`<b>${texts.deadEnd}</b>` : nothing} ${wrong.why}</p>`}
        ${stall ? html`<p data-stall>${stall}</p>` : nothing} ${isHintOpen ? hint(app, challenge) : nothing}
      </div>
      ${app.sandbox.help === "solution" && !isDeadEnd ? solutionSteps(app, challenge) : nothing}
      ${isSimple ? back : close}
    </section>
  `;
}

/** Whether the last command has effects after the cursor. @param {App} app */
function hasMoreToShow(app) {
  const branch = shownBranch(app);
  return branch !== null && !atEnd(app) && (solvedAt(app) < Infinity || positionOf(app) + 1 < watchedCount(branch));
}

/** Show a goal in large type, and the set-up that follows it in normal type. @param {string} text */
function goalText(text) {
  const [goal, setUp] = text.split(/ (?=In the sandbox, )/);
  return html`<p><strong class="challenge-goal">${goal}</strong> ${setUp}</p>`;
}

/** Show the challenge's own hint before the first move, and then the next step from here. @param {App} app @param {Challenge} challenge */
function hint(app, { id }) {
  const { advice } = app.sandbox;
  /** @type {(kind: string, text: string) => unknown} */
  const paragraph = (kind, text) => html`<p class="challenge-help" data-advice=${kind}>${text}</p>`;
  if (advice === null) return paragraph("start", words.challenges[id].hint);
  if (advice.steps === undefined) return paragraph("searching", texts.searching);
  if (advice.steps === null) return paragraph("undo", texts.noSolution);
  const [step] = advice.steps;
  return step ? paragraph("step", texts.nextStep(stepText(step), hasMoreToShow(app))) : paragraph("wait", texts.noStep);
}

/** @param {App} app @param {Challenge} challenge */
function solutionSteps(app, { recipe, solution }) {
  const starts = shownBranch(app)?.stood.slice(recipe.commands.length) ?? [];
  const current = starts.findLastIndex((at) => at <= positionOf(app));
  return html`<ol class="plain challenge-help" aria-label=${texts.solution}>
    ${solution.map((step, index) => html`<li aria-current=${index === current && "step"}>${stepText(step)}</li>`)}
  </ol>`;
}
