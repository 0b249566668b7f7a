// The types of variants.json, and queries on its list of variants.

/** @import {App} from "../state/app.js" */

import { harmAndCause, placeOf } from "../log/harm.js";
import { learned } from "../state/learn.js";
import { paused } from "../state/playback.js";

/** @typedef {["same" | "add" | "del", string]} DiffRow */
/** @typedef {{nodes: number, proposing: number, values: number, ballots: number, crashes: number, disk_faults: number}} Bounds */
/** @typedef {{name: string, class: string | null, source: string, correct?: {where: string, class: string | null, name: string, source: string} | null}} Handler */

/**
 * @typedef {object} SingleVariant a variant of single-decree Paxos
 * @property {undefined} [protocol]
 * @property {string} name
 * @property {string} change
 * @property {string} breaks a rule, or `liveness`
 * @property {string} rule_label that rule with its name, such as "R1 (promise kept)"
 * @property {string} insight
 * @property {string} lesson the id of the related lesson
 * @property {string} seen_in
 * @property {string} story how the bug arose there
 * @property {DiffRow[]} diff
 * @property {string[]} [smallest] sentences about the smallest models that expose the bug
 * @property {string | null} where
 * @property {string | null} handler the editor's initial text: the broken source or setting
 * @property {string} [repair] the source that fixes it
 * @property {[string, string][]} reference the classes that the source uses, each with its fields
 * @property {Handler[]} [handlers]
 * @property {number | null} steps
 * @property {Bounds | null} bounds
 * @property {number | null} [safe_ballots] the number of ballots with which agreement still holds in the message-set model
 * @property {string[]} stories
 */

/**
 * A variant of Multi-Paxos. Its `story` describes its one run, and only some have a lesson.
 * @typedef {Pick<SingleVariant, "name" | "change" | "breaks" | "rule_label" | "story" | "diff" | "stories"> & {protocol: "multi", consequence: string, lesson: string | null}} MultiVariant
 */

/** @typedef {SingleVariant | MultiVariant} Variant */

/** Return the open variant; undefined if the list has not loaded or the name is unknown. @param {App} app */
export function variantOf(app) {
  const { variants, variant } = app.learn;
  return variants?.find((one) => one.name === variant);
}

/** Return the story to show for the open variant, or null if it has none. @param {App} app @returns {string | null} */
export function storyOf(app) {
  const { story } = app.learn;
  const stories = variantOf(app)?.stories ?? [];
  return stories.includes(story) ? story : (defaultStory(stories) ?? null);
}

/**
 * Pick the default story, which shows the harm. A shortest counterexample usually ends at the cause.
 * @param {string[]} stories
 */
export function defaultStory(stories) {
  const complete = stories.filter((name) => !name.endsWith("-shortest"));
  return complete.find((name) => name.endsWith("-by-hand")) ?? complete[0] ?? stories[0];
}

/** Return the harm and the cause in the open variant's story, which must be shown. @param {App} app */
export function spotsOf(app) {
  return app.timeline === null ? {} : harmAndCause(app.timeline, storyOf(app) ?? "");
}

/**
 * Show the harm or the cause in the open variant's story. If it has no event, go to the other one's.
 * @param {App} app @param {App["learn"]["aspect"]} aspect @returns {App}
 */
export function aspectShown(app, aspect) {
  const spots = spotsOf(app);
  const spot = spots[aspect] ?? spots.harm ?? spots.cause;
  const isExact = app.details || aspect === "harm";
  const place = app.timeline === null || spot === undefined ? {} : placeOf(app.timeline, spot, isExact);
  return learned({ ...paused(app), ...place, instance: 0, proof: -1 }, { aspect });
}

/**
 * Return the variants that match a filter. Its `insight` is the id of a lesson.
 * @param {Variant[]} variants @param {{text: string, rule: string, insight: string}} filter
 */
export function filtered(variants, { text, rule, insight }) {
  const wanted = text.trim().toLowerCase();
  return variants.filter(
    (one) =>
      (rule === "" || one.breaks === rule) &&
      (insight === "" || one.lesson === insight) &&
      (wanted === "" || searchedTexts(one).some((part) => part.toLowerCase().includes(wanted))),
  );
}

/** @param {Variant} variant */
function searchedTexts(variant) {
  const own = variant.protocol === "multi" ? ["Multi-Paxos", variant.consequence] : [variant.seen_in, variant.insight];
  return [variant.name, variant.change, variant.story, variant.rule_label, ...own];
}

/** Return the editor's initial text. @param {SingleVariant} variant */
export function brokenSource(variant) {
  return variant.handler ?? "";
}

/** Return the correct handlers, renamed so that they can replace the broken ones. @param {SingleVariant} variant */
export function correctSource(variant) {
  return variant.repair ?? "";
}

/** Return whether the variant changes a setting instead of a handler. @param {SingleVariant} variant */
export function isSetting(variant) {
  return variant.handlers?.length === 0;
}

/** Return whether the variant has code to edit. @param {SingleVariant} variant */
export function repairable(variant) {
  return brokenSource(variant).trim() !== "" && correctSource(variant) !== "";
}

/** Return whether a variant's page shows its editor. A link may ask for one that the variant lacks. @param {App} app */
export function showsEditor(app) {
  const variant = variantOf(app);
  const hasEditor = variant === undefined || (variant.protocol !== "multi" && repairable(variant));
  return app.learn.page === "variant" && app.learn.repair.open && hasEditor;
}

/** Return whether a variant violates a rule of the replicated log, which one slot alone cannot show. @param {Variant} variant */
export function spansSlots({ breaks }) {
  return /^(L\d|linearizable)$/.test(breaks);
}

/** Turn the checker's text into a sentence without event IDs, which the evidence lists. @param {string} text */
export function asSentence(text) {
  const plain = text.replaceAll(/ \(n\d+\/\d[^)]*\)/g, "").replace(/until n\d+\/[\d/]+/, "until later").replace(/\.?$/, ".");
  return plain.replace(/^[a-z](?!\d)/, (letter) => letter.toUpperCase());
}
