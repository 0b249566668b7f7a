// The table of verbs (paxos/scenario/verbs.py, served as verbs.json), and the description of a step.
// paxos/scenario/verb.py documents the entries.

/** @import {Step} from "../state/command.js" */

import { slotName } from "../log/slots.js";
import { words } from "../words.js";
import { command as texts } from "./words.js";

/**
 * @typedef {{kind: string, many: boolean, words: Record<string, string>, schema: Record<string, any>}} Field
 * @typedef {{name: string, label: string, hint?: string, value?: boolean | null, needs?: string[]}} Option
 * @typedef {{field: string, key: string, label: string, options: Option[], blank: string, first: string, hint: string}} Input
 * @typedef {{group: string, label: string, hint: string, inputs: Input[], shown: string[], confirmed: boolean}} Button
 * @typedef {{name: string, role: string, told: string, places: string[], manual: boolean | null, needs: string[], bare: string | null, fields: Record<string, Field>, button: Button | null, protocols?: string[]}} Verb
 * @typedef {Verb & {button: Button}} Offer
 */

/** @type {Verb[]} */
let table = [];

/** Set the table. Called once, before any run is opened. @param {Verb[]} verbs */
export function setVerbs(verbs) {
  table = verbs;
}

/** @param {string} protocol */
const verbsOf = (protocol) => table.filter(({ protocols = ["single"] }) => protocols.includes(protocol));

/** Return the verb of a step, in the form of this protocol if the protocol has it. @param {Step} step */
export const verbOf = (step, protocol = "single") => [...verbsOf(protocol), ...table].find(({ name }) => name in step);

/**
 * List the verbs of these button groups that the cluster supports.
 * @param {{knows: (verb: string) => boolean, protocol?: string}} world @param {string[]} groups
 */
export const offers = (world, ...groups) =>
  /** @type {Offer[]} */ (
    verbsOf(world.protocol ?? "single").filter(
      ({ name, button }) => groups.includes(button?.group ?? "") && world.knows(name),
    )
  );

/** Whether the sandbox supports a verb. @param {string} name @param {boolean} manual whether delivery is manual */
export const inRecipe = (name, manual, protocol = "single") =>
  verbsOf(protocol).some((verb) => verb.name === name && verb.places.includes("recipe") && verb.manual !== !manual);

const PLACEHOLDER = /\{(\w+)(\?)?\}/g;

/** Describe a step in words. @param {Step} step */
export function describeStep(step, protocol = "single") {
  const verb = verbOf(step, protocol);
  if (!verb?.told) return JSON.stringify(step);
  const given = verb.bare === null ? step[verb.name] : { [verb.bare]: step[verb.name] };
  const fits = (/** @type {string} */ part) => [...part.matchAll(PLACEHOLDER)].every(([, name]) => given[name]);
  return verb.told
    .replace(/\[(.*?)\]/g, (_, parts) => parts.split("|").find(fits) ?? "")
    .replace(PLACEHOLDER, (_, name, silent) =>
      silent ? "" : describeValue(verb, name, given[name] ?? verb.fields[name].schema.default),
    );
}

/** @param {Verb} verb @param {string} name */
const inputOf = (verb, name) => verb.button?.inputs.find(({ field }) => field === name);

/** @param {Verb} verb @param {string} name of a field @param {any} value @returns {string} */
function describeValue(verb, name, value) {
  const { kind = "text", words: own = {} } = verb.fields[name] ?? {};
  if (kind === "slot" && typeof value === "number") return slotName(value);
  if (kind === "groups") return value.map((/** @type {string[]} */ side) => [side].flat().join(" ")).join(" | ");
  if (kind === "settings")
    return words.joined(
      Object.keys(value).map((one) =>
        texts.setting(inputOf(verb, one)?.label ?? one, describeValue(verb, one, value[one])),
      ),
    );
  if (Array.isArray(value)) return kind === "choice" ? value.join(", ") : words.joined(value);
  if (Object.hasOwn(own, value)) return own[value];
  const option = inputOf(verb, name)?.options.find((one) => (one.value ?? one.name) === value);
  return option?.label.toLowerCase() ?? (kind === "choice" ? String(value).replaceAll("_", " ") : String(value));
}
