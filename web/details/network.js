// The network's state as text: messages in flight and active faults.

/** @import {App} from "../state/app.js" */
/** @import {State} from "../log/types.d.ts" */
/** @import {Timeline} from "../log/timeline.js" */

import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { words } from "../words.js";
import { flightsNow } from "../spacetime/message_status.js";

/** Faults that end or pause a process are shown at the node instead. */
const OF_NODES = new Set(["kill", "stop", "power_loss", "pause"]);

/** @param {App} app @param {State} state */
export function inForce(app, state) {
  const { flying, lost } = flightsNow(/** @type {Timeline} */ (app.timeline), state, app.cursor);
  const held = state.messages.filter((message) => message.held_at !== null).length;
  const changing = state.changing?.faults ?? [];
  const faults = state.faults.filter((fault) => !OF_NODES.has(fault.fault) && !changing.some(({ line }) => line === fault.line));
  return html`
    <p class="network small muted">
      ${words.flights(flying.length, held, lost)}
      ${faults.length === 0
        ? nothing
        : html`· ${words.faultsInForce} ${faults.map((fault) => html`<span class="chip warn">${words.faultOf(fault.fault, fault.targets, fault.detail)}${fault.mechanism === "outside" ? words.doneOutside : ""}</span> `)}`}
      ${changing.map(({ fault, targets, detail, phase }) => html`· ${words.faultsChanging(phase)} <span class="chip" data-phase=${phase}>${words.faultOf(fault, targets, detail)}</span> `)}
    </p>
  `;
}
