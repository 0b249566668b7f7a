// Lays out one frame of the ring: selects what is shown, and gives each label a free place.
// Labels are placed in order of importance, so a crowded ring drops the least important ones.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {InstanceView, State} from "../log/types.d.ts" */
/** @import {EvidenceItem, Majority} from "./evidence.js" */
/** @import {Box, Circle, Geometry, Point, Route} from "./geometry.js" */
/** @import {Label, Placed} from "./labels.js" */
/** @import {Clock, Message} from "./messages.js" */

import { diskCondition } from "../log/disk_conditions.js";
import { isAsking, sceneOf } from "../state/learn.js";
import { isPlaying } from "../state/playback.js";
import { instanceOf } from "../log/reducer.js";
import { stateAt } from "../log/timeline.js";
import { valueText } from "../log/values.js";
import { attentionOf } from "./attention.js";
import { badgesOf, placeProgress } from "./badges.js";
import { placeClients } from "./clients.js";
import { evidenceOf } from "./evidence.js";
import { shownInstance } from "./shown_instance.js";
import { along, centreOf, gapTo, route, towards } from "./geometry.js";
import { measured, messageRows } from "./labels.js";
import { countOf, lossesOf, messagesOf, newestHeld } from "./messages.js";
import { nodesOf } from "./nodes.js";
import { restMs } from "./pace.js";
import { proposersOf } from "./proposers.js";
import { withRecovered } from "./recovered.js";
import { ring as texts } from "./ring_words.js";
import { Space, crossings } from "./space.js";
import { partitionsOf } from "./partitions.js";

/** @typedef {Message & {route: Route}} Routed */
/** @typedef {Routed & {dot: Point, text: string}} Drawn a message with the position of its dot and the text of its label */
/** @typedef {ReturnType<typeof sceneFor>} Scene */
/**
 * @typedef {object} Tally the messages of the instance shown, drawn or collapsed into the count in the corner
 * @property {number} heldCount all held messages, including the copies that share an arrow
 * @property {number} heldDrawnCount
 * @property {number} heldCollapsedCount
 * @property {number} flyingDrawnCount
 * @property {number} flyingCollapsedCount
 * @property {"instance" | "slot" | null} scope set if other messages may be held too
 */

/** Positions along a route, best first. */
const LABEL_FRACTIONS = [0.5, 0.42, 0.58, 0.34, 0.66, 0.26, 0.74, 0.18, 0.82];
const DOT_SHIFTS = Array.from({ length: 41 }, (_, index) => Math.ceil(index / 2) * (index % 2 === 0 ? -0.04 : 0.04));

/**
 * @param {App} app @param {Geometry} layout @param {Clock} clock
 * @param {{isManual: (place: number) => boolean, expanded: boolean}} options `expanded`: also show the messages that the caption does not mention
 */
