// The state of the tour, lessons and broken variants, and its transitions.

/** @import {App} from "./app.js" */
/** @import {Scene} from "../learn/scenes.js" */
/** @import {Variant} from "../learn/variants.js" */

import { TOUR_KEY, leadsToWriting, lessonAfter, lessonOf, placeIndex, placesOf, tourLinkIndex } from "../lessons/guides.js";
import { interrupted } from "./playback.js";
import { storedPredictions } from "./predictions.js";

/** @typedef {"tour" | "exhibit" | "lessons" | "variants" | "variant" | "write"} Page */

/**
 * @typedef {object} Repair the check of the code in the editor: a variant's fix, or an exercise
 * @property {boolean} open whether the user has asked for the editor on a variant's page
 * @property {boolean} showsRun whether the ring shows the violation in `answer`, in place of the editor
 * @property {number} helpCount 1 shows an exercise's hint, and 2 also its solution
 * @property {boolean} running
 * @property {string} progress what the engine is doing
 * @property {any} answer the engine's, or null
 * @property {string | null} error a sentence
 * @property {{exercise: string, error: string} | null} atFault the other exercise that caused the error, and the sentence for its editor
 */

/**
 * @typedef {object} Learn
 * @property {Page | null} page the kind of page that is open
 * @property {string} guideId the guide that is or was last open: a lesson's ID or the tour's key
 * @property {number} place the index of the open guide's caption
 * @property {{page: "tour" | "exhibit", guideId: string, place: number} | null} pending the place that the open guide goes to once its story has loaded
 * @property {Record<string, number>} answers the index of the reader's answer, by the place's key
 * @property {string} arrived the scene that was last brought to the screen
 * @property {string} challenge the guide whose challenge was taken to the sandbox: the tour's key or a lesson's ID; empty for none
 * @property {string | null} trouble
 * @property {Variant[] | null} variants null until they have been read
 * @property {{text: string, rule: string, insight: string}} filter of the list of variants
 * @property {string} variant the one that is open
 * @property {string} story of that variant: which of its stories is shown
 * @property {"harm" | "cause"} aspect of that story: which of the two is explained
 * @property {boolean} isFixing whether the user came to the variants to fix one, so that diffs must not give the fix away
 * @property {import("../learn/write.js").Course | null} course the exercises; null until they have been read
 * @property {number} exercise the number of the open exercise; 0 for the first unsolved one
 * @property {boolean} includesDrafts whether the student's file gets the code that has not passed
 * @property {Repair} repair
 */

export const NO_RESULT = { answer: null, error: null, atFault: null, showsRun: false };

/** @type {Learn} */
export const LEARN_FIRST = {
  page: null,
  guideId: "",
  place: 0,
  pending: null,
  answers: storedPredictions(),
  arrived: "",
  challenge: "",
  trouble: null,
  variants: null,
  filter: { text: "", rule: "", insight: "" },
  variant: "",
  story: "",
  aspect: "harm",
  isFixing: false,
  course: null,
  exercise: 0,
  includesDrafts: false,
  repair: { open: false, helpCount: 0, running: false, progress: "", ...NO_RESULT },
};

/** @param {App} app @param {Partial<Learn>} part @returns {App} */
export function learned(app, part) {
  return { ...app, learn: { ...app.learn, ...part } };
}

/** @param {App} app @param {Partial<Repair>} part @returns {App} */
export function checkChanged(app, part) {
  return learned(app, { repair: { ...app.learn.repair, ...part } });
}

/** Whether a run with the student's code is shown in place of the editor. @param {Pick<App, "learn">} app */
export function showsOwnRun({ learn }) {
  return (learn.page === "write" || learn.page === "variant") && learn.repair.showsRun;
}

/**
 * Whether a variant's page shows only its harm: the ring and one sentence. The code and the rule belong to the cause.
 * @param {Pick<App, "learn">} app
 */
export function showsOnlyHarm({ learn }) {
  return learn.page === "variant" && learn.aspect === "harm" && !learn.repair.showsRun;
}

/** Open an exercise of "Write Paxos". @param {App} app @param {number} [exercise] @returns {App} */
export function writing(app, exercise = 0) {
  const opened = learned({ ...interrupted(app), sheet: null }, { page: "write", exercise, arrived: "", trouble: null });
  return checkChanged(opened, { ...NO_RESULT, open: false, helpCount: 0 });
}

/** Open a guide at a place. @param {App} app @param {"tour" | "exhibit"} page @param {string} guideId @param {number} place @returns {App} */
export function guided(app, page, guideId, place) {
  const was = app.learn;
  const to = Math.min(Math.max(place, 0), placesOf(page, guideId).length - 1);
  // Selecting the current place again restores its scene.
  const here = was.page === page && was.guideId === guideId && was.place === to;
  return learned(interrupted(app), { page, guideId, place: to, pending: null, arrived: here ? "" : was.arrived, trouble: null });
}

/**
 * Go from one place of a guide to another. If that needs another story, the current screen stays until the story has
 * loaded, so that the text and the picture change together.
 * @param {App} app @param {"tour" | "exhibit"} page @param {string} guideId @param {number} place @returns {App}
 */
export function movedTo(app, page, guideId, place) {
  const next = guided(app, page, guideId, place);
  const from = sceneOf(app);
  const hasPicture = from !== null && app.source?.name === from.scene.story;
  if (!hasPicture || sceneOf(next)?.scene.story === from.scene.story) return next;
  return learned(app, { pending: { page, guideId, place }, trouble: null });
}

