// What is in the air at one moment of stage time, and where: each message's
// place on its way, what it says, and whether it still matters.

/** @import {App} from "../state.js" */
/** @import {InstanceView, State, Value} from "../log/types.d.ts" */
/** @import {Flight, Timeline} from "../log/timeline.js" */
/** @import {Geometry, Way} from "./geometry.js" */

import { compareBallots } from "../log/lines.js";
import { ANSWERED_BY } from "../log/messages.js";
import { instanceOf } from "../log/reducer.js";
import { shortText } from "../log/values.js";
import { flightsNow, lostAt } from "../view/fates.js";
import { words as said } from "../words.js";
import { way } from "./geometry.js";
import { FLIGHT_MS } from "./pace.js";
import { breachAt } from "./proofs.js";
import { proposersOf } from "./proposers.js";
import { widthOf } from "./text.js";

/**
 * @typedef {object} Note a message as it is drawn
 * @property {number} place of its flight
 * @property {Flight} flight
 * @property {string} words what it says
 * @property {Value | null} value whose colour it wears
 * @property {Value | null} report what a promise tells besides
 * @property {boolean} answer
 * @property {string | null} held the node whose gate holds it
 * @property {boolean} late it will be refused: who gets it has promised a higher number
 * @property {boolean} dot there is no room for its words, or no use in them
 * @property {number} part of its way
 * @property {Way} way
 * @property {number} width
 * @property {number} height
 */
/** @typedef {{x: number, y: number, age: number}} Loss where a message was lost, and how long ago, from 0 to 1 */

/** Kinds that a newcomer need not know: what a learner confirms, and what one asks who was away. */
const SMALL_TALK = new Set(["learned", "status"]);
const ANSWERS = new Set([...ANSWERED_BY.prepare, ...ANSWERED_BY.accept]);
/** A wall stands in the middle of the way; a node that is down at its end. */
const LOST_PARTS = { walled: 0.5, others: 0.86 };
/** So long a loss is seen. */
const LOSS_MS = 1100;
/** So many lines back one looks for losses. */
const LOSS_LINES = 120;
/** A gate at the sender lets nothing out; one at the receiver lets nothing in. */
const HELD_PARTS = { out: 0.3, in: 0.72 };
const VALUE_LETTERS = 10;

/**
 * @param {App} app @param {State} state @param {number} instance @param {Geometry} geo
 * @param {Float64Array} ms when each line happens @param {number} now @param {import("./wishes.js").Wish[]} wishes
 * @param {(place: number) => boolean} waits whether a message waits for a hand
 * @returns {{notes: Note[], losses: Loss[]}}
 */
export function inTheAir(app, state, instance, geo, ms, now, wishes, waits) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const view = instanceOf(state, instance);
  const known = { ...view, proposers: proposersOf(view) };
  // Beside what proves a breach all else is by the way.
  const proving = breachAt(app) !== null;
  const notes = flightsNow(timeline, state, app.cursor).flying.flatMap(({ place, flight, held }) => {
    const [from, to] = [geo.spots.get(flight.source), geo.spots.get(flight.to)];
    if (from === undefined || to === undefined || ((from === to || SMALL_TALK.has(flight.kind)) && held === null && !waits(place))) return [];
    if (flight.instance !== null && flight.instance !== 0 && flight.instance !== instance) return [];
    const part = partOf(flight, held, ms, now);
    // What changes nothing any more is shown to whoever can let it go.
    // What a stranger still waits for, nobody knows.
    const stale = !timeline.witnessed && isStale(flight, known);
    if (stale && !waits(place)) return [];
    const dot = stale || proving;
    const note = { place, flight, held, part, ...saying(flight), answer: ANSWERS.has(flight.kind), late: isLate(flight, view), dot };
    return [{ ...note, way: way(geo, from, to, part), ...(dot ? dotOf(geo) : sizeOf(note, geo)) }];
  });
  return { notes: apart(notes, geo, wishes.map(({ x, y, width, height }) => ({ x: x + width / 2, y, width, height }))), losses: lossesOf(timeline, app.cursor, geo, ms, now) };
}