export function sceneFor(app, layout, clock, { isManual, expanded }) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const instance = shownInstance(app);
  const state = stateAt(timeline, app.cursor, instance);
  const view = instanceOf(state, instance);
  const geo = { ...layout, rivals: valuesOf(view) };
  const moving = isPlaying(app) || Math.abs(clock.now - restMs(clock.ms, app.cursor)) > 60;

  const { majorities, evidence } = evidenceOf(app, geo);
  const proving = evidence.length > 0 || majorities.some(({ value }) => value !== null);
  const attention = attentionOf(app, view, moving);
  const inProof = evidence.flatMap(({ flights }) => flights);
  const beat = sceneOf(app)?.scene;
  // A beat that lists its messages may ask about one that was sent before its receiver crashed.
  const all = messagesOf(timeline, app.cursor, state, instance, clock, isManual, (beat?.messages?.length ?? 0) > 0);
  // A beat chooses its messages itself.
  const newest = newestHeld(beat === undefined ? all : []);
  const isOlderCopy = (/** @type {Message} */ { place }) => place !== app.selected && newest.get(place) === 0;
  const isMentioned = (/** @type {Message} */ message) =>
    message.manual || message.place === app.selected || (proving ? inProof.includes(message.place) : attention.mentions(message) && !isOlderCopy(message));
  const [mentioned, others] = [all.filter(isMentioned), all.filter((message) => !isMentioned(message))];
  const drawn = expanded ? all : mentioned;
  const routed = withRoutes(isAsking(app) ? drawn.map((one) => ({ ...one, late: false })) : drawn, geo);
  const bright = proving || expanded ? null : attention.nodes(mentioned);

  const hidesTimeouts = beat?.timeouts === false;
  const badges = badgesOf(timeline, app.cursor, state, instance, geo).map((badge) => ({
    ...badge,
    timer: hidesTimeouts && badge.timer?.timer === "patience" ? null : badge.timer,
    // The run behind a scene with a single decider uses majorities, so its count of replies does not apply.
    replies: beat?.decider === undefined ? badge.replies : null,
  }));
  const shared = majorities.length === 2 ? majorities[0].nodes.filter((node) => majorities[1].nodes.includes(node)) : [];
  const nodes = nodesOf(withRecovered(app, state, instance), instance, geo, badges, shared, (node) => timeline.multi?.roleOf(node, app.cursor), (node) => diskCondition(timeline, node, app.cursor), beat?.lists);
  const cuts = partitionsOf(state, geo);
  const space = new Space(geo, [...geo.corners, ...nodes.flatMap(({ tags }) => tags.map(({ box }) => box))]);
  space.circles.push(...cuts.flatMap(({ ends }) => ends).map((end) => ({ ...end, r: geo.r * 0.1 })));
  space.circles.push(...badges.filter(({ timer }) => timer !== null).map(({ spot }) => ({ ...spot, r: spot.r * 1.08 })));
  const lines = [...routed.map((one) => one.route.points), ...evidence.flatMap(({ routes }) => routes.map(({ points }) => points)), ...cuts.map(({ points }) => points)];

  const count = others.length === 0 ? null : placeCount(tallyOf(timeline, state, mentioned, others), expanded, space, texts.held(app.mode));
  const partitions = cuts.map((partition) => ({ ...partition, placed: placePartitionLabel(partition, space, lines) }));
  const placedEvidence = evidence.map((item) => ({ ...item, ...placeEvidence(item, space, lines) }));
  const outlined = majorities.map((majority) => ({ ...majority, placed: placeMajority(majority, shared, space, lines) }));
  const clients = placeClients(app, state, instance, space);
  const active = proving ? [] : badges.filter(({ node }) => bright?.includes(node) ?? true);
  const outside = active.map((badge) => placeProgress(badge, space, true));
  // Messages that wait for a click need their dots more than their labels.
  const early = new Map(routed.filter(({ manual }) => manual).map((message) => [message, placeDot(message, space)]));
  const labels = grouped(routed.filter((message) => !inProof.includes(message.place) && !isOlderCopy(message))).flatMap((group) => {
    const heldText = texts.held(beat?.saysHeld ? "sandbox" : app.mode);
    const heldCount = group.reduce((sum, { place }) => sum + (newest.get(place) ?? 1), 0);
    const placed = placeGroup(group, space, lines, heldCount > group.length ? texts.newestOf(heldCount, heldText) : heldText);
    return placed === null ? [] : [{ ...placed, messages: group }];
  });
  const progress = active.flatMap((badge, index) => outside[index] ?? placeProgress(badge, space, false) ?? []);
  /** @type {Drawn[]} */
  const messages = routed.map((message) => ({
    ...message,
    text: textOf(message, geo),
    // A moving dot passes under the labels instead of jumping over them.
    dot: early.get(message) ?? (isPlaying(app) && !message.held ? along(message.route, message.progress) : placeDot(message, space)),
  }));
  const losses = lossesOf(timeline, app.cursor, instance, geo, clock);
  return { app, timeline, geo, instance, state, view, nodes, bright, partitions, majorities: outlined, evidence: placedEvidence, clients, progress, messages, labels, count, expanded, losses };
}

/** Return the texts of the values that are proposed, accepted or learned in an instance. @param {InstanceView} view */
function valuesOf(view) {
  const values = [
    ...Object.values(proposersOf(view)).map(({ wanted }) => wanted),
    ...Object.values(view.acceptors).flatMap(({ memory, disk }) => [memory?.accepted?.value, disk.accepted?.value]),
    ...[...Object.values(view.learned), ...view.chosen].map(({ value }) => value),
  ];
  return [...new Set(values.flatMap((value) => (value == null ? [] : valueText(value))))];
}

