// The strip of key moments below the stage. Past moments have a symbol and a label. Later ones are
// blank, so that they do not give away the outcome.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Part} from "./key_moments/captions.js" */
/** @import {KeyMoment} from "./key_moments/key_moment.js" */

import { isAsking } from "../state/learn.js";
import { shortText, styleOf } from "../log/values.js";
import { html, nothing, svg } from "../vendor/lit-html/lit-html.js";
import { KEY_MOMENT_SIGNS, pathOf } from "../spacetime/points.js";
import { pinsOf } from "./proofs.js";
import { captionOf } from "./key_moments/captions.js";
import { keyMomentIndexAt, keyMomentsOf } from "./key_moments/index.js";
import { stage as texts } from "./words.js";

/** How many key moments are visible at once. */
const IN_SIGHT = 11;
/** The key moments that only a Multi-Paxos slot has, and whose signs they borrow. @type {Record<string, string>} */
const SLOT_SIGNS = { election: "stuck", prepare: "propose", snapshot_installed: "learned", epoch_started: "start", leader_resigned: "adopt", leases_timed_out: "adopt", command_completed: "answered", commands_answered: "answered" };
/** The same for the key moments of both protocols that have no sign. @type {Record<string, string>} */
const BORROWED_SIGNS = { disk: "kill", refused: "kill", rejected: "stuck", retries: "stuck" };
/** The same for the key moments that only real nodes have. @type {Record<string, string>} */
const REAL_SIGNS = { cutting: "partition", leaking: "partition", healing: "heal", crashing: "kill", stopping: "kill", restarting: "restart", pausing: "pause", resuming: "resume", delayed: "step" };

/** @param {App} app @param {{goToKeyMoment: (moment: KeyMoment) => void}} act */
export function strip(app, act) {
  const moments = keyMomentsOf(app);
  const now = keyMomentIndexAt(app, app.cursor);
  const from = Math.max(Math.min(now - Math.floor(IN_SIGHT * 0.6), moments.length - IN_SIGHT), 0);
  const shown = moments.slice(from, from + IN_SIGHT);
  const after = moments.length - from - shown.length;
  const pins = [...pinsOf(app)].map(([at, number]) => ({ number, place: keyMomentIndexAt(app, at) }));
  return html`
    <nav class="strip" aria-label=${texts.strip}>
      ${from === 0 ? nothing : html`<span class="beyond">${texts.earlier(from)}</span>`}
      <ol class="plain">
        ${shown.map((moment, index) => html`<li class=${from + index <= now ? "been" : ""}>
          ${pins.filter(({ place }) => place === from + index).map(({ number }) => html`<span class="number" aria-hidden="true">${number}</span>`)}
          ${point(app, moment, from + index, now, act)}
        </li>`)}
      </ol>
      ${after === 0 ? nothing : html`<span class="beyond">${texts.later(after)}</span>`}
    </nav>
  `;
}

/** @param {App} app @param {KeyMoment} moment @param {number} place @param {number} now @param {{goToKeyMoment: (moment: KeyMoment) => void}} act */
function point(app, moment, place, now, act) {
  if (place > now) return html`<button class="moment-button" aria-label=${texts.toCome} @click=${() => act.goToKeyMoment(moment)}><svg viewBox="-12 -12 24 24" aria-hidden="true"><circle class="ahead" r="4" /></svg></button>`;
  const timeline = /** @type {Timeline} */ (app.timeline);
  const caption = captionOf(app, moment);
  const value = caption.label.find((part) => typeof part !== "string");
  const colour = moment.kind === "violation" ? "bad" : moment.kind === "chosen" && value !== undefined ? `v${styleOf(timeline.values, value.value).index}` : "";
  const label = place === now && isAsking(app) ? texts.asking : text(caption.label);
  const sign = KEY_MOMENT_SIGNS[BORROWED_SIGNS[moment.kind] ?? SLOT_SIGNS[moment.kind] ?? REAL_SIGNS[moment.change ?? moment.kind] ?? moment.kind];
  return html`
    <button class="moment-button" aria-current=${place === now ? "step" : "false"} aria-label=${label === "" ? text(caption.parts) : label} @click=${() => act.goToKeyMoment(moment)}>
      <svg class="sign" viewBox="-7.5 -7.5 15 15" aria-hidden="true">
        ${sign.parts.map((part) => svg`<path opacity=${moment.change ? 0.5 : nothing} class="moment-sign ${colour}${part.filled ? "" : "outline"}" d=${pathOf(part, 0, 0)} />`)}
      </svg>
      <span class="moment-name">${label}</span>
    </button>
  `;
}

/** @param {Part[]} parts */
export function text(parts) {
  return parts.map((part) => (typeof part === "string" ? part : shortText(part.value))).join("");
}
