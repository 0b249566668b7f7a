// Requests to the key-value store of a Multi-Paxos cluster: their inputs and their steps.

/** @import {App} from "../state/app.js" */
/** @import {Step} from "../state/command.js" */
/** @import {CommandActs} from "./steps.js" */

import { typed } from "../utils/field.js";
import { shownChallenge } from "../state/challenges.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { isChange } from "./voters.js";
import { command as texts } from "./words.js";

/** The inputs of each request. @type {Record<string, string[]>} */
export const REQUESTS = { put: ["key", "value"], get: ["key"], delete: ["key"], cas: ["key", "expected", "value"] };

/** The commands that go on in the background after the cluster has accepted them, and may still fail. */
const BACKGROUND_VERBS = [...Object.keys(REQUESTS), "propose", "workload", "replace"];

/**
 * Return whether a command's result is still open when the cluster has accepted it. The web UI waits for the result of
 * a change of the voters only on a live cluster.
 * @param {Step} step @param {boolean} isLive
 */
export const endsLater = (step, isLive) => BACKGROUND_VERBS.some((verb) => verb in step) || (!isLive && isChange(step));

const FIRST_KEY = "x";
/** The limit for a string in a recipe. */
const MOST_CHARS = 200;

/**
 * Return what an input holds: the user's text, or else what a challenge asks for. Any other write gets the next
 * number.
 * @param {App} app @param {string} name
 */
function inputValue(app, name) {
  const { command, recipe } = app;
  const { key = FIRST_KEY, value, expected = "" } = shownChallenge(app)?.inputs ?? {};
  if (name !== "value") return command.fields[name] ?? (name === "key" ? key : expected);
  /** @type {{value: string}[]} */
  const writes = (recipe?.commands ?? []).flatMap((/** @type {{do: Step}} */ one) => one.do.put ?? one.do.cas ?? []);
  const asked = writes.some((write) => write.value === value) ? undefined : value;
  return command.fields.value ?? asked ?? String(Math.max(command.writeCount, writes.length) + 1);
}

/**
 * Build a request from the inputs, or return null if the key is empty.
 * @param {string} verb @param {string} at @param {App} app @returns {Step | null}
 */
export function requestStep(verb, at, app) {
  /** @type {Record<string, string | null>} */
  const body = Object.fromEntries(REQUESTS[verb].map((name) => [name, inputValue(app, name)]));
  if (body.expected === "") body.expected = null;
  return body.key === "" ? null : { [verb]: { ...body, at } };
}

/** @param {string} verb @param {App} app @param {CommandActs} act */
export function requestInputs(verb, app, act) {
  return REQUESTS[verb].map(
    (name) => html`<span class="field request-field">
      <label class="muted" for="command-${name}">${texts.requestFields[name]}</label>
      <input id="command-${name}" type="text" maxlength=${MOST_CHARS} autocomplete="off" autocapitalize="off"
        spellcheck="false"
        placeholder=${name === "expected" ? texts.noValue : nothing}
        aria-invalid=${name === "key" && inputValue(app, name) === ""} .value=${inputValue(app, name)}
        @focus=${(/** @type {Event} */ event) => /** @type {HTMLInputElement} */ (event.target).select()}
        @input=${(/** @type {Event} */ event) => act.fill(name, typed(event))} />
    </span>`,
  );
}