/** @param {Message[]} messages @param {Geometry} geo @returns {Routed[]} */
function withRoutes(messages, geo) {
  /** @type {Map<string, number>} */
  const lanes = new Map();
  return messages.map((message) => {
    const { source, to } = message.flight;
    const lane = lanes.get(`${source}>${to}`) ?? 0;
    lanes.set(`${source}>${to}`, lane + 1);
    return { ...message, route: route(geo, spotOf(geo, source), spotOf(geo, to), lane) };
  });
}

/** @param {Geometry} geo @param {string} node */
const spotOf = ({ spots }, node) => /** @type {Circle} */ (spots.get(node));

/** @param {Message} message @param {Geometry} geo */
const textOf = ({ flight }, geo) => messageRows(flight, geo).map(({ text }) => text).join(", ");

/** The node that the messages of a group have in common: the sender of a request, or the receiver of a reply. @param {Message} message */
const hubOf = ({ flight }) => (["prepare", "accept", "learn", "status"].includes(flight.kind) ? flight.source : flight.to);

/** Group the messages that share a label: a broadcast, or equal replies to one node. The most important group comes first. @param {Routed[]} messages */
function grouped(messages) {
  /** @type {Map<string, Routed[]>} */
  const groups = new Map();
  for (const message of messages.toSorted((one, other) => Number(one.obsolete) - Number(other.obsolete) || one.flight.sent - other.flight.sent)) {
    const { kind, ballot, value, accepted, promised } = message.flight;
    const key = JSON.stringify([hubOf(message), kind, ballot, value, accepted, promised, message.outlastsCut]);
    groups.set(key, [...(groups.get(key) ?? []), message]);
  }
  return [...groups.values()];
}

/** @param {Routed[]} group @param {Space} space @param {Point[][]} lines @param {string} heldText @returns {Placed | null} */
function placeGroup(group, space, lines, heldText) {
  const { geo } = space;
  const [late, held] = [group.some((one) => one.late), group.every((one) => one.held && !one.manual)];
  const note = group[0].outlastsCut ? (held ? texts.waitsForLink : texts.outlastsCut) : late && held ? texts.staleAnd(heldText) : late ? texts.stale : held ? heldText : "";
  const shapes = [false, true].map((narrow) => measured([...messageRows(group[0].flight, geo, narrow), ...(note === "" ? [] : [{ text: note, minor: true }])], geo.font));
  return placeOnRoutes(shapes, group.map((one) => one.route), spotOf(geo, hubOf(group[0])), space, lines);
}

/**
 * Place a label on as many of its own routes and as few other lines as possible. If there is no room
 * on them, place it nearby with a leader line.
 * @param {Label[]} shapes the same label, widest first @param {Route[]} routes @param {Circle} hub @param {Space} space @param {Point[][]} lines
 * @returns {Placed | null}
 */
function placeOnRoutes(shapes, routes, hub, space, lines) {
  const { font, cx, cy } = space.geo;
  const own = routes.map(({ points }) => points);
  const foreign = lines.filter((points) => !own.includes(points));
  const fan = routes.length < 2 ? [] : [3, 4, 5, 6, 7, 8].map((ems) => towards(hub, { x: cx, y: cy }, hub.r + ems * font));
  const stops = LABEL_FRACTIONS.flatMap((fraction) => routes.map((one) => along(one, fraction)));
  const candidates = [...fan, ...stops].map((point, index, { length }) => ({ ...point, cost: index / length }));
  for (const label of shapes) {
    const box = space.take(label, candidates, (place) => {
      const touched = crossings(place, own);
      // A label that hides a whole arrow also hides its direction.
      const hidden = own.filter((points) => gapTo(place, points[points.length - 1]) < font * 0.7).length;
      return touched === 0 || hidden > 0 ? Infinity : (own.length - touched) * 0.4 + crossings(place, foreign) * 0.6;
    });
    if (box !== null) return { label, box, leader: null };
  }
  const middle = routes.length === 0 ? hub : along(routes[0], 0.5);
  for (const label of shapes) {
    const box = space.takeNear(label, middle, { penalty: (place) => crossings(place, lines) * font });
    if (box !== null) return { label, box, leader: routes.length === 0 ? towards(hub, box, hub.r) : nearest(own.flatMap((points) => (points.length > 8 ? points.slice(8, -8) : points)), box) };
  }
  return null;
}

