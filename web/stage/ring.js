// The ring as a picture: nodes with what they have on disk, the majority
// around them, messages in mid-air, and in the middle what is chosen, which no
// node can see. A pure function of one moment.

/** @import {App} from "../state.js" */
/** @import {InstanceView, Memory, State, Value} from "../log/types.d.ts" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Geometry, Spot} from "./geometry.js" */
/** @import {Loss, Note} from "./scene.js" */
/** @import {Wish} from "./wishes.js" */

import { NO_BALLOT, compareBallots, sameValue } from "../log/lines.js";
import { instanceOf } from "../log/reducer.js";
import { shortText, styleOf } from "../log/values.js";
import { nothing, svg } from "../vendor/lit-html/lit-html.js";
import { arc, segment } from "./geometry.js";
import { fitting, widthOf } from "./text.js";
import { walls } from "./walls.js";
import { stage as said } from "./words.js";

/** @typedef {{node: (name: string) => void, message: (place: number) => void, heal: (() => void) | null}} RingActs `heal`: null where the network cannot be commanded */
/** @typedef {{app: App, state: State, instance: number, geo: Geometry, notes: Note[], losses: Loss[], wishes: Wish[], pins: {node: string, number: number}[], still: boolean}} Scene `pins`: which node gives which proof that a rule is broken; "" for the middle */

/** @param {Scene} scene @param {RingActs} act */
export function ring(scene, act) {
  const { app, state, instance, geo, notes, losses } = scene;
  const timeline = /** @type {Timeline} */ (app.timeline);
  const view = instanceOf(state, instance);
  const latest = Object.keys(view.ballots).sort(compareBallots).at(-1) ?? NO_BALLOT;
  return svg`
    <circle class="rim" cx=${geo.cx} cy=${geo.cy} r=${geo.outer} stroke-width=${geo.r * 0.035} />
    ${state.members.map((node) => share(timeline, view, node, latest, state.members.length, geo))}
    ${state.cuts.length === 0 ? nothing : healing(walls(timeline, state, geo), act)} ${middle(timeline, view, geo, scene.pins)}
    <g pointer-events="none" class=${scene.pins.length === 0 ? "" : "faded"}>${notes.map((note) => path(timeline, note, geo))}</g>
    ${timeline.lanes.map((node) => circle(scene, view, node, act))}
    ${scene.wishes.map(wish)}
    ${notes.map((note) => message(scene, note, act))}
    ${losses.map(({ x, y, age }) => cross(x, y, geo.r * 0.16, 1 - age ** 2))}
  `;
}

/** @param {unknown} walls @param {RingActs} act */
function healing(walls, { heal }) {
  return heal === null ? walls : svg`<g class="walls" role="button" tabindex="0" @click=${heal}><title>${said.heal}</title>${walls}</g>`;
}

/* --- the majority --------------------------------------------------------------------- */

/** Between the parts of the circle, as an angle. */
const GAP = 0.035;

/** An acceptor's part of the circle: thin once it has promised the latest number, thick once it has accepted at it. @param {Timeline} timeline @param {InstanceView} view @param {string} node @param {string} latest @param {number} count @param {Geometry} geo */
function share(timeline, view, node, latest, count, geo) {
  const acceptor = view.acceptors[node];
  const spot = geo.spots.get(node);
  if (acceptor === undefined || spot === undefined || latest === NO_BALLOT) return nothing;
  const half = Math.PI / Math.max(count, geo.spots.size);
  const [from, to] = [spot.angle - half, spot.angle + half];
  const { accepted, promised } = acceptor.disk;
  const isNew = accepted?.ballot === latest;
  // Who has had what is chosen for long still has it: a choice never looks undone.
  if (accepted !== null && (isNew || view.chosen.some(({ value }) => sameValue(value, accepted.value)))) {
    const colour = `v${styleOf(timeline.values, accepted.value).index}`;
    return svg`
      <path class="slice ${colour}" d="M${geo.cx} ${geo.cy}L${arc(geo, geo.outer, from, to).slice(1)}Z" />
      <path class="arc s${colour}" stroke-width=${geo.r * (isNew ? 0.17 : 0.07)} d=${arc(geo, geo.outer, from + GAP, to - GAP)} />`;
  }
  if (promised !== latest) return nothing;
  return svg`<path class="arc promised" stroke-width=${geo.r * 0.055} d=${arc(geo, geo.outer, from + GAP, to - GAP)} />`;
}

