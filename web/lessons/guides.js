// Guides: the two tours and the lessons. A guide is a sequence of places, one for each caption.

/** @import {Beat} from "../learn/scenes.js" */
/** @import {Step} from "./tour.js" */

import { SINGLE_LESSONS } from "./single_lessons.js";
import { INTRO } from "./intro.js";
import { MULTI_LESSONS } from "./multi_lessons.js";
import { TOUR } from "./tour.js";

/**
 * @typedef {object} Place
 * @property {string} key identifies the place and its question
 * @property {string} id of its step or lesson, under which its words are found
 * @property {Beat} beat
 * @property {number} stepNumber from 1
 * @property {number} beatNumber from 1 in its step
 * @property {number} beatCount of its step
 */

/** The tours, by their keys in a link. `tour` is the original one, which only links open. */
export const TOURS = new Map([
  ["intro", INTRO],
  ["tour", TOUR],
]);

/** The lessons on both protocols, in teaching order. */
export const LESSONS = [...SINGLE_LESSONS, ...MULTI_LESSONS];

/** The tour that the navigation and the welcome screen start. */
export const MAIN_TOUR = "intro";

/** @type {Map<string, Place[]>} */
const cache = new Map();

/**
 * Return the steps of a guide; none if there is no such guide.
 * @param {string} page @param {string} name a tour's key or a lesson's ID
 * @returns {Step[]}
 */
export function stepsOf(page, name) {
  return page === "tour" ? (TOURS.get(name) ?? []) : LESSONS.filter((one) => one.id === name);
}

/**
 * Return the places of a guide, in order.
 * @param {string} page @param {string} name a tour's key or a lesson's ID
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

/** Return the index of a place in a tour, or -1. @param {string} tour @param {number} step @param {number} [beat] */
export function placeIndex(tour, step, beat = 1) {
  return placesOf("tour", tour).findIndex((one) => one.stepNumber === step && one.beatNumber === beat);
}

/** @param {string} id */
export function lessonOf(id) {
  return LESSONS.find((one) => one.id === id);
}

/** Return the lesson that follows a guide; undefined after the last one. @param {string | null} page @param {string} guideId */
export function lessonAfter(page, guideId) {
  return page === "tour" ? LESSONS[0] : LESSONS[LESSONS.findIndex((one) => one.id === guideId) + 1];
}

/** Return every place of every guide, for the tests. @returns {Place[]} */
export function allPlaces() {
  return [...[...TOURS.keys()].flatMap((name) => placesOf("tour", name)), ...LESSONS.flatMap(({ id }) => placesOf("exhibit", id))];
}