/** How much of its way is behind a message. @param {Flight} flight @param {string | null} held @param {Float64Array} ms @param {number} now */
function partOf(flight, held, ms, now) {
  if (held !== null) return held === flight.source ? HELD_PARTS.out : HELD_PARTS.in;
  const let_go = flight.holds.filter((hold) => hold.to < ms.length && ms[hold.to] <= now);
  const begun = let_go.length === 0 ? flight.sent : let_go[let_go.length - 1].to;
  const ends = flight.ended < ms.length ? ms[flight.ended] : Infinity;
  const reach = flight.fate === "received" || flight.fate === "open" ? 1 : lostPart(flight);
  // Of what has not arrived yet nobody knows when it will.
  const part = ends === Infinity ? Math.min((now - ms[begun]) / FLIGHT_MS, 0.5) : (now - ms[begun]) / Math.max(ends - ms[begun], 1);
  return eased(Math.min(Math.max(part, 0), 1)) * reach;
}

/** It leaves quickly, can be read in mid-air, and arrives quickly. @param {number} part */
function eased(part) {
  const off = 2 * part - 1;
  return 0.5 + 0.5 * Math.sign(off) * Math.abs(off) ** 2.4;
}

/** @param {Flight} flight */
const lostPart = ({ fate }) => (fate === "walled" ? LOST_PARTS.walled : LOST_PARTS.others);

const MARKS = { learned: " ✓", status: " ?", prepare: " ?", promise: " ✓", accept: " ?", accepted: " ✓", learn: " !" };

/** @param {Flight} flight @returns {Pick<Note, "words" | "value" | "report">} */
function saying({ kind, ballot, value, accepted, promised }) {
  const mark = MARKS[/** @type {keyof typeof MARKS} */ (kind)];
  if (kind === "nack") return { words: said.refusedFor(promised ?? ballot ?? ""), value: null, report: null };
  if (value !== null && kind !== "prepare" && kind !== "promise") return { words: shortText(value, VALUE_LETTERS) + mark, value, report: null };
  return { words: (ballot ?? "") + mark, value: null, report: accepted?.value ?? null };
}

/** @param {Flight} flight @param {InstanceView} view */
function isLate({ kind, to, ballot }, { acceptors }) {
  const promised = acceptors[to]?.memory?.promised;
  return (kind === "prepare" || kind === "accept") && ballot !== null && promised !== undefined && compareBallots(promised, ballot) > 0;
}

/** Whether it changes nothing any more, whenever it arrives. @param {Flight} flight @param {InstanceView} view */
function isStale({ kind, source, to, ballot }, view) {
  const proposer = view.proposers[to];
  const other = ballot !== null && proposer?.ballot !== ballot;
  switch (kind) {
    case "promise":
      return other || proposer?.phase !== "preparing";
    case "accepted":
      return other || view.learned[to] !== undefined;
    case "nack":
      return other;
    case "learn":
      return view.learned[to] !== undefined;
    default: {
      // Its own proposer has gone on to a higher number.
      const latest = view.proposers[source]?.ballot ?? ballot;
      return ballot !== null && latest !== null && compareBallots(latest, ballot) > 0;
    }
  }
}

/** @param {Geometry} geo */
const dotOf = ({ font }) => ({ width: font * 0.7, height: font * 0.7 });

/** @param {Pick<Note, "words" | "report">} note @param {Geometry} geo */
function sizeOf({ words, report }, { font }) {
  const wide = Math.max(widthOf(words, font), report === null ? 0 : widthOf(shortText(report, VALUE_LETTERS), font));
  return { width: wide + font * 1.15, height: font * (report === null ? 1.75 : 3) };
}

/** Who touches another by so much covers none of its words. */
const TOUCH_PX = 5;
/** How far a message may give way to another, as parts of its way. */
const SHIFTS = [0, 0.07, -0.07, 0.14, -0.14, 0.21, -0.21, 0.28, -0.28, 0.35, -0.35, 0.42, -0.42, 0.5, -0.5];

/**
 * Move messages along their ways until none covers another, a node or the
 * middle. What was sent last comes first; of what is left without room a dot
 * stands there.
 * @param {Note[]} notes @param {Geometry} geo @param {Box[]} boxes of what else stands there @returns {Note[]}
 */