/* --- the middle ------------------------------------------------------------------------ */

/** What is chosen; of two values both, and a crack. @param {Timeline} timeline @param {InstanceView} view @param {Geometry} geo @param {Scene["pins"]} pins */
function middle(timeline, view, { cx, cy, middle: r }, pins) {
  const [first] = view.chosen;
  if (first === undefined) {
    const size = fitting(said.nothingChosen[1], r * 0.3, r * 1.6);
    return svg`<g class="middle-empty">
      <circle cx=${cx} cy=${cy} r=${r} stroke-width=${r * 0.025} stroke-dasharray="${r * 0.08} ${r * 0.08}" />
      ${said.nothingChosen.map((text, line) => svg`<text x=${cx} y=${cy + (line - 0.5) * size * 1.2} font-size=${size}>${text}</text>`)}
    </g>`;
  }
  const other = view.chosen.find((one) => !sameValue(one.value, first.value));
  if (other !== undefined) return split(timeline, first.value, other.value, cx, cy, r * 1.3, pins);
  const text = shortText(first.value, 12);
  return svg`<g class="middle-chosen">
    <circle class="v${styleOf(timeline.values, first.value).index}" cx=${cx} cy=${cy} r=${r} stroke-width=${r * 0.03} />
    <text class="on-value strong" x=${cx} y=${cy - r * 0.12} font-size=${fitting(text, r * 0.44, r * 1.75)}>${text}</text>
    <text class="on-value" x=${cx} y=${cy + r * 0.32} font-size=${r * 0.28}>${said.chosen}</text>
  </g>`;
}

/** @param {Timeline} timeline @param {Value} one @param {Value} other @param {number} x @param {number} y @param {number} r @param {Scene["pins"]} pins */
function split(timeline, one, other, x, y, r, pins) {
  const half = (/** @type {Value} */ value, /** @type {number} */ side) => {
    const text = shortText(value, 10);
    return svg`
      <path class="v${styleOf(timeline.values, value).index}" d="M${x} ${y - r}A${r} ${r} 0 0 ${side < 0 ? 0 : 1} ${x} ${y + r}Z" />
      <text class="on-value strong" x=${x + side * r * 0.5} y=${y} font-size=${fitting(text, r * 0.29, r * 0.82)}>${text}</text>`;
  };
  return svg`<g class="middle-broken">
    ${half(one, -1)} ${half(other, 1)}
    <path class="crack" stroke-width=${r * 0.08} d="M${x} ${y - r * 1.04}l${-r * 0.12} ${r * 0.52}l${r * 0.24} ${r * 0.52}l${-r * 0.24} ${r * 0.52}l${r * 0.12} ${r * 0.52}" />
    <circle class="edge" cx=${x} cy=${y} r=${r} stroke-width=${r * 0.06} />
    ${pins.filter(({ node }) => node === "").map(({ number }, at) => badge(x + (at === 0 ? -0.78 : 0.78) * r, y - r * 0.72, number, r * 0.19))}
  </g>`;
}

/* --- nodes ---------------------------------------------------------------------------- */

/** @param {Scene} scene @param {InstanceView} view @param {string} node @param {RingActs} act */
function circle({ app, state, geo, pins }, view, node, act) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const spot = /** @type {Spot} */ (geo.spots.get(node));
  const { x, y, r } = spot;
  const status = state.nodes[node]?.status ?? "up";
  const acceptor = view.acceptors[node];
  const disk = acceptor?.disk ?? { promised: NO_BALLOT, accepted: null };
  const memory = status === "down" ? disk : (acceptor?.memory ?? disk);
  const known = view.learned[node]?.value ?? null;
  const isGuest = !state.members.includes(node);
  const own = pins.filter((one) => one.node === node);
  return svg`
    <g class="node ${status} ${app.node === node ? "picked" : ""} ${isGuest ? "guest" : ""}" role="button" tabindex="0"
      aria-pressed=${app.node === node}
      aria-label=${labelOf(node, status, memory, known)}
      data-node=${node}
      @click=${() => act.node(node)}>
      <circle class="body" cx=${x} cy=${y} r=${r} />
      <g class="inside">
        ${known === null ? nothing : svg`<path class="knows v${styleOf(timeline.values, known).index}" d=${segment(spot, r * 0.1, "above")} />`}
        ${isGuest ? nothing : accepted(timeline, spot, memory.accepted, disk.accepted)}
        <text class="name" x=${x} y=${y - r * (memory.promised === NO_BALLOT ? 0.34 : 0.5)} font-size=${r * 0.4}>${node}</text>
        ${memory.promised === NO_BALLOT ? nothing : promise(spot, memory.promised, memory.promised === disk.promised)}
      </g>
      <circle class="edge" cx=${x} cy=${y} r=${r} stroke-width=${r * (view.proposers[node]?.wanted ? 0.055 : 0.032)} />
      ${status === "down" ? cross(x - r * 0.62, y - r * 0.36, r * 0.2, 1) : nothing}
      ${status === "paused" ? svg`<path class="sign" stroke-width=${r * 0.17} d="M${x - r * 0.22} ${y - r * 0.4}v${r * 0.8}M${x + r * 0.22} ${y - r * 0.4}v${r * 0.8}" />` : nothing}
      ${own.map(({ number }, at) => badge(x - r * (0.92 - at * 0.14), y + r * (0.4 + at * 0.42), number, r * 0.2))}
    </g>`;
}

