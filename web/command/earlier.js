// The offer to propose in the instance that a live cluster held before its run.

/** @import {App} from "../state/app.js" */
/** @import {CommandActs} from "./steps.js" */

import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { command as texts } from "./words.js";

const PREFIX = "earlier:";

/** @param {App} app */
const offered = ({ mode, live }) => (mode === "live" ? live.before?.instance?.toString() : undefined);

/** Return that instance's number, if the user has selected it. @param {App} app */
export function selectedEarlier(app) {
  return app.command.fields.instance === offered(app) ? offered(app) : undefined;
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

/** Render the toolbar's checkbox, if there is such an instance. @param {App} app @param {CommandActs} act */
export function earlierCheckbox(app, act) {
  const number = offered(app);
  if (number === undefined) return nothing;
  const toggle = () => act.fill("instance", selectedEarlier(act.now()) ? "" : number);
  return html`<label>
    <input id="tool-earlier" type="checkbox" .checked=${selectedEarlier(app) !== undefined} @change=${toggle} />
    ${texts.inEarlier(number)}
  </label>`;
}
