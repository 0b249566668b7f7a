// Draws one frame of the ring as SVG, from the layout that scene.js computed.

/** @import {Route} from "./geometry.js" */
/** @import {Loss} from "./messages.js" */
/** @import {Drawn, Scene} from "./scene.js" */

import { nothing, svg } from "../vendor/lit-html/lit-html.js";
import { drawProgress } from "./badges.js";
import { arrow, distance, gapTo, outline } from "./geometry.js";
import { colourOf, drawLabel, drawLeader, drawPin } from "./labels.js";
import { drawNode } from "./nodes.js";
import { describeSides } from "./partitions.js";
import { sceneOf } from "../state/learn.js";
import { isPlaying } from "../state/playback.js";
import { drawResults } from "./results.js";
import { ring as texts } from "./ring_words.js";

/**
 * @typedef {object} RingActs
 * @property {(name: string) => void} node
 * @property {(place: number) => void} message
 * @property {() => void} expand show or hide the collapsed messages
 * @property {(() => void) | null} heal null if the user cannot change the network
 */

/** @param {Scene} scene @param {RingActs} act */
export function ring(scene, act) {
  const { app, timeline, geo, bright, messages, labels, evidence } = scene;
  const inProof = evidence.flatMap(({ flights }) => flights);
  return svg`
    ${scene.majorities.map((majority, index) => majorityOutline(scene, majority, index))}
    ${scene.partitions.map((partition) => partitionLine(scene, partition, act))}
    <g class="arrows">
      ${messages.filter(({ place }) => !inProof.includes(place)).map((one) => drawArrow(scene, one.route, `${colourOf(timeline, carriedValue(one))} ${stateOf(one)}`))}
      ${evidence.map(({ routes, isFault }) => routes.map((route) => drawArrow(scene, route, isFault ? "fault" : "")))}
      ${[...labels, ...evidence.flatMap(({ placed }) => placed ?? [])].map(drawLeader)}
    </g>
    ${drawResults(timeline, app.cursor, scene.instance, scene.view, geo, sceneOf(app)?.scene.decider)}
    ${scene.clients.map((one) => client(scene, one))}
    ${scene.progress.map(drawProgress)}
    <g class="nodes">${scene.nodes.map((node) => drawNode(timeline, node, { picked: app.node === node.name, dimmed: bright !== null && !bright.includes(node.name) }, act.node))}</g>
    ${messages.map((message) => messageDot(scene, message, act))}
    ${labels.map((label) => messageLabel(scene, label, act))}
    ${scene.majorities.map(({ placed }, index) => (placed === null ? nothing : svg`<g class="majority-label ${ORDINALS[index]}">${drawLabel(timeline, placed)}</g>`))}
    ${evidence.map(({ node, placed, point, pin, isFault }) => svg`<g class="exhibit ${isFault ? "fault" : ""}" data-of=${node}>${placed !== null ? drawLabel(timeline, placed) : pin === 0 ? nothing : drawPin(point, pin, geo.font * 0.7)}</g>`)}
    ${scene.partitions.map((partition) => partitionLabel(scene, partition, act))} ${collapsedCount(scene, act)}
    ${scene.losses.map((loss) => cross(loss, geo.font * 0.5))}
  `;
}

const ORDINALS = ["first", "second"];

/** The second outline is wider, so that both are visible around a shared node. @param {Scene} scene @param {Scene["majorities"][number]} majority @param {number} index */
function majorityOutline({ timeline, geo }, { nodes, value }, index) {
  const spots = nodes.flatMap((node) => geo.spots.get(node) ?? []);
  return svg`<path class="majority ${ORDINALS[index]} ${colourOf(timeline, value)}" data-nodes=${nodes.join(" ")} d=${outline(spots, geo.r + geo.margin * (0.45 + index * 0.42))} />`;
}

/** @param {Scene} scene @param {Scene["partitions"][number]} partition @param {RingActs} act */
function partitionLine({ geo: { font } }, partition, { heal }) {
  if (partition.change !== undefined) {
    return svg`<g class="changing-links" data-change=${partition.change}>
      <path stroke-width=${font * 0.16} stroke-dasharray="0.1 ${font * 0.6}" d=${partition.line} />
      <path stroke-width=${font * 0.1} stroke-dasharray="0.1 ${font * 0.2}" d=${partition.stubs} />
    </g>`;
  }
  return svg`<g class="walls">
    ${partition.line === "" ? nothing : svg`<path class="wall" stroke-width=${font * 0.2} stroke-dasharray="${font * 0.55} ${font * 0.45}" d=${partition.line} />`}
    ${partition.stubs === "" ? nothing : svg`<path class="cut" stroke-width=${font * 0.14} d=${partition.stubs} />`}
    ${heal === null ? nothing : svg`<path class="heals" stroke-width=${font * 1.4} d=${partition.line + partition.stubs} @pointerdown=${(/** @type {Event} */ event) => event.stopPropagation()} @click=${heal} />`}
  </g>`;
}