/** @param {string} node @param {string} status @param {Memory} memory @param {Value | null} known */
function labelOf(node, status, { promised, accepted }, known) {
  const pair = accepted === null ? null : { ballot: accepted.ballot, text: shortText(accepted.value) };
  return said.nodeLabel(node, status, promised === NO_BALLOT ? "" : promised, pair, known === null ? null : shortText(known));
}

/** What a node has promised; the sign is filled once that is on its disk. @param {Spot} spot @param {string} ballot @param {boolean} saved */
function promise({ x, y, r }, ballot, saved) {
  const size = fitting(`◆ ${ballot}`, Math.max(r * 0.25, 11), r * 1.75);
  const [half, d] = [widthOf(ballot, size) / 2, size * 0.36];
  const top = y - r * 0.12;
  return svg`
    <path class="sign ${saved ? "saved" : ""}" stroke-width="1.3" d="M${x - half - d * 0.5} ${top - d}l${d} ${d}l${-d} ${d}l${-d} ${-d}z" />
    <text class="ballot" x=${x + d * 1.1} y=${top} font-size=${size}>${ballot}</text>`;
}

/** @typedef {import("../log/types.d.ts").Proposal} Proposal */

/** A node of this radius has room for the number at which it accepted. */
const NUMBERED_PX = 40;

/** What a node has accepted: dashed in memory, filled once it is on disk. @param {Timeline} timeline @param {Spot} spot @param {Proposal | null} memory @param {Proposal | null} disk */
function accepted(timeline, spot, memory, disk) {
  const { x, y, r } = spot;
  const small = r < NUMBERED_PX;
  const chord = r * 0.1;
  if (memory === null && disk === null) return svg`<path class="chord" d="M${x - r} ${y + chord}h${2 * r}" />`;
  const shown = /** @type {Proposal} */ (disk ?? memory);
  const text = shortText(shown.value, 12);
  const unsaved = memory !== null && memory.ballot !== disk?.ballot;
  return svg`
    ${disk === null ? nothing : svg`<path class="lower v${styleOf(timeline.values, disk.value).index}" d=${segment(spot, chord, "below")} />`}
    ${unsaved ? svg`<path class="unsaved sv${styleOf(timeline.values, memory.value).index}" stroke-width=${r * 0.075} stroke-dasharray="${r * 0.1} ${r * 0.07}" d=${segment({ ...spot, r: r * 0.95 }, chord, "below")} />` : nothing}
    <text class="value ${disk === null ? "" : "on-value"}" x=${x} y=${y + r * (small ? 0.44 : 0.36)} font-size=${fitting(text, Math.max(r * 0.3, 12.5), r * 1.62)}>${text}</text>
    ${small || disk === null ? nothing : svg`<text class="on-value" x=${x} y=${y + r * 0.7} font-size=${Math.max(r * 0.2, 10)}>${shown.ballot}</text>`}`;
}

/** @param {Wish} wish */
function wish({ x, y, width, height, size, text, wide, need, heard }) {
  return svg`<g class="wish">
    <rect x=${x} y=${y - height / 2} width=${width} height=${height} rx=${size * 0.4} />
    <text x=${x + size * 0.6 + wide / 2} y=${y} font-size=${size}>${text}</text>
    ${Array.from({ length: need }, (_, at) => svg`<circle class=${at < heard ? "heard" : ""} cx=${x + wide + size * (1.45 + at * 0.9)} cy=${y} r=${size * 0.3} />`)}
  </g>`;
}

