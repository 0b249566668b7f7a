// Guides: the tour and the lessons. A guide is a sequence of places, one for each caption.

/** @import {Beat} from "../learn/scenes.js" */

import { SINGLE_LESSONS } from "./single_lessons.js";
import { INTRO } from "./intro.js";
import { MULTI_LESSONS } from "./multi_lessons.js";

/**
 * @typedef {object} Place
 * @property {string} key identifies the place and its question
 * @property {string} id of its step or lesson, under which its words are found
 * @property {Beat} beat
 * @property {number} stepNumber from 1
 * @property {number} beatNumber from 1 in its step
 * @property {number} beatCount of its step
 */

/** @typedef {{id: string, beats: Beat[]}} Step */

/** The lessons on both protocols, in teaching order. */
export const LESSONS = [...SINGLE_LESSONS, ...MULTI_LESSONS];

/** The tour's key in links. */
export const TOUR_KEY = "intro";

/** @type {Map<string, Place[]>} */
const cache = new Map();

/**
 * Return the steps of a guide; none if there is no such guide.
 * @param {string} page @param {string} name the tour's key or a lesson's ID
 * @returns {Step[]}
 */
export function stepsOf(page, name) {
  return page === "tour" ? INTRO : LESSONS.filter((one) => one.id === name);
}

/**
 * Return the places of a guide, in order.
 * @param {string} page @param {string} name the tour's key or a lesson's ID
 * @returns {Place[]}
 */
export function placesOf(page, name) {
  const cacheKey = `${page}/${name}`;
  let places = cache.get(cacheKey);
  if (places === undefined) {
    places = stepsOf(page, name).flatMap(({ id, beats }, step) =>
      beats.map((beat, index) => ({
        key: `${page === "tour" ? name : page}/${id}/${index}`,
        id,
        beat,
        stepNumber: step + 1,
        beatNumber: index + 1,
        beatCount: beats.length,
      })),
    );
    cache.set(cacheKey, places);
  }
  return places;
}

/** Return the index of a place in the tour, or -1. @param {number} step @param {number} [beat] */
export function placeIndex(step, beat = 1) {
  return placesOf("tour", TOUR_KEY).findIndex((one) => one.stepNumber === step && one.beatNumber === beat);
}

/** The places that the released links `#tour=1` to `#tour=6` open. */
const TOUR_LINKS = ["phases/0", "duelling/0", "late-proposer/1", "partition/0", "late-proposer/0", "break-a-rule/0"];

/** Return the index of the place that `#tour=number` opens, or -1. @param {number} number */
export function tourLinkIndex(number) {
  return placesOf("tour", TOUR_KEY).findIndex(({ key }) => key === `${TOUR_KEY}/${TOUR_LINKS[number - 1]}`);
}

/** @param {string} id */
export function lessonOf(id) {
  return LESSONS.find((one) => one.id === id);
}

/** Return the lesson that follows a guide; undefined after the last one. @param {string | null} page @param {string} guideId */
export function lessonAfter(page, guideId) {
  return page === "tour" ? LESSONS[0] : LESSONS[LESSONS.findIndex((one) => one.id === guideId) + 1];
}

/** Return whether "Write Paxos" follows a guide. @param {string | null} page @param {string} guideId */
export const leadsToWriting = (page, guideId) => page === "exhibit" && guideId === SINGLE_LESSONS.at(-1)?.id;

/** Return every place of every guide. @returns {Place[]} */
export function allPlaces() {
  return [...placesOf("tour", TOUR_KEY), ...LESSONS.flatMap(({ id }) => placesOf("exhibit", id))];
}