/** @param {Point[]} points @param {Box} box */
const nearest = (points, box) => points.reduce((best, point) => (gapTo(box, point) < gapTo(box, best) ? point : best));

/** A place for a message's dot where it can be clicked: on its route if possible. @param {Routed} message @param {Space} space @returns {Point} */
function placeDot({ route: path, progress }, space) {
  const size = { width: space.geo.font * 0.7, height: space.geo.font * 0.7 };
  const stops = DOT_SHIFTS.filter((shift) => shift === 0 || Math.abs(progress + shift - 0.48) < 0.42).map((shift) => ({ ...along(path, progress + shift), cost: Math.abs(shift) }));
  return space.take(size, stops) ?? space.takeNear(size, stops[0]) ?? stops[0];
}

/** @param {EvidenceItem} item @param {Space} space @param {Point[][]} lines @returns {{placed: Placed | null, point: Point}} `point`: where the number goes if there is no label */
function placeEvidence({ rows, pin, routes, spot }, space, lines) {
  const { font } = space.geo;
  const placed = rows.length === 0 ? null : placeOnRoutes([measured(rows, font, pin)], routes, spot, space, lines);
  return { placed, point: placed?.box ?? space.takeNear({ width: font * 1.5, height: font * 1.5 }, spot) ?? spot };
}

/** @param {Majority} majority @param {string[]} shared @param {Space} space @param {Point[][]} lines @returns {Placed | null} */
function placeMajority({ nodes, rows, pin }, shared, space, lines) {
  const { geo } = space;
  const label = measured(rows, geo.font, pin);
  const own = nodes.filter((node) => !shared.includes(node));
  const origin = centreOf((own.length === 0 ? nodes : own).map((node) => spotOf(geo, node)));
  const box = space.takeNear(label, origin, { penalty: (place) => crossings(place, lines) * geo.font });
  return box === null ? null : { label, box, leader: null };
}

/** @param {import("./partitions.js").Partition} partition @param {Space} space @param {Point[][]} lines @returns {Placed | null} */
function placePartitionLabel({ rows, anchor, points }, space, lines) {
  const { font } = space.geo;
  const arrows = lines.filter((line) => line !== points);
  for (const shown of [rows, rows.slice(0, 1)]) {
    const label = measured(shown, font * 0.92);
    const box = space.takeNear(label, anchor, { penalty: (place) => (points.length === 0 ? crossings(place, arrows) * font * 6 : 3 * gapTo(place, nearest(points, place))) });
    if (box !== null) return { label, box, leader: null };
  }
  return null;
}

/**
 * Count the messages for the corner of the ring.
 * @param {Timeline} timeline @param {State} state @param {Message[]} drawn @param {Message[]} collapsed @returns {Tally}
 */
function tallyOf(timeline, state, drawn, collapsed) {
  const [heldDrawn, heldCollapsed] = [drawn, collapsed].map((messages) => messages.filter(({ held }) => held));
  const heldCount = countOf([...heldDrawn, ...heldCollapsed]);
  const isHeldElsewhere = state.messages.filter(({ held_at }) => held_at !== null).length > heldCount;
  return {
    heldCount,
    heldDrawnCount: heldDrawn.length,
    heldCollapsedCount: heldCollapsed.length,
    flyingDrawnCount: drawn.length - heldDrawn.length,
    flyingCollapsedCount: collapsed.length - heldCollapsed.length,
    // A slot's state has only its own messages, so it cannot tell whether others are held.
    scope: timeline.multi ? "slot" : isHeldElsewhere ? "instance" : null,
  };
}

/** The count of collapsed messages, in the bottom left corner. @param {Tally} tally @param {boolean} expanded @param {Space} space @param {string} heldText @returns {(Placed & {delayed: number}) | null} */
function placeCount(tally, expanded, space, heldText) {
  const { font, height } = space.geo;
  const delayed = tally.heldCollapsedCount;
  const text = expanded ? texts.collapse(delayed + tally.flyingCollapsedCount) : texts.collapsed(tally, heldText);
  const label = measured([{ text }], font * 0.92);
  const box = space.takeNear(label, { x: label.width / 2 + 4, y: height - label.height / 2 - 2 });
  return box === null ? null : { label, box, leader: null, delayed };
}
