// The sandbox challenges that end the tour and each lesson: which challenge the
// current sandbox run belongs to, and how a link names it.

/** @import {App} from "../state.js" */
/** @import {Recipe} from "../sandbox/state.js" */

import { equal } from "../log/lines.js";
import { MULTI_CHALLENGES } from "./challenge/multi.js";
import { SINGLE_CHALLENGES } from "./challenge/single.js";
import { TOURS, placesOf } from "./guides.js";

/**
 * @typedef {object} Definition
 * @property {any} recipe
 * @property {{key: string, value?: string}} [inputs] what Put and Get offer during the challenge
 * @property {(run: import("../multi/run.js").MultiRun, at: number) => boolean} [isSolved]
 */

export const CHALLENGES = { ...SINGLE_CHALLENGES, ...MULTI_CHALLENGES };

/**
 * @typedef {object} Challenge a sandbox exercise at the end of the tour or of a lesson
 * @property {string} id "tour", or a lesson's ID
 * @property {"tour" | "exhibit"} page
 * @property {string} stepId the tour step or lesson that holds its text
 * @property {number} place the position in the guide at which it is shown
 * @property {Recipe} recipe its initial run
 * @property {Definition["inputs"]} inputs
 * @property {Definition["isSolved"]} isSolved
 */

/**
 * Return the challenge of the tour or of a lesson.
 * @param {string} id "tour", or a lesson's ID
 * @returns {Challenge | undefined} undefined if the id is unknown
 */
export function challengeOf(id) {
  const page = TOURS.has(id) ? "tour" : "exhibit";
  const places = placesOf(page, id);
  const place = places.findIndex(({ beat }) => beat.open !== undefined);
  if (place < 0) return undefined;
  const { recipe, inputs, isSolved } = CHALLENGES[id];
  return { id, page, stepId: places[place].id, place, recipe, inputs, isSolved };
}

/** The recipe fields that, with the commands, determine how a run starts. */
const BEGINNING = /** @type {const} */ (["seed", "nodes", "protocol", "variant", "manual", "scenario", "settings"]);

/**
 * Return the challenge of the current sandbox run; undefined if there is none or the user hid it.
 * @param {App} app
 */
export function shownChallenge(app) {
  const challenge = challengeOf(app.learn.challenge);
  if (challenge === undefined || app.mode !== "sandbox") return undefined;
  const { opening, branches } = app.sandbox;
  const recipes = opening === null ? branches.map((branch) => branch.recipe) : [opening];
  return recipes.some((recipe) => beginsLike(recipe, challenge.recipe)) ? challenge : undefined;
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
  return challenge === undefined ? "" : `&challenge=${challenge.id}`;
}
