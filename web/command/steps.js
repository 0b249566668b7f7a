// Builds scenario steps (docs/reference/scenario-format.md) from form values. The live server and the sandbox
// accept the same steps.

/** @import {App} from "../state/app.js" */
/** @import {Step} from "../state/command.js" */
/** @import {Field, Input, Offer, Option} from "./verbs.js" */

import { parseSlot } from "../log/slots.js";
import { verbOf } from "./verbs.js";

/**
 * @typedef {object} Fault an active network fault
 * @property {string} name
 * @property {string} text
 * @property {boolean} held whether it is a `hold`
 * @property {boolean} [isEmpty] whether it is known to hold no message
 * @property {boolean} [isKept] whether it belongs to a challenge, so that Heal keeps it
 */

/**
 * @typedef {object} Driver what carries out the commands
 * @property {(verb: string) => boolean} knows whether it supports a verb
 * @property {"single" | "multi"} protocol
 * @property {boolean} real whether commands affect real containers
 * @property {string} kind "docker", "local" or "sandbox"
 * @property {string[]} instances the names of the instances that a proposal can target; empty when there is only one
 * @property {string} [shownInstance] in a live run, the number of the instance to which commands go by default
 * @property {Fault[]} faults
 * @property {boolean} manual whether delivery is manual
 * @property {boolean} canChoose false if it refuses proposals, because too few nodes have a voting disk
 */

/** @typedef {import("./cluster.js").Cluster & Driver} World the cluster that takes commands */

/**
 * @typedef {object} CommandActs
 * @property {() => App} now returns the current state, which may not be rendered yet
 * @property {(step: Step) => void} give
 * @property {(step: Step) => void} ask gives the step after confirmation
 * @property {() => void} confirm
 * @property {() => void} leave
 * @property {(form: string | null) => void} open a form
 * @property {(name: string, value: string) => void} fill
 * @property {(node: string) => void} node selects a node
 * @property {(node: string) => void} mark moves a node to the other side of a partition
 */

/** Give a step, after confirmation if it is destructive and affects real containers. @param {Step} step @param {World} world @param {CommandActs} act */
export function order(step, world, act) {
  if (world.real && verbOf(step)?.button?.confirmed) act.ask(step);
  else act.give(step);
}

/**
 * Return actions that give a step only while a form is open. A command closes its form, but the
 * form stays on the screen until the next frame, so a double click could otherwise give two commands.
 * @param {CommandActs} act @param {string} form @returns {CommandActs}
 */
export function whileOpen(act, form) {
  return { ...act, give: (step) => void (act.now().command.form === form && act.give(step)) };
}

/** List the nodes that a step names. @param {Step} step @returns {string[]} */
export function targetsOf(step) {
  const body = step[verbOf(step)?.name ?? ""];
  if (typeof body === "string") return [body];
  if (Array.isArray(body)) return body.flat().filter((one) => typeof one === "string");
  return [body?.node ?? body?.at].filter((one) => typeof one === "string");
}

/** @param {string[]} side @param {string[]} members @returns {Step | null} null when one side is empty */
export function partitionStep(side, members) {
  const [one, other] = [members.filter((node) => side.includes(node)), members.filter((node) => !side.includes(node))];
  return one.length === 0 || other.length === 0 ? null : { partition: [one, other] };
}

/** @param {string[]} ends @returns {Step | null} null unless there are exactly two nodes */
export function cutStep(ends) {
  return ends.length === 2 ? { cut: ends } : null;
}

/** Return the key under which a form stores an input's value. @param {Input} input */
export const keyOf = ({ key, field }) => key || field;

/** List the options of an input; empty for a text or number field. @param {Input} input @param {Field} field @param {string[]} members @returns {Option[]} */
export function optionsOf({ options }, { kind, many, schema }, members) {
  if (options.length > 0) return options;
  if (kind === "truth") return [false, true].map((value) => ({ name: String(value), label: String(value), value }));
  /** @type {string[]} */
  const names = kind === "node" ? members : ((many ? schema.anyOf?.[0] : schema)?.enum ?? []);
  return names.map((name) => ({ name, label: name }));
}

/**
 * Build the step of a button or form. Blank inputs are omitted.
 * @param {Offer} verb @param {Record<string, string>} filled by the keys of its inputs
 * @param {string | null} node the target @param {string[]} [members]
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
    const named = field.kind === "slot" ? parseSlot(text) : options.find((one) => one.name === text)?.value;
    const value = field.kind === "whole" ? parseInteger(text, input, field) : (named ?? text);
    if (value !== false || field.schema.default !== false) body[input.field] = field.many ? [value] : value;
  }
  return { [name]: bare !== null && bare in body ? body[bare] : body };
}

/** @param {string} text @param {Input} input @param {Field} field */
function parseInteger(text, { first }, { schema }) {
  const number = Number.parseInt(text, 10);
  return Math.min(Math.max(Number.isInteger(number) ? number : Number(first), schema.minimum), schema.maximum);
}

/**
 * Return an unused name for a message fault: `drop-1`, `drop-2`, ...
 * @param {string} verb @param {string[]} taken
 */
export function freeName(verb, taken) {
  let count = 1;
  while (taken.includes(`${verb}-${count}`)) count += 1;
  return `${verb}-${count}`;
}
