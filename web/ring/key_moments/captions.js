// The captions of key moments. A caption is the first template under `key_moments` in the event catalogue that
// matches the facts from caption_facts.js, unless a scenario's step has its own text.

/** @import {Timeline} from "../../log/timeline.js" */
/** @import {CaptionTemplate, Value} from "../../log/types.d.ts" */
/** @import {App} from "../../state/app.js" */
/** @import {Facts} from "./caption_facts.js" */
/** @import {KeyMoment} from "./key_moment.js" */

import { show } from "../../log/narration.js";
import { captionFor } from "../../log/quorum_wording.js";
import { factsOf } from "./caption_facts.js";

/** @typedef {string | {value: Value}} Part a piece of a caption: plain text, or a value that is styled as one */
/** @typedef {{kind: string, parts: Part[], label: Part[], why: Part[]}} Caption */

const PLACEHOLDER = /\{([A-Za-z_]+)\}/;
/** These placeholders are styled as values, so that a user's text cannot be mistaken for the caption's. */
const VALUE_PLACEHOLDERS = new Set(["value", "wanted"]);
/** In a template's `when`, this matches every fact that is present. */
const WILDCARD = "*";

/** @type {WeakMap<KeyMoment, Caption>} */
const cache = new WeakMap();

/** @param {Pick<App, "timeline" | "instance" | "mode">} app @param {KeyMoment} moment @returns {Caption} */
export function captionOf(app, moment) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const caption = cache.get(moment) ?? newCaption(timeline, moment, factsOf(app, moment));
  // The caption of the start depends on more than the log. In a long run, an event may still be loading.
  if (moment.at !== null && !timeline.line(moment.at).pending) cache.set(moment, caption);
  return caption;
}

/**
 * Split a scenario's text into parts, and mark the run's values in it.
 * @param {Timeline} timeline @param {string} text @returns {Part[]}
 */
export function scenarioParts(timeline, text) {
  const values = timeline.core.known.values.filter((value) => typeof value === "string" && /^\w+$/.test(value));
  if (values.length === 0) return [text];
  return text
    .split(new RegExp(`\\b(${values.join("|")})\\b`))
    .map((part, index) => (index % 2 === 0 ? part : { value: part }));
}

/** @param {Timeline} timeline @param {KeyMoment} moment @param {Facts} facts @returns {Caption} */
function newCaption(timeline, { kind, stepText }, facts) {
  const { kinds, numbers } = timeline.catalogue.key_moments;
  const template = kinds[kind].find((candidate) => matches(candidate, facts));
  const wording = captionFor(timeline, kind, template);
  const partsOf = (/** @type {string | undefined} */ text) => (text === undefined ? [] : filled(text, facts, numbers));
  const afterStep = template?.after_step && ` ${template.after_step}`;
  return {
    kind,
    parts: stepText === null ? partsOf(wording?.text) : [...scenarioParts(timeline, stepText), ...partsOf(afterStep)],
    label: kind === "step" ? [] : partsOf(wording?.label),
    why: partsOf(wording?.why),
  };
}

/** @param {CaptionTemplate} template @param {Facts} facts */
function matches({ when = {} }, facts) {
  return Object.entries(when).every(([name, wanted]) =>
    wanted === WILDCARD ? facts[name] != null : facts[name] === wanted,
  );
}

/**
 * Replace a template's placeholders with the facts. A capital in a placeholder's name capitalises the fact.
 * @param {string} text @param {Facts} facts @param {string[]} numberWords @returns {Part[]}
 */
function filled(text, facts, numberWords) {
  return text.split(PLACEHOLDER).map((part, index) => {
    if (index % 2 === 0) return part;
    const fact = facts[part.toLowerCase()];
    // In a long run, the event may still be loading.
    if (fact === undefined || fact === null) return "…";
    if (VALUE_PLACEHOLDERS.has(part)) return { value: fact };
    const word = typeof fact === "number" ? (numberWords[fact] ?? String(fact)) : show(part, fact);
    return part === part.toLowerCase() ? word : word[0].toUpperCase() + word.slice(1);
  });
}