function apart(notes, geo, boxes) {
  const taken = [...boxes];
  const placed = notes.toSorted((one, other) => other.flight.sent - one.flight.sent).map((note) => {
    const small = { ...note, dot: true, ...dotOf(geo) };
    const here = (note.dot ? null : freest(note, geo, taken)) ?? freest(small, geo, taken) ?? beside(small, geo, taken);
    taken.push(boxOf(here, geo));
    return here;
  });
  return placed.reverse();
}

/** The message at a place near its own where it covers nothing; null where there is none. @param {Note} note @param {Geometry} geo @param {Box[]} taken @returns {Note | null} */
function freest(note, geo, taken) {
  const [from, to] = [geo.spots.get(note.flight.source), geo.spots.get(note.flight.to)];
  if (from === undefined || to === undefined) return null;
  for (const shift of from === to ? [0] : SHIFTS) {
    const part = note.part + shift;
    if (shift !== 0 && (part < 0.06 || part > 0.94)) continue;
    const moved = shift === 0 ? note : { ...note, part, way: way(geo, from, to, part) };
    if (coveredBy(moved, taken, geo) < TOUCH_PX) return moved;
  }
  return null;
}

/** A dot without room on its way stands next to it, where it covers least. @param {Note} note @param {Geometry} geo @param {Box[]} taken @returns {Note} */
function beside(note, geo, taken) {
  const steps = [0, 1, -1, 2, -2].map((step) => step * geo.font);
  const places = steps.flatMap((dx) => steps.map((dy) => ({ ...note, way: { ...note.way, x: note.way.x + dx, y: note.way.y + dy } })));
  const covered = places.map((place) => coveredBy(place, taken, geo));
  return places[covered.indexOf(Math.min(...covered))];
}

/** @typedef {{x: number, y: number, width: number, height: number}} Box around its middle */

/** What a message covers; one that is held says so above. @param {Note} note @param {Geometry} geo @returns {Box} */
function boxOf({ way: { x, y }, width, height, held, dot }, { font, small }) {
  const above = held === null || dot || small ? 0 : font * 1.1;
  return { x, y: y - above / 2, width, height: height + above };
}

/** How much of it lies on something else, in pixels. @param {Note} note @param {Box[]} taken @param {Geometry} geo */
function coveredBy(note, taken, geo) {
  const { x, y, width, height } = boxOf(note, geo);
  let covered = 0;
  for (const other of taken) {
    const across = (width + other.width) / 2 + 3 - Math.abs(x - other.x);
    const down = (height + other.height) / 2 + 3 - Math.abs(y - other.y);
    if (across > 0 && down > 0) covered += Math.min(across, down);
  }
  for (const round of [...geo.spots.values(), { x: geo.cx, y: geo.cy, r: geo.middle }]) {
    const [dx, dy] = [Math.max(Math.abs(x - round.x) - width / 2, 0), Math.max(Math.abs(y - round.y) - height / 2, 0)];
    covered += Math.max(round.r - Math.hypot(dx, dy), 0);
  }
  return covered;
}

/** What was lost a moment ago. @param {Timeline} timeline @param {number} cursor @param {Geometry} geo @param {Float64Array} ms @param {number} now @returns {Loss[]} */
function lossesOf(timeline, cursor, geo, ms, now) {
  /** @type {Map<number, Loss>} */
  const found = new Map();
  for (let at = cursor; at > Math.max(cursor - LOSS_LINES, -1) && now - ms[at] < LOSS_MS; at -= 1) {
    const place = timeline.flightAt[at];
    if (place < 0 || found.has(place)) continue;
    const flight = timeline.flight(place);
    // The lab's own guests hear every reply, though no line says so.
    if (timeline.witnessed && flight.to.startsWith("g")) continue;
    if (flight.fate === "received" || SMALL_TALK.has(flight.kind) || lostAt(timeline, flight) !== at) continue;
    const [from, to] = [geo.spots.get(flight.source), geo.spots.get(flight.to)];
    if (from === undefined || to === undefined || from === to) continue;
    const { x, y } = way(geo, from, to, lostPart(flight));
    found.set(place, { x, y, age: (now - ms[at]) / LOSS_MS });
  }
  return [...found.values()];
}
