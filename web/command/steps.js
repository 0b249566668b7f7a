// Commands as steps of a scenario (docs/reference/scenario-format.md), made of what a form
// holds. The live server and the sandbox read the very same steps.

/** @import {App} from "../state.js" */
/** @import {Step} from "./state.js" */
/** @import {Field, Input, Offer, Option} from "./verbs.js" */

import { verbOf } from "./verbs.js";

/**
 * @typedef {object} World what can be commanded here
 * @property {string[]} members
 * @property {(verb: string) => boolean} knows whether it can be done here
 * @property {boolean} real whether it hits something outside of this page
 * @property {string} kind "docker", "local" or "sandbox"
 * @property {string[]} instances names that a proposal may go to; empty when there is only one
 * @property {{name: string, text: string, held: boolean}[]} faults in force
 * @property {boolean} manual whether every message waits for a hand
 */

/**
 * @typedef {object} CommandActs
 * @property {() => App} now the present state, which may not be drawn yet
 * @property {(step: Step) => void} give
 * @property {(step: Step) => void} ask give it once it has been confirmed
 * @property {() => void} confirm
 * @property {() => void} leave
 * @property {(form: string | null) => void} open a form
 * @property {(name: string, value: string) => void} fill
 * @property {(node: string) => void} node select it
 * @property {(node: string) => void} mark put it on the other side
 */

/** Do it, or ask first when it would hit something real. @param {Step} step @param {World} world @param {CommandActs} act */
export function order(step, world, act) {
  if (world.real && verbOf(step)?.button?.confirmed) act.ask(step);
  else act.give(step);
}

/** The nodes that a step acts on, as far as it names any. @param {Step} step @returns {string[]} */
export function targetsOf(step) {
  const body = step[verbOf(step)?.name ?? ""];
  if (typeof body === "string") return [body];
  if (Array.isArray(body)) return body.flat().filter((one) => typeof one === "string");
  return [body?.node ?? body?.at].filter((one) => typeof one === "string");
}

/**
 * @param {string} at @param {string} value
 * @param {string} [instance] the current one when left out
 * @returns {Step}
 */
export function proposeStep(at, value, instance) {
  return { propose: { at, value, background: true, ...(instance ? { instance } : {}) } };
}

/** @param {string[]} side @param {string[]} members @returns {Step | null} null when one side is empty */
export function partitionStep(side, members) {
  const [one, other] = [members.filter((node) => side.includes(node)), members.filter((node) => !side.includes(node))];
  return one.length === 0 || other.length === 0 ? null : { partition: [one, other] };
}

/** @param {string[]} ends @returns {Step | null} null where they are not the two ends of a cable */
export function cutStep(ends) {
  return ends.length === 2 ? { cut: ends } : null;
}

/** Under which name a form keeps what is filled in. @param {Input} input */
export const keyOf = ({ key, field }) => key || field;

/** What can be chosen; nothing where it is typed. @param {Input} input @param {Field} field @param {string[]} members @returns {Option[]} */
export function optionsOf({ options }, { kind, many, schema }, members) {
  if (options.length > 0) return options;
  if (kind === "truth") return [false, true].map((value) => ({ name: String(value), label: String(value), value }));
  /** @type {string[]} */
  const names = kind === "node" ? members : ((many ? schema.anyOf?.[0] : schema)?.enum ?? []);
  return names.map((name) => ({ name, label: name }));
}

/**
 * The step of a button, or of its form. What is left blank is left out.
 * @param {Offer} verb @param {Record<string, string>} filled by the keys of its inputs
 * @param {string | null} node the one that it is done to @param {string[]} [members]
 * @returns {Step}
 */
export function formStep({ name, bare, fields, button }, filled, node, members = []) {
  if (bare !== null && button.inputs.length === 0) return { [name]: fields[bare].kind === "truth" ? true : (node ?? "all") };
  const target = Object.keys(fields).find((one) => fields[one].kind === "node");
  /** @type {Record<string, any>} */
  const body = node === null || target === undefined ? {} : { [target]: node };
  for (const input of button.inputs) {
    const field = fields[input.field];
    const options = optionsOf(input, field, members);
    const text = filled[keyOf(input)]?.trim() || input.first || (input.blank ? "" : options[0]?.name);
    if (!text) continue;
    const value = field.kind === "whole" ? whole(text, input, field) : (options.find((one) => one.name === text)?.value ?? text);
    if (value !== false || field.schema.default !== false) body[input.field] = field.many ? [value] : value;
  }
  return { [name]: bare !== null && bare in body ? body[bare] : body };
}

/** @param {string} text @param {Input} input @param {Field} field */
function whole(text, { first }, { schema }) {
  const number = Number.parseInt(text, 10);
  return Math.min(Math.max(Number.isInteger(number) ? number : Number(first), schema.minimum), schema.maximum);
}

/**
 * A name for a rule that nobody else has: `drop-1`, `drop-2`, ...
 * @param {string} verb @param {string[]} taken
 */
export function freeName(verb, taken) {
  let count = 1;
  while (taken.includes(`${verb}-${count}`)) count += 1;
  return `${verb}-${count}`;
}
