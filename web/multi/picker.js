// The slot picker in the ring's top right corner, and the actions that select a slot.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {SlotView} from "./run.js" */

import { LogError } from "../log/files.js";
import { restOf } from "../log/timeline.js";
import * as change from "../state/app.js";
import { paused, slotEntered } from "../state/playback.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { parseSlot, slotName } from "../log/slots.js";
import { multiWords as words } from "./words.js";

/** The slot that is being loaded, so that a second click goes on from it. @type {{slot: number} | null} */
let pending = null;

/**
 * Pause in another timeline of the same run.
 * @param {App} app @param {Timeline} timeline @param {number} cursor @returns {App}
 */
export function slotShown(app, timeline, cursor) {
  return withSlot(paused(app), timeline, cursor);
}

/** @param {App} app @param {Timeline} timeline @param {number} cursor @returns {App} */
function withSlot(app, timeline, cursor) {
  return change.moved(change.narrowed({ ...app, timeline, cursor }, 0), cursor);
}

/**
 * Select a slot of the run that is shown. A live run is no longer followed afterwards.
 * @param {Pick<Acts, "get" | "update" | "trouble">} acts @param {number} slot
 * @param {number} [position] the moment to show, as a position in the real log; by default the slot's first violation or Accept
 */
export async function selectSlot({ get, update, trouble }, slot, position) {
  const run = get().timeline?.multi?.run;
  if (run === undefined) return;
  const request = { slot };
  pending = request;
  try {
    const timeline = await run.open(slot, position);
    const view = /** @type {SlotView} */ (timeline.multi);
    const cursor = position === undefined ? view.firstCursor(timeline) : view.cursorAt(position);
    if (pending !== request || get().timeline?.multi?.run !== run) return;
    update((now) => slotShown(now, timeline, cursor));
  } catch (error) {
    if (!(error instanceof LogError)) throw error;
    trouble(error.message);
  } finally {
    if (pending === request) pending = null;
  }
}

/** The `slotWanted` that is being loaded. @type {App["slotWanted"]} */
let followed = null;

/**
 * Load the slot that playback has asked for, and continue there. Call after each render.
 * @param {Pick<Acts, "get" | "update" | "trouble">} acts @param {(direction: 1 | -1, from: number) => void} settle goes on to a key moment, after Next or Back
 */
export async function followRoute({ get, update, trouble }, settle) {
  const { slotWanted: wanted, timeline: before } = get();
  const run = before?.multi?.run;
  if (wanted === null || wanted === followed || run === undefined) return;
  followed = wanted;
  try {
    const timeline = await run.open(wanted.slot, wanted.at);
    if (get().slotWanted !== wanted || get().timeline?.multi?.run !== run) return;
    const view = /** @type {SlotView} */ (timeline.multi);
    const entry = wanted.by === undefined ? view.entryAt(timeline, wanted.at) : view.cursorAt(wanted.at);
    const cursor = wanted.isEnd ? restOf(timeline) : entry;
    update((now) => withSlot(slotEntered(now, timeline.length), timeline, cursor));
    if (wanted.by !== undefined) settle(wanted.by, cursor);
  } catch (error) {
    if (!(error instanceof LogError)) throw error;
    update((now) => ({ ...paused(now), slotWanted: null }));
    trouble(error.message);
  }
}

/** @param {SlotView} view @param {Acts} acts */
export function slotPicker(view, acts) {
  const { log } = view.run;
  const { slots } = log;
  if (slots.length === 0) return nothing;
  const rank = log.rankOf(view.slot);
  // The page may be drawn less often than it is clicked, so start from the current state.
  const step = (/** @type {number} */ by) => {
    const from = pending?.slot ?? acts.get().timeline?.multi?.slot ?? view.slot;
    const slot = slots[by > 0 ? log.rankOf(from + 1) : log.rankOf(from) - 1];
    if (slot !== undefined) void selectSlot(acts, slot);
  };
  const entered = (/** @type {Event} */ event) => {
    const field = /** @type {HTMLInputElement} */ (event.target);
    const [name, slot] = [field.value, parseSlot(field.value)];
    if (slot !== null && log.hasSlot(slot)) return void selectSlot(acts, slot);
    field.value = view.name;
    acts.announce(words.noSuchSlot(name));
  };
  // During an election, the slot in view may be the first one that has no proposal yet.
  const last = slotName(Math.max(view.slot, slots[slots.length - 1]));
  const first = view.run.opening();
  // aria-disabled, because a disabled button would lose the keyboard focus.
  const toggleStay = () => acts.update((now) => ({ ...now, staysInSlot: !now.staysInSlot }));
  const violationLink =
    first === undefined || first.slot === view.slot
      ? nothing
      : html`<button class="link slot-violation" data-slot=${first.slot}
        @click=${() => void selectSlot(acts, first.slot)}>${words.violationIn(slotName(first.slot))}</button>`;
  return html`
    <div class="slot-picker" data-slot=${view.slot} data-last-slot=${slots[slots.length - 1]} role="group"
      aria-label=${words.picker}>
      <div>
        <button aria-label=${words.previous} title=${words.previous} aria-disabled=${rank === 0}
          @click=${() => step(-1)}>‹</button>
        <input id="slot" type="text" autocomplete="off" maxlength="17" size=${Math.max(last.length, view.name.length, 2)}
          aria-label=${words.slot} title=${view.title} .value=${view.name} @change=${entered} />
        <span class="muted">${words.of(last)}</span>
        <button aria-label=${words.next} title=${words.next} aria-disabled=${rank >= slots.length - 1}
          @click=${() => step(1)}>›</button>
      </div>
      <label class="slot-stay muted" title=${words.stayHow}>
        <input type="checkbox" .checked=${acts.get().staysInSlot} @change=${toggleStay} /> ${words.stay}
      </label>
      ${violationLink}
    </div>
  `;
}
