// The signs of lanes, key moments and quorum meters, for inline use and for the legend.

import { reworded } from "../log/quorum_wording.js";
import { STROKES } from "./arrows.js";
import { KEY_MOMENT_SIGNS, pathOf } from "./points.js";
import { html, svg } from "../vendor/lit-html/lit-html.js";
import { words } from "../words.js";

/** A key moment's sign, in the colour of the surrounding text. @param {string} kind */
export function wordPicture(kind) {
  const pictures = KEY_MOMENT_SIGNS[kind].parts.map((part) =>
    part.filled
      ? svg`<path fill="currentColor" d=${pathOf(part, 0, 0)} />`
      : svg`<path fill="none" stroke="currentColor" stroke-width="1.6" d=${pathOf(part, 0, 0)} />`,
  );
  return html`<svg viewBox="-6 -6 12 12" width="12" height="12" aria-hidden="true">${pictures}</svg>`;
}

/** An acceptor's name in a quorum meter. @param {string} node @param {string} standing a key of `words.voters` */
export function voter(node, standing) {
  return html`<span class="voter" data-standing=${standing}>${node}</span>`;
}

/** The legend. Each sign is drawn as it is in the views. @param {import("../log/timeline.js").Timeline | null} timeline */
export function legend(timeline) {
  const point = (/** @type {string} */ kind) =>
    KEY_MOMENT_SIGNS[kind].parts.map((part) => svg`<path class=${kind === "violation" ? "bad" : part.filled ? "" : "stroke"} d=${pathOf(part, 17, 8)} />`);
  /** @type {Record<string, string>} */
  const signs = { ...words.signs, ...timeline?.multi?.words.signs };
  return [
    signList(words.legend, SIGNS.map(([name, picture]) => [picture, reworded(timeline, signs[name])])),
    signList(words.legendOfStrip, Object.keys(KEY_MOMENT_SIGNS).map((kind) => [point(kind), reworded(timeline, words.points[kind])])),
    signList(words.legendZoomedOut, ZOOMED_OUT.map(([name, picture]) => [picture, signs[name]])),
    html`<h3>${words.legendOfMeters}</h3>
      <ul class="legend plain columns small" aria-label=${words.legendOfMeters}>
        ${Object.entries(words.voters).map(([standing, text]) => html`<li>${voter("n1", standing)} ${text}</li>`)}
      </ul>`,
  ];
}

/** @param {string} kind of message @param {string} colour a class @returns {[string, unknown]} */
function arrow(kind, colour) {
  const { width, dash, filled } = STROKES[/** @type {keyof typeof STROKES} */ (kind)];
  const line = svg`<path stroke-width=${width} stroke-dasharray=${dash.join(" ") || "none"} d="M1 8 H24" />`;
  return [kind, svg`<g class=${colour}>${line}<path class=${filled ? "" : "hollow"} d="M32 8 l-8 -4 v8 z" /></g>`];
}

/** @param {string} name @param {[unknown, string][]} signs each with what it means */
function signList(name, signs) {
  return html`
    <h3>${name}</h3>
    <ul class="legend plain columns small" aria-label=${name}>
      ${signs.map(([picture, text]) => html`<li><svg viewBox="0 0 34 16" width="34" height="16" aria-hidden="true">${picture}</svg> ${text}</li>`)}
    </ul>
  `;
}

/** @type {[string, unknown][]} */
const SIGNS = [
  ...["prepare", "promise", "nack"].map((kind) => arrow(kind, "")),
  ...["accept", "accepted", "learn"].map((kind) => arrow(kind, "sv0")),
  ["status", arrow("learned", "")[1]],
  ["reported", svg`<path stroke-dasharray="6 4" d="M1 8 H33" /><rect class="v0" x="9" y="1" width="14" height="14" />`],
  ["lost", svg`<path d="M1 8 H18" /><path class="bad thick" d="M15 4 l8 8 M23 4 l-8 8" />`],
  ["small", svg`<path d="M5 5 l3 3 l-3 3 l-3 -3 z M14 5 l6 6 M20 5 l-6 6" /><circle cx="29" cy="8" r="2" />`],
  ["promiseMark", svg`<path class="hollow" d="M9 2 l6 6 l-6 6 l-6 -6 z" /><path d="M25 2 l6 6 l-6 6 l-6 -6 z" />`],
  ["acceptMark", svg`<rect class="hollow" x="3" y="2" width="12" height="12" /><rect class="v0" x="19" y="2" width="12" height="12" />`],
  ["learnMark", svg`<rect class="v0" opacity="0.5" x="10" y="4" width="24" height="8" /><circle class="v0" cx="10" cy="8" r="6" />`],
  ["wish", svg`<path class="v0" d="M2 3 h12 l-6 10 z" /><path class="v0" d="M20 13 h12 l-6 -10 z" />`],
  ["stuck", svg`<circle class="hollow" cx="17" cy="8" r="6" /><path class="stroke" d="M17 4 V8 L20 9" />`],
  ["down", svg`<path class="stroke" d="M3 3 l10 10 M13 3 l-10 10" /><path class="stroke" d="M30 6 a5 5 0 1 0 0 5" />`],
  ["paused", svg`<path class="stroke thick" d="M14 3 V13 M20 3 V13" />`],
  ["wall", svg`<path class="stroke" d="M1 13 l6 -10 M8 13 l6 -10 M15 13 l6 -10 M22 13 l6 -10" />`],
  ["chosen", svg`<path stroke-dasharray="5 3" d="M17 0 V16" />`],
];

/** The signs of the zoomed-out view. @type {[string, unknown][]} */
const ZOOMED_OUT = [
  ["openBallot", svg`<rect x="1" y="5.5" width="14" height="5" /><rect class="stroke" x="16" y="3" width="16" height="10" />`],
  ["chosenBallot", svg`<rect x="1" y="5.5" width="14" height="5" /><rect class="sv0" x="15" y="2" width="18" height="12" />`],
  ["density", svg`<path class="stroke" d="M3 3 V13 M6 1 V15 M9 5 V11" /><rect x="12" y="3" width="10" height="10" /><path stroke-dasharray="1.5 3" d="M27 1 V15 M31 3 V13" />`],
];