/** Go to the place that is waiting for its story, if there is one. @param {App} app @returns {App} */
export function atPendingPlace(app) {
  const { pending } = app.learn;
  return pending === null || placeOf(app) === null ? app : guided(app, pending.page, pending.guideId, pending.place);
}

/** Close the guide or list. Answers and edited code are kept. @param {App} app @returns {App} */
export function left(app) {
  return learned(app, { page: null, arrived: "", trouble: null });
}

/** Open the next part of the course, or "Fix the bug" after the last lesson. @param {App} app @returns {App} */
export function wentOn(app) {
  const { page, guideId } = app.learn;
  if (leadsToWriting(page, guideId)) return writing(app);
  const after = lessonAfter(page, guideId);
  return after === undefined ? learned(left(app), { page: "variants", isFixing: true }) : movedTo(app, "exhibit", after.id, 0);
}

/** Go to the next or previous caption. After the last one, open the next lesson. @param {App} app @param {1 | -1} direction @returns {App} */
export function turned(app, direction) {
  const { page, guideId, place } = app.learn;
  if (page !== "tour" && page !== "exhibit") return app;
  if (direction > 0 && !mayGoOn(app)) return app;
  if (direction > 0 && place + 1 >= placesOf(page, guideId).length) return wentOn(app);
  return movedTo(app, page, guideId, place + direction);
}

/** Whether the question at this place, if there is one, has been answered. @param {App} app */
export function mayGoOn(app) {
  const here = placeOf(app);
  return here === null || here.beat.question === undefined || app.learn.answers[here.key] !== undefined;
}

/** Record the first answer to a question; -1 skips it. @param {App} app @param {number} answer @returns {App} */
export function predicted(app, answer) {
  const here = placeOf(app);
  const { answers } = app.learn;
  if (here === null || here.beat.question === undefined || answers[here.key] !== undefined) return app;
  if (answer >= here.beat.question.answers) return app;
  return learned(app, { answers: { ...answers, [here.key]: answer } });
}

/** Withdraw the answer to the question at this place. @param {App} app @returns {App} */
export function askedAgain(app) {
  const others = Object.entries(app.learn.answers).filter(([key]) => key !== placeOf(app)?.key);
  return learned(app, { answers: Object.fromEntries(others), pending: null });
}

/** Return the current place of the open guide, or null. @param {App} app */
export function placeOf(app) {
  const { page, guideId, place } = app.learn;
  if (page !== "tour" && page !== "exhibit") return null;
  return placesOf(page, guideId)[place] ?? null;
}

/**
 * Return the scene to show, with a key that changes whenever the scene does.
 * @param {App} app
 * @returns {{key: string, scene: Scene} | null}
 */
export function sceneOf(app) {
  const here = placeOf(app);
  if (here === null) return null;
  const { question } = here.beat;
  const answered = question !== undefined && app.learn.answers[here.key] !== undefined;
  if (answered && question.then !== undefined) return { key: `${here.key}!`, scene: { ...here.beat, ...question.then } };
  return { key: here.key, scene: isAsking(app) ? { ...here.beat, algorithm: false } : here.beat };
}

/** Whether a question is open, so that rules and labels that give its answer away must be hidden. @param {App} app */
export function isAsking(app) {
  return !mayGoOn(app);
}

/** Whether events after the cursor must be hidden. @param {App} app */
export function hidesFuture(app) {
  return placeOf(app) !== null;
}

/** Return the URL hash of the open guide or list; empty if none is open. @param {App} app */
export function learnHash(app) {
  const { page, guideId, variant, exercise, isFixing, aspect, repair } = app.learn;
  const fix = isFixing ? "&fix" : "";
  if (page === "lessons") return page;
  if (page === "variants") return page + fix;
  const part = repair.open ? "&editor" : aspect === "cause" ? "&cause" : "";
  if (page === "variant") return `variant=${variant}${fix}${part}`;
  if (page === "write") return exercise === 0 ? page : `write=${exercise}`;
  const here = placeOf(app);
  if (here === null) return "";
  const beat = here.beatNumber > 1 ? `.${here.beatNumber}` : "";
  return page === "tour" ? `${guideId}=${here.stepNumber}${beat}` : `exhibit=${guideId}${beat}`;
}

/**
 * Return the state that a link asks for.
 * @param {App} app @param {URLSearchParams} fields
 * @returns {App | null} null for any other kind of link
 */
export function followed(app, fields) {
  const tourLink = fields.get("intro") ?? fields.get("tour");
  if (tourLink !== null) {
    const [step, beat] = tourLink.split(".").map(Number);
    return guided(app, "tour", TOUR_KEY, fields.has("intro") ? placeIndex(step, beat || 1) : tourLinkIndex(step));
  }
  const [guideId, beat] = (fields.get("exhibit") ?? "").split(".");
  if (lessonOf(guideId) !== undefined) return guided(app, "exhibit", guideId, Number(beat || 1) - 1);
  if (fields.has("lessons")) return learned(app, { page: "lessons", trouble: null });
  if (fields.has("write")) return writing(app, Number(/^[1-9]$/.exec(fields.get("write") ?? "") ?? 0));
  const isFixing = fields.has("fix");
  if (fields.has("variants")) return learned(app, { page: "variants", isFixing, trouble: null });
  const variant = fields.get("variant");
  if (variant === null) return null;
  // The result of one variant's repair must not be shown for another.
  const repair = { ...app.learn.repair, ...NO_RESULT, open: fields.has("editor") };
  const aspect = fields.has("cause") ? "cause" : "harm";
  return learned(app, { page: "variant", variant, aspect, isFixing, story: "", arrived: "", trouble: null, repair });
}