/** @param {Scene} scene @param {Scene["partitions"][number]} partition @param {RingActs} act */
function partitionLabel({ timeline }, { placed, change, sides }, { heal }) {
  if (placed === null) return nothing;
  const visible = placed.label.rows.map(({ text }) => text).join(" ");
  const description = [visible, ...(change === undefined ? describeSides(sides) : [])].join("; ");
  if (heal === null || change !== undefined) return svg`<g class="wall-label" role="img" aria-label=${description}>${drawLabel(timeline, placed)}</g>`;
  const name = `${texts.heal}: ${description}`;
  return svg`<g class="wall-label" role="button" tabindex="0" aria-label=${name} @click=${heal}><title>${texts.heal}</title> ${drawLabel(timeline, placed)}</g>`;
}

/** @param {Scene} scene @param {Scene["clients"][number]} placed */
function client(scene, placed) {
  const { node, outcome, label, route } = placed;
  return svg`<g class="client" role="img" aria-label="${node}: ${label.rows.map(({ text }) => text).join(", ")}" data-of=${node} data-outcome=${outcome}>
    ${drawArrow(scene, route, "")} ${drawLabel(scene.timeline, placed)}
  </g>`;
}

/** The value whose colour a message has. @param {Drawn} message */
const carriedValue = ({ flight }) => (flight.kind === "promise" ? flight.accepted?.value : flight.kind === "prepare" ? null : flight.value);

/** @param {Pick<Drawn, "late" | "held">} message */
const stateOf = ({ late, held }) => `${late ? "late" : ""} ${held ? "held" : ""}`;

/** @param {Scene} scene @param {Route} route @param {string} look CSS classes */
function drawArrow({ geo: { font } }, route, look) {
  if (route.points.length === 1) return nothing;
  const { shaft, head } = arrow(route, Math.min(font * 0.85, distance(route.start, route.end) * 0.6));
  return svg`<g class="way ${look}"><path class="shaft" stroke-width=${font * 0.15} d=${shaft} /><path class="head" d=${head} /></g>`;
}

/** The button for one message. @param {Scene} scene @param {Drawn} message @param {RingActs} act */
function messageDot({ app, timeline, messages, geo }, message, act) {
  const { dot, flight, place, held, text } = message;
  const { font } = geo;
  const label = texts.messageLabel(flight, text, message.outlastsCut ? texts.outlastsCut : held ? texts.held(app.mode) : "");
  // The clickable area ends halfway to the next message, and at a node's edge.
  const reach = Math.min(
    font * 1.1,
    ...messages.filter((other) => other !== message).map((other) => distance(other.dot, dot) / 2),
    ...[...geo.spots.values()].map((spot) => Math.max(gapTo({ ...dot, width: 0, height: 0 }, spot), 0)),
  );
  return svg`
    <g class="flight ${flight.kind} ${stateOf(message)} ${app.selected === place ? "picked" : ""}" role="button" tabindex=${isPlaying(app) ? -1 : 0} aria-label=${label}
      @click=${() => act.message(place)}>
      <title>${label}</title>
      <circle class="touch" cx=${dot.x} cy=${dot.y} r=${reach} />
      <circle class="dot ${colourOf(timeline, carriedValue(message))}" cx=${dot.x} cy=${dot.y} r=${font * 0.38} />
    </g>`;
}

/** A click on a label acts on its first message. Keyboards and screen readers use the dots. @param {Scene} scene @param {Scene["labels"][number]} label @param {RingActs} act */
function messageLabel({ app, timeline }, label, act) {
  const { messages } = label;
  const picked = messages.find(({ place }) => place === app.selected);
  const look = stateOf({ late: messages.some(({ late }) => late), held: messages.every(({ held }) => held) });
  return svg`<g class="message-label ${messages[0].flight.kind} ${look} ${picked === undefined ? "" : "picked"}" aria-hidden="true"
    @pointerdown=${(/** @type {Event} */ event) => event.stopPropagation()} @click=${() => act.message((picked ?? messages[0]).place)}>${drawLabel(timeline, label)}</g>`;
}

/** @param {Scene} scene @param {RingActs} act */
function collapsedCount({ timeline, count, expanded }, act) {
  if (count === null) return nothing;
  return svg`<g class="collapsed" role="button" tabindex="0" data-delayed=${count.delayed} aria-expanded=${expanded} aria-label="${count.label.rows[0].text}. ${texts.collapsedHow}" @click=${act.expand}>
    ${drawLabel(timeline, count)} <title>${texts.collapsedHow}</title>
  </g>`;
}

/** @param {Loss} loss @param {number} size */
function cross({ x, y, age }, size) {
  return svg`<path class="cross" opacity=${1 - age ** 2} stroke-width=${size * 0.4} d="M${x - size} ${y - size}l${2 * size} ${2 * size}M${x + size} ${y - size}l${-2 * size} ${2 * size}" />`;
}
