// The playback speed control of the stage.

/** @import {App} from "../state/app.js" */

import { html } from "../vendor/lit-html/lit-html.js";
import { words } from "../words.js";
import { stage as texts } from "./words.js";

export const SPEEDS = [0.25, 0.5, 1, 2, 4];

/**
 * Select the next slower or faster speed, if there is one.
 * @param {App} app @param {1 | -1} direction @returns {App}
 */
export function speedChanged(app, direction) {
  return { ...app, speed: SPEEDS[SPEEDS.indexOf(app.speed) + direction] ?? app.speed };
}

/**
 * Two buttons rather than a list, because a focused list would take the arrow keys from the stage.
 * They use aria-disabled, so that they keep the focus at the end of the range.
 * @param {App} app @param {(direction: 1 | -1) => void} change
 */
export function speedControl({ speed }, change) {
  return html`<div class="stage-speed" role="group" aria-label=${texts.speedLabel}>
    <button aria-label=${texts.slower} title=${texts.slowerTitle} aria-disabled=${speed === SPEEDS[0]}
      @click=${() => change(-1)}>−</button>
    <span aria-live="polite">${words.times(speed)}</span>
    <button aria-label=${texts.faster} title=${texts.fasterTitle} aria-disabled=${speed === SPEEDS.at(-1)}
      @click=${() => change(1)}>+</button>
    <span class="stage-speed-name" aria-hidden="true">${words.speed}</span>
  </div>`;
}
