// The sandbox's challenges: which one the current run belongs to, whether it is solved, and how a link names it.
// lessons/challenge/ has their definitions and texts.

/** @import {App} from "./app.js" */
/** @import {Step} from "./command.js" */
/** @import {Branch, Recipe} from "./sandbox.js" */
/** @import {Goal} from "../lessons/challenge/goals.js" */

import { equal } from "../log/lines.js";
import { eventsOfKind, positionOf } from "../recipe/positions.js";
import { allLearned } from "../lessons/challenge/setbacks.js";
import { setbacks } from "../lessons/challenge/words.js";
import { shownBranch } from "./sandbox.js";
import { keep, kept } from "../utils/storage.js";
import { MULTI_CHALLENGES } from "../lessons/challenge/multi.js";
import { SINGLE_CHALLENGES } from "../lessons/challenge/single.js";
import { TOUR_KEY, placesOf } from "../lessons/guides.js";

/**
 * @typedef {object} Definition
 * @property {Recipe} recipe the initial run
 * @property {Recipe} [formerRecipe] the run that older links to this challenge contain
 * @property {Goal} goal
 * @property {import("../lessons/challenge/dead_ends.js").DeadEnd} [deadEnd]
 * @property {import("../lessons/challenge/setbacks.js").Setback} [setback]
 * @property {number[]} [quorums] the sizes of phase 1 and phase 2, if the variant changes them
 * @property {Step[]} solution steps that the toolbar can give
 * @property {{key: string, value?: string, expected?: string}} [inputs] what the fields of a request offer
 */

/**
 * `guide` is the place in a tour or lesson that offers the challenge.
 * @typedef {Definition & {id: string, guide: {page: "tour" | "exhibit", id: string, place: number} | null}} Challenge
 */

export const CHALLENGES = { ...SINGLE_CHALLENGES, ...MULTI_CHALLENGES };

const FIRST_CLOSED_KEY = "first-challenge";
const OWN_RUN_KEY = "sandbox-own-run";

/** @param {string} id @returns {Challenge | undefined} undefined if the ID is unknown */
export function challengeOf(id) {
  if (!Object.hasOwn(CHALLENGES, id)) return undefined;
  // Released links also name the tour's challenge "tour".
  const guideId = id === "tour" ? TOUR_KEY : id;
  const page = guideId === TOUR_KEY ? "tour" : "exhibit";
  const place = placesOf(page, guideId).findIndex(({ beat }) => beat.offersChallenge);
  return { ...CHALLENGES[id], id, guide: place < 0 ? null : { page, id: guideId, place } };
}

/** Whether a new run offers the first challenge. Only the run that the sandbox opens by itself does. @param {Recipe} recipe */
export function offersFirstChallenge(recipe) {
  const isDefault = recipe.commands.length === 0 && beginsLike(recipe, CHALLENGES.first.recipe);
  const isOwn = kept("sessionStorage", OWN_RUN_KEY) === "true";
  return isDefault && !isOwn && kept("localStorage", FIRST_CLOSED_KEY) === null;
}

/**
 * Record whether the student has started this tab's latest run. Its recipe may equal the default one, and a reload must
 * still tell the two apart.
 * @param {boolean} isOwn
 */
export const rememberOwnRun = (isOwn) => keep("sessionStorage", OWN_RUN_KEY, String(isOwn));

/** Do not offer the first challenge again in this browser. */
export const rememberFirstClosed = () => keep("localStorage", FIRST_CLOSED_KEY, "closed");

/** The recipe fields that, with the commands, determine how a run starts. */
const BEGINNING = /** @type {const} */ (["seed", "nodes", "protocol", "quorums", "variant", "manual", "scenario", "settings"]);

/**
 * Return the challenge of the current sandbox run; undefined if there is none or the user hid it.
 * @param {App} app
 */
export function shownChallenge(app) {
  if (app.mode !== "sandbox") return undefined;
  const named = challengeOf(app.learn.challenge);
  if (runsFrom(app, named?.recipe) || runsFrom(app, named?.formerRecipe)) return named;
  return app.sandbox.challenge ? challengeOf("first") : undefined;
}

