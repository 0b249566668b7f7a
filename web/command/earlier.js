// The offer to propose in the instance that a live cluster held before its run.

/** @import {App} from "../state/app.js" */
/** @import {CommandActs, World} from "./steps.js" */

import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { command as texts } from "./words.js";

const PREFIX = "earlier:";

/** @param {App} app */
const offered = ({ mode, live }) => (mode === "live" ? live.before?.instance?.toString() : undefined);

/** Return whether a proposal goes to that instance, because it is selected or shown. @param {App} app @param {World} world */
const isInEarlier = (app, world) => (app.command.fields.instance || world.shownInstance) === offered(app);

/**
 * Return the instance that the toolbar's checkbox selects, or undefined for the one that is shown.
 * @param {App} app @param {World} world
 */
export function checkedInstance(app, world) {
  if (isInEarlier(app, world)) return offered(app);
  return world.shownInstance === offered(app) && offered(app) !== undefined ? app.command.fields.instance : undefined;
}

/**
 * List the instances from before the run, and then the run's own.
 * @param {App} app @param {string[]} names the run's names of instances @returns {[string, string][]}
 */
export function instanceOptions(app, names) {
  const number = offered(app);
  return [...new Set(number === undefined ? names : [PREFIX + number, ...names])].map((name) => {
    if (!name.startsWith(PREFIX)) return [name, name];
    return [name.slice(PREFIX.length), texts.instanceEarlier(name.slice(PREFIX.length))];
  });
}

/** Render the toolbar's checkbox, if there is such an instance. @param {App} app @param {World} world @param {CommandActs} act */
export function earlierCheckbox(app, world, act) {
  const number = offered(app);
  if (number === undefined) return nothing;
  // To leave the earlier instance while it is shown, name the latest one that this run started.
  const own = world.shownInstance === number ? world.instances.findLast((name) => !name.includes(":")) : "";
  const toggle = () => act.fill("instance", isInEarlier(act.now(), world) ? (own ?? "new") : number);
  return html`<label>
    <input id="tool-earlier" type="checkbox" .checked=${isInEarlier(app, world)} @change=${toggle} />
    ${texts.inEarlier(number)}
  </label>`;
}
