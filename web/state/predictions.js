// The answers to the predictions of the tour and the lessons. They belong to the tab: a reload keeps them, and a new
// tab asks again, so that a lecturer need not reset the progress after a rehearsal.

import { allPlaces } from "../lessons/guides.js";
import { forget, keep, kept } from "../utils/storage.js";

/** @param {string} key of the question's place */
const nameOf = (key) => `prediction-${key}`;

/**
 * @param {string} key of the question's place
 * @param {number | undefined} answer its index, -1 if the question was skipped, or undefined if it is open
 */
export function recordPrediction(key, answer) {
  const text = String(answer ?? "");
  if ((kept("sessionStorage", nameOf(key)) ?? "") !== text) keep("sessionStorage", nameOf(key), text);
}

/** Return the valid stored answers, by the key of their place. */
export function storedPredictions() {
  /** @type {Record<string, number>} */
  const answers = {};
  for (const { key, beat } of allPlaces()) {
    if (beat.question === undefined) continue;
    const answer = Number.parseInt(kept("sessionStorage", nameOf(key)) ?? "", 10);
    if (answer >= -1 && answer < beat.question.answers) answers[key] = answer;
  }
  return answers;
}

export const forgetPredictions = () => forget("sessionStorage", /^prediction-/);