/** Whether the sandbox's run, or one of its branches, begins like a recipe. @param {App} app @param {Recipe} [first] */
function runsFrom({ sandbox: { opening, branches } }, first) {
  const recipes = opening === null ? branches.map((branch) => branch.recipe) : [opening];
  return first !== undefined && recipes.some((recipe) => beginsLike(recipe, first));
}

/** Whether the run comes from an older link, so that the challenge's goal does not apply to it. @param {App} app */
export const isFormerRun = (app) => runsFrom(app, shownChallenge(app)?.formerRecipe);

/** Whether the stage shows only what a lesson's challenge needs. @param {App} app */
export function isSimplified(app) {
  const challenge = app.details || app.learn.page !== null ? undefined : shownChallenge(app);
  return challenge?.guide != null && app.sandbox.allControlsIn !== challenge.id && !isFormerRun(app);
}

/** Return the names of the holds in a challenge's set-up. @param {Challenge} [challenge] @returns {string[]} */
export const holdsOf = (challenge) => challenge?.recipe.commands.flatMap((one) => one.do.hold?.name ?? []) ?? [];

/** @param {Challenge} challenge @param {Branch} branch */
function evaluate(challenge, { timeline }) {
  const at = challenge.goal(timeline);
  const ended = eventsOfKind(timeline, "fault_undone").find(({ line }) => holdsOf(challenge).includes(line.detail?.rule));
  return {
    challenge,
    timeline,
    solvedAt: at < 0 ? Infinity : at,
    deadEnd: challenge.deadEnd?.(timeline),
    holdEndedAt: ended?.at ?? Infinity,
  };
}

/** @type {WeakMap<Branch, ReturnType<typeof evaluate>>} */
const results = new WeakMap();

/** Evaluate a branch, by default the current one; null if no goal applies to it. @param {App} app */
function evaluationOf(app, branch = shownBranch(app)) {
  const challenge = shownChallenge(app);
  // While a run is being opened, the branch is still that of the previous run.
  if (branch === null || challenge === undefined || app.sandbox.opening !== null || isFormerRun(app)) return null;
  const known = results.get(branch);
  const result = known?.challenge.id === challenge.id ? known : evaluate(challenge, branch);
  results.set(branch, result);
  return result;
}

/** Return the position at which a branch solves its challenge, or Infinity. @param {App} app @param {Branch} [branch] */
export const solvedAt = (app, branch) => evaluationOf(app, branch)?.solvedAt ?? Infinity;

/**
 * Explain what has gone wrong up to the cursor, or return null.
 * @param {App} app @returns {{kind: "dead-end" | "setback", why: string} | null}
 */
export function wrongMove(app) {
  const [result, position] = [evaluationOf(app), positionOf(app)];
  if (result === null || result.solvedAt < Infinity) return null;
  const { challenge, timeline, deadEnd, holdEndedAt } = result;
  if (deadEnd && deadEnd.at <= position) return { kind: "dead-end", why: deadEnd.why };
  const why =
    challenge.setback?.(timeline, position) ??
    allLearned(timeline, position) ??
    (holdEndedAt <= position ? setbacks.holdEnded : null);
  return why === null ? null : { kind: "setback", why };
}

/** Whether the current branch has a command that is not part of the challenge's set-up. @param {App} app */
export function canUndo(app) {
  const setUp = shownChallenge(app)?.recipe.commands ?? [];
  return shownBranch(app)?.recipe.commands.some((one, index) => !equal(one.do, setUp[index]?.do)) ?? false;
}

/**
 * Return whether `recipe` is `first` with zero or more commands appended.
 * @param {Recipe} recipe @param {Recipe} first
 */
export function beginsLike(recipe, first) {
  // Adding a command can change the timing of earlier ones, so compare only their actions.
  const given = recipe.commands.slice(0, first.commands.length).map((command) => command.do);
  return BEGINNING.every((field) => equal(recipe[field], first[field])) && equal(given, first.commands.map((command) => command.do));
}

/** Return the challenge parameter of a sandbox link, or an empty string. @param {App} app */
export function challengeField(app) {
  const challenge = shownChallenge(app);
  return challenge?.guide ? `&challenge=${challenge.id}` : "";
}
