// Manual delivery: the list of held messages and timers, which a live run has too, and the commands for one message.

/** @import {App} from "../state/app.js" */
/** @import {Step} from "../state/command.js" */
/** @import {Branch} from "../state/sandbox.js" */

import { stateAt } from "../log/timeline.js";
import { slotName } from "../log/slots.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { releaseOf } from "../command/held.js";
import { positionOf } from "../recipe/positions.js";
import { momentInFlight } from "./places.js";
import { isByHand, isByHandAt } from "./recipe.js";
import { recipeOf } from "../recipe/recipes.js";
import { atEnd, currentBranch, shownBranch } from "../state/sandbox.js";
import { sandbox as texts } from "./words.js";

const DELAY_MS = 50;

/** @param {App} app @param {{give: (step: Step, cursor?: number) => void, rewind: () => void}} act */
export function heldList(app, act) {
  /** @type {(count: number | null, content: unknown) => unknown} */
  const section = (count, content) => html`
    <section class="held" aria-labelledby="held-title">
      <h3 id="held-title"
        aria-level=${app.details ? nothing : 2}>${texts.held}${count === null ? nothing : ` (${count})`}</h3>
      ${content}
    </section>
  `;
  if (app.mode === "live") {
    const held = app.live.watched ? undefined : app.live.info?.held;
    return held === undefined || app.timeline === null
      ? nothing
      : section(null, waiting({ held, timeline: app.timeline }, { isManual: true, canDrop: false }, act));
  }
  const branch = currentBranch(app.sandbox);
  if (branch === null || (!isByHand(branch.recipe) && branch.held.length === 0)) return nothing;
  if (!atEnd(app)) return section(null, past(branch, act));
  const [isManual, isMulti] = [isByHand(branch.recipe), branch.timeline.multi !== null];
  return section(isMulti ? branch.held.length : null, waiting(branch, { isManual, canDrop: isManual && isMulti }, act));
}

/**
 * @param {Pick<Branch, "held" | "timeline">} run
 * @param {{isManual: boolean, canDrop: boolean}} options
 * @param {{give: (step: Step, cursor?: number) => void}} act
 */
function waiting({ held, timeline }, { isManual, canDrop }, act) {
  const can = held.filter((one) => one.step !== null && one.step !== undefined);
  if (can.length === 0) return html`<p class="small muted">${texts.heldNone}</p>`;
  const { nodes } = stateAt(timeline, timeline.length - 1);
  /** @type {Set<string>} */
  const steps = new Set();
  return html`
    <p class="small muted">${isManual ? texts.heldHow : texts.heldByGate}</p>
    <ul class="plain">
      ${can.map((one) => {
        const why = whyNot(one, nodes, steps);
        const text =
          one.what === "timer"
            ? texts.heldTimer(one)
            : texts.heldMessage(withPayload(timeline, one), one.slot ? slotName(one.slot) : "");
        const label = one.what === "timer" ? texts.fire : texts.deliver;
        const dropButton =
          canDrop && one.what === "message"
            ? html`<button aria-label=${texts.dropHeld(text)}
              @click=${() => act.give({ drop_message: one.line })}>${texts.dropShort}</button>`
            : nothing;
        return html`<li class="held-${one.what} ${one.kind ?? ""}">
          <span>${text}${why === "" ? nothing : html` <span class="muted small">(${why})</span>`}</span>
          <button aria-disabled=${why !== ""} @click=${() => why === "" && act.give(one.step)}>${label}</button>
          ${dropButton}
        </li>`;
      })}
    </ul>
  `;
}

/**
 * Return why an item cannot be released now, or "" if it can. A node's message filter (its gate) releases the
 * oldest match, so the younger of two matching messages has to wait.
 * @param {any} one @param {import("../log/types.d.ts").State["nodes"]} nodes @param {Set<string>} steps those of the earlier rows; this row's step is added
 */
function whyNot({ what, rule, step, to }, nodes, steps) {
  const key = JSON.stringify(step);
  const second = rule != null && steps.has(key);
  steps.add(key);
  if (what === "message" && nodes[to]?.status === "down") return texts.receiverDown(to);
  return second ? texts.olderFirst : "";
}

/**
 * Add the ballot and value from the log, because the message filter does not report them.
 * @param {import("../log/timeline.js").Timeline} timeline @param {any} one
 */
function withPayload(timeline, one) {
  const at = one.line === undefined ? -1 : timeline.at(one.line);
  if (timeline.multi || one.ballot || at < 0 || timeline.flightAt[at] < 0) return one;
  const { ballot, value, accepted } = timeline.flight(timeline.flightAt[at]);
  return { ...one, ballot, value: value ?? accepted?.value ?? null, accepted: accepted?.ballot ?? null };
}

/** @param {Branch} branch @param {{rewind: () => void}} act */
function past(branch, act) {
  if (!isByHand(branch.recipe)) return html`<p class="small muted">${texts.heldPast}</p>`;
  return html`<p class="small muted">${texts.heldPast}</p>
    <button @click=${act.rewind}>${texts.goBackHere}</button>`;
}

/**
 * Return the step that delivers a held message, or null if it is not held.
 * @param {App} app @param {number} place @returns {Step | null}
 */
export function deliveryOf(app, place) {
  const branch = shownBranch(app);
  if (branch === null || app.timeline === null || !atEnd(app) || !isByHandAt(branch, positionOf(app) + 1)) return null;
  const { id } = app.timeline.flight(place);
  return branch.held.find((one) => one.line === id && one.step)?.step ?? null;
}

/**
 * The commands for a message in flight. In a recorded run, they fork it into the sandbox.
 * @param {App} app @param {number} place @param {(step: Step, cursor?: number) => void} give
 */
export function messageSteps(app, place, give) {
  const branch = shownBranch(app);
  if (app.timeline === null || (branch === null && recipeOf(app) === null)) return nothing;
  const flight = app.timeline.flight(place);
  if (branch !== null && isByHandAt(branch, positionOf(app) + 1)) {
    const step = deliveryOf(app, place);
    if (step === null) return nothing;
    /** @type {[string, () => void][]} */
    const drop = app.timeline.multi ? [[texts.dropMessage, () => give({ drop_message: flight.id })]] : [];
    return buttons([[texts.deliverMessage, () => give(step)], ...drop]);
  }
  const release = releaseOf(app, flight.id);
  if (release !== null) return buttons([[texts.releaseMessage, () => give(release)]]);
  const cursor = momentInFlight(app.timeline, flight, app.cursor);
  if (cursor === null) return nothing;
  return buttons([
    [texts.dropMessage, () => give({ drop_message: flight.id }, cursor)],
    [texts.delayMessage, () => give({ delay_message: { message: flight.id, delay_ms: DELAY_MS } }, cursor)],
    [texts.duplicateMessage, () => give({ duplicate_message: flight.id }, cursor)],
    [texts.deliverMessage, () => give({ deliver_message: flight.id }, cursor)],
  ]);
}

/** @param {[string, () => void][]} list */
function buttons(list) {
  return html`<div class="message-acts" role="group" aria-label=${texts.messageTitle}>
    ${list.map(([name, does]) => html`<button @click=${does}>${name}</button>`)}
  </div>`;
}
