// A node's menu on the stage: the common commands first, and the others under "More".

/** @import {App} from "../state/app.js" */
/** @import {CommandActs, World} from "./steps.js" */

import { html } from "../vendor/lit-html/lit-html.js";
import { forms } from "./forms.js";
import { asking, nodeButtons, obstacleNotes, unavailableNote } from "./panel.js";
import { offers } from "./verbs.js";
import { command as texts } from "./words.js";

const OFTEN = new Set(["propose", "put", "get", "kill", "start", "pause", "resume", "add", "remove"]);

/**
 * @param {App} app @param {World} world @param {string} node @param {CommandActs} act
 * @param {unknown} held the list of held messages and timers
 */
export function nodeMenu(app, world, node, act, held) {
  const buttons = nodeButtons(app, world, node, act);
  const of = (/** @type {boolean} */ often) => buttons.filter(({ verb }) => OFTEN.has(verb.name) === often).map(({ button }) => button);
  const verbs = (/** @type {boolean} */ often) => offers(world, "node").filter(({ name }) => OFTEN.has(name) === often);
  return html`
    <div class="node-menu" role="group" aria-label=${texts.titleTo(node)}>
      <strong class="menu-title" aria-hidden="true">${texts.titleTo(node)}</strong>
      ${asking(app, world, act)} ${unavailableNote(node, world)}
      <div class="buttons">${of(true)}</div>
      ${obstacleNotes(verbs(true), node, world)}
      ${forms(verbs(true), app, world, node, act)}
      <details ?open=${verbs(false).some(({ name }) => name === app.command.form)}>
        <summary>${texts.more}</summary>
        <div class="buttons">${of(false)}</div>
        ${obstacleNotes(verbs(false), node, world)}
        ${forms(verbs(false), app, world, node, act)}
      </details>
      ${held}
    </div>
  `;
}