/* --- messages -------------------------------------------------------------------------- */

/** @param {Timeline} timeline @param {Note} note @param {Geometry} geo */
function path(timeline, { way, value, answer, dot }, { r }) {
  const colour = value === null ? "" : `sv${styleOf(timeline.values, value).index}`;
  const dashes = answer ? `${r * 0.1} ${r * 0.075}` : "none";
  return svg`<g class="way ${dot ? "bare" : ""}">
    ${dot ? nothing : svg`<path class="ahead" d="${way.whole}${way.tip}" />`}
    <path class="behind ${colour}" stroke-width=${value === null ? Math.max(1.4, r * 0.024) : r * 0.07} stroke-dasharray=${dashes} d=${way.before} />
  </g>`;
}

/** How far from a dot a click still means it: half of the way to the next message. @param {Note} note @param {Note[]} notes @param {number} most */
function reachOf({ way }, notes, most) {
  return notes.reduce((reach, other) => (other.way === way ? reach : Math.min(reach, Math.hypot(other.way.x - way.x, other.way.y - way.y) / 2)), most);
}

/** @param {Scene} scene @param {Note} note @param {RingActs} act */
function message({ app, notes, geo: { font, small }, still }, note, act) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const { way: { x, y }, width, height, words, value, report, held, dot, late, flight, place } = note;
  const label = said.messageLabel(flight, held);
  const colour = value === null ? "plain-pill" : `v${styleOf(timeline.values, value).index}`;
  const round = report === null ? height / 2 : font * 0.62;
  return svg`
    <g class="flight ${flight.kind} ${dot ? "bare" : ""} ${late ? "late" : ""} ${held === null ? "" : "held"} ${app.selected === place ? "picked" : ""}" role="button" tabindex=${still ? 0 : -1} aria-label=${label}
      @click=${() => act.message(place)}>
      <title>${label}</title>
      ${
        dot
          ? svg`<circle class="touch" cx=${x} cy=${y} r=${reachOf(note, notes, font)} /><circle class="dot" cx=${x} cy=${y} r=${font * 0.34} />`
          : svg`
            <rect class="pill ${colour}" x=${x - width / 2} y=${y - height / 2} width=${width} height=${height} rx=${round} stroke-width=${Math.max(1.3, font * 0.09)} />
            ${report === null ? nothing : reported(timeline, report, x, y, width, height, font)}
            <text class=${value === null ? "" : "on-value"} x=${x} y=${report === null ? y : y - height * 0.235} font-size=${font}>${words}</text>
            ${held === null || small ? nothing : svg`<text class="waits" x=${x} y=${y - height / 2 - font * 0.6} font-size=${font * 0.85}>${said.held}</text>`}`
      }
    </g>`;
}

/** The lower half of a promise: what its node has accepted. @param {Timeline} timeline @param {Value} value @param {number} x @param {number} y @param {number} width @param {number} height @param {number} font */
function reported(timeline, value, x, y, width, height, font) {
  const round = font * 0.62 - 1;
  const [w, h] = [width - 2, height / 2 - 1];
  return svg`
    <path class="report v${styleOf(timeline.values, value).index}" d="M${x - w / 2} ${y}h${w}v${h - round}a${round} ${round} 0 0 1 ${-round} ${round}h${2 * round - w}a${round} ${round} 0 0 1 ${-round} ${-round}z" />
    <text class="on-value" x=${x} y=${y + height * 0.235} font-size=${font}>${shortText(value, 10)}</text>`;
}

/* --- signs ----------------------------------------------------------------------------- */

/** @param {number} x @param {number} y @param {number} size @param {number} opacity */
function cross(x, y, size, opacity) {
  return svg`<path class="cross" opacity=${opacity} stroke-width=${size * 0.3} d="M${x - size} ${y - size}l${2 * size} ${2 * size}M${x + size} ${y - size}l${-2 * size} ${2 * size}" />`;
}

/** @param {number} x @param {number} y @param {number} number @param {number} r */
function badge(x, y, number, r) {
  return svg`<g class="pin"><circle cx=${x} cy=${y} r=${r} stroke-width=${r * 0.16} /><text x=${x} y=${y} font-size=${r * 1.15}>${number}</text></g>`;
}
