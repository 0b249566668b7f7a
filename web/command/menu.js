// The menu at a node of the stage: what one does most, the rest a click away.

/** @import {App} from "../state.js" */
/** @import {State} from "../log/types.d.ts" */
/** @import {CommandActs, World} from "./panel.js" */

import { html } from "../vendor/lit-html/lit-html.js";
import { forms } from "./forms.js";
import { asking, nodeButtons } from "./panel.js";
import { command as said } from "./words.js";

const OFTEN = new Set(["propose", "kill", "start", "pause", "resume"]);

/**
 * @param {App} app @param {State | null} state @param {World} world @param {string} node @param {CommandActs} act
 * @param {unknown} held what waits for a hand
 */
export function nodeMenu(app, state, world, node, act, held) {
  const buttons = nodeButtons(app, state, world, node, act);
  const of = (/** @type {boolean} */ often) => buttons.filter(({ verb }) => OFTEN.has(verb) === often).map(({ button }) => button);
  return html`
    <div class="node-menu" role="group" aria-label=${said.titleTo(node)}>
      ${asking(app, world, act)}
      <div class="buttons">${of(true)}</div>
      ${forms(["propose"], app, world, node, act)}
      <details ?open=${["disk", "failpoint"].includes(app.command.form ?? "")}>
        <summary>${said.more}</summary>
        <div class="buttons">${of(false)}</div>
        ${forms(["disk", "failpoint"], app, world, node, act)}
      </details>
      ${held}
    </div>
  `;
}
