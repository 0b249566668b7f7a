// Encoding and editing of recipes. In a link, a recipe is deflated JSON in base64url. It contains only
// commands, so a link can never run code.

/** @import {Step} from "../state/command.js" */
/** @import {Recipe} from "../state/sandbox.js" */

import { packed, unpacked } from "../log/packing.js";
import { sandbox as texts } from "./words.js";

/** Mail and chat programs truncate longer links. */
const LINK_LIMIT = 6000;
/** Limits the inflated size, against decompression bombs. */
const TEXT_LIMIT = 200_000;
/** Real commands are only a few levels deep. Deep nesting would overflow the stack of recursive code. */
const DEPTH_LIMIT = 20;

/**
 * @param {Recipe} recipe
 * @returns {Promise<string>}
 * @throws {Error} if the link would be too long
 */
export async function packRecipe(recipe) {
  const text = toBase64Url(new Uint8Array(await packed(JSON.stringify(recipe))));
  if (text.length > LINK_LIMIT) throw new Error(texts.tooLong(recipe.commands.length));
  return text;
}

/**
 * @param {string} text
 * @returns {Promise<Recipe>}
 * @throws {Error} if the text is not a valid recipe
 */
export async function unpackRecipe(text) {
  if (text.length > LINK_LIMIT) throw new Error(texts.linkOverLimit(LINK_LIMIT));
  try {
    return checked(JSON.parse(await unpacked(fromBase64Url(text), TEXT_LIMIT)));
  } catch {
    throw new Error(texts.noRecipe);
  }
}

/** Keep only the fields of a recipe. The engine validates their values. @param {any} raw @returns {Recipe} */
export function checked(raw) {
  if (raw?.v !== 1 || !Number.isInteger(raw.seed) || !Array.isArray(raw.commands)) throw new Error("no recipe");
  if (!isShallow(raw, DEPTH_LIMIT)) throw new Error("too deep");
  const { v, seed, nodes, variant = null, manual = false, scenario = null, settings = {}, commands } = raw;
  const more = Object.fromEntries(["release", "title", "protocol", "quorums", "instances", "limits"].filter((name) => raw[name] !== undefined).map((name) => [name, raw[name]]));
  return { v, seed, nodes, variant, manual, scenario, settings, commands, ...more };
}

/** @param {unknown} value @param {number} most @returns {boolean} */
function isShallow(value, most) {
  if (typeof value !== "object" || value === null) return true;
  return most > 0 && Object.values(value).every((inner) => isShallow(inner, most - 1));
}

/** @param {Uint8Array} bytes */
function toBase64Url(bytes) {
  return btoa(String.fromCharCode(...bytes)).replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
}

/** @param {string} text */
function fromBase64Url(text) {
  return Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (letter) => letter.charCodeAt(0));
}

/** @typedef {{recipe: Recipe, given: number[], stood: number[]}} Run a recipe, and the position of each command in its run */
/** @typedef {Recipe["commands"][number]} Command */

/**
 * Return the commands that affect the first `at` events, each at its actual position. Mirrors
 * paxos/sandbox/recipe.py.
 * @param {Run} run @param {number} at @returns {Command[]}
 */
export function kept({ recipe, given, stood }, at) {
  const commands = recipe.commands.slice(0, given.length);
  return commands.filter((_, place) => stood[place] < at).map((command, place) => ({ ...command, after: Math.min(command.after, given[place]) }));
}

/**
 * Return the recipe of a fork: the commands up to an event, and then one more.
 * @param {Run} run @param {number} at the number of events to keep @param {Step} step @returns {Recipe}
 */
export function forked(run, at, step) {
  return { ...run.recipe, commands: [...kept(run, at), { after: at, do: step }] };
}

/**
 * Return a recipe that keeps a run up to an event, and then switches to manual delivery.
 * @param {Run} run @param {number} at the number of events to keep @returns {Recipe}
 */
export function rewound(run, at) {
  const commands = kept(run, at);
  // With manual delivery only a scenario would continue by itself, and any command ends it.
  const goesOn = run.recipe.scenario !== null && commands.length === 0;
  if (goesOn || !isByHandAt(run, at)) commands.push({ after: at, do: { by_hand: true } });
  return { ...run.recipe, commands };
}

/** Whether delivery is manual at the end of the run. @param {Recipe} recipe */
export function isByHand(recipe) {
  return isManualAfter(recipe, recipe.commands);
}

/** Whether delivery is manual after `at` events. @param {Run} run @param {number} at */
export function isByHandAt(run, at) {
  return isManualAfter(run.recipe, kept(run, at));
}

/** The last switch between manual and automatic delivery counts. @param {Recipe} recipe @param {Command[]} commands */
function isManualAfter({ manual }, commands) {
  const last = commands.findLast((command) => command.do.by_hand === true || command.do.automatic === true);
  return last === undefined ? manual : last.do.by_hand === true;
}
