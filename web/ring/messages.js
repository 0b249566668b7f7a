// The messages that are in flight at one moment of stage time, and how far each has travelled.

/** @import {InstanceView, State} from "../log/types.d.ts" */
/** @import {Flight, Timeline} from "../log/timeline.js" */
/** @import {Geometry} from "./geometry.js" */

import { compareBallots } from "../log/lines.js";
import { instanceOf } from "../log/reducer.js";
import { arrivingLate, flightsNow, lostAt } from "../spacetime/message_status.js";
import { along, route } from "./geometry.js";
import { FLIGHT_MS } from "./pace.js";
import { proposersOf } from "./proposers.js";

/**
 * @typedef {object} Message
 * @property {number} place the index of its flight
 * @property {Flight} flight
 * @property {boolean} held a gate or a cut link is delaying it
 * @property {number} copyCount how many messages it stands for: more than one for a held Learn that was repeated
 * @property {boolean} outlastsCut it was sent during a partition, and arrives after its link has returned
 * @property {boolean} manual the user can deliver it with a click
 * @property {boolean} late its receiver has already promised a higher ballot
 * @property {boolean} obsolete the proposer or learner that it serves no longer needs it
 * @property {number} progress along its route, from 0 to 1
 */
/** @typedef {{x: number, y: number, age: number}} Loss where a message was lost; `age` goes from 0 to 1 */
/** @typedef {{ms: Float64Array, now: number}} Clock the stage time of each event, and the current stage time */

/** Message kinds that are not in the paper. They are drawn only while they are delayed. */
const HOUSEKEEPING = new Set(["learned", "status"]);
/** A partition stops a message halfway; any other loss happens near the receiver. */
const LOST_AT = { walled: 0.5, others: 0.86 };
/** How long a loss stays visible. */
const LOSS_MS = 1100;
/** How many events before the cursor are searched for losses. */
const LOSS_LOOK_BACK = 120;
/** How many released messages of one kind and value are drawn on one link. */
const MAX_RELEASED_COPIES = 2;
/** Where a message waits, by whether the sender's or the receiver's gate holds it, or a cut link. */
const HELD_AT = { out: 0.3, in: 0.72, cut: 0.08 };

/**
 * @param {Timeline} timeline @param {number} cursor @param {State} state @param {number} instance @param {Clock} clock
 * @param {(place: number) => boolean} isManual
 * @param {boolean} [withLate] include the messages that outlast a crash of their receiver
 * @returns {Message[]}
 */
export function messagesOf(timeline, cursor, state, instance, { ms, now }, isManual, withLate = false) {
  const view = instanceOf(state, instance);
  const known = { ...view, proposers: proposersOf(view) };
  const flying = [...flightsNow(timeline, state, cursor).flying, ...(withLate ? arrivingLate(timeline, cursor) : [])];
  // A node repeats its Learn until it gets a reply. One arrow represents all the held copies.
  const copies = Map.groupBy(flying, ({ place, flight, held }) =>
    held !== null && !isManual(place) && flight.kind === "learn"
      ? `${flight.source}>${flight.to} ${flight.instance} ${flight.ballot}`
      : place,
  );
  return [...copies.values()].flatMap(([{ place, flight, held }, ...repeats]) => {
    if (!timeline.lanes.includes(flight.source) || !timeline.lanes.includes(flight.to)) return [];
    if (flight.instance !== null && flight.instance !== 0 && flight.instance !== instance) return [];
    const manual = isManual(place);
    // A log recorded from the wire does not show what a proposer is still waiting for.
    const obsolete = !timeline.witnessed && (timeline.multi ? isObsoleteInSlot : isObsolete)(flight, known);
    const isRequest = flight.kind === "prepare" || flight.kind === "accept";
    if (
      held === null &&
      !manual &&
      (flight.source === flight.to || HOUSEKEEPING.has(flight.kind) || (obsolete && !isRequest))
    )
      return [];
    const promised = view.acceptors[flight.to]?.memory?.promised;
    const late =
      isRequest && flight.ballot !== null && promised !== undefined && compareBallots(promised, flight.ballot) > 0;
    const outlastsCut = timeline.faults?.outlastsCut(flight) ?? false;
    const sent = timeline.faults?.departure(flight) ?? flight.sent;
    const waits = cursor < sent;
    const progress = waits ? HELD_AT.cut : progressOf({ ...flight, sent }, held, ms, now);
    const copyCount = 1 + repeats.length;
    return [{ place, flight, held: held !== null || waits, copyCount, outlastsCut, manual, late, obsolete, progress }];
  });
}

/** Count messages, including the copies that they stand for. @param {Message[]} messages */
export const countOf = (messages) => messages.reduce((sum, { copyCount }) => sum + copyCount, 0);

/**
 * Of the held messages of one kind and value on one link, let the newest stand for all. Each retry adds one.
 * It goes on standing for them after their release, while there are too many to draw.
 * @param {Message[]} messages
 * @returns {Map<number, number>} by place, how many messages it stands for: 0 for an older one
 */
export function newestHeld(messages) {
  const piled = messages.filter(({ held, flight, manual }) => (held || flight.holds.length > 0) && !manual);
  const links = Map.groupBy(
    piled.toSorted((one, other) => other.flight.sent - one.flight.sent),
    ({ flight, held }) =>
      JSON.stringify([held, flight.source, flight.to, flight.kind, flight.value, flight.accepted?.value]),
  );
  return new Map(
    [...links.values()]
      .filter((copies) => copies[0].held || copies.length > MAX_RELEASED_COPIES)
      .flatMap((copies) => copies.map(({ place }, age) => [place, age === 0 ? countOf(copies) : 0])),
  );
}

/**
 * @param {Flight} flight
 * @param {string | null} held the node whose gate holds it
 * @param {Float64Array} ms
 * @param {number} now
 */
function progressOf(flight, held, ms, now) {
  if (held !== null) return held === flight.source ? HELD_AT.out : HELD_AT.in;
  const released = flight.holds.filter((hold) => hold.to < ms.length && ms[hold.to] <= now);
  const begun = released.length === 0 ? flight.sent : released[released.length - 1].to;
  const ends = flight.ended < ms.length ? ms[flight.ended] : Infinity;
  const reach = flight.fate === "received" || flight.fate === "open" ? 1 : lostAtFraction(flight);
  // The arrival time of a message that is still in flight is unknown.
  const part =
    ends === Infinity
      ? Math.min((now - ms[begun]) / FLIGHT_MS, 0.5)
      : (now - ms[begun]) / Math.max(ends - ms[begun], 1);
  return eased(Math.min(Math.max(part, 0), 1)) * reach;
}

/** Fast at both ends and slow in the middle. @param {number} fraction */
function eased(fraction) {
  const off = 2 * fraction - 1;
  return 0.5 + 0.5 * Math.sign(off) * Math.abs(off) ** 1.6;
}

/** @param {Flight} flight */
const lostAtFraction = ({ fate }) => (fate === "walled" ? LOST_AT.walled : LOST_AT.others);

/**
 * A Multi-Paxos log has no proposer state, so judge a reply by what its receiver has accepted and learned.
 * @param {Flight} flight @param {InstanceView} view
 */
function isObsoleteInSlot({ kind, to, ballot }, view) {
  if (kind === "promise" && view.acceptors[to]?.memory?.accepted?.ballot === ballot) return true;
  return ["promise", "accepted", "learn"].includes(kind) && view.learned[to] !== undefined;
}

/** @param {Flight} flight @param {InstanceView} view */
function isObsolete({ kind, source, to, ballot }, view) {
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
      // Its own proposer has moved on to a higher ballot.
      const latest = view.proposers[source]?.ballot ?? ballot;
      if (ballot !== null && latest !== null && compareBallots(latest, ballot) > 0) return true;
      return kind === "prepare" && view.proposers[source]?.phase === "accepting";
    }
  }
}

/**
 * The messages of an instance that were lost a moment ago.
 * @param {Timeline} timeline @param {number} cursor @param {number} instance @param {Geometry} geo @param {Clock} clock @returns {Loss[]}
 */
export function lossesOf(timeline, cursor, instance, geo, { ms, now }) {
  /** @type {Map<number, Loss>} */
  const found = new Map();
  for (let at = cursor; at > Math.max(cursor - LOSS_LOOK_BACK, -1) && now - ms[at] < LOSS_MS; at -= 1) {
    const place = timeline.flightAt[at];
    if (place < 0 || found.has(place)) continue;
    const flight = timeline.flight(place);
    if (flight.instance !== null && flight.instance !== instance) continue;
    // The lab's own external clients receive every reply, although no event says so.
    if (timeline.witnessed && flight.to.startsWith("g")) continue;
    if (flight.fate === "received" || HOUSEKEEPING.has(flight.kind) || lostAt(timeline, flight) !== at) continue;
    const [from, to] = [geo.spots.get(flight.source), geo.spots.get(flight.to)];
    if (from === undefined || to === undefined || from === to) continue;
    const { x, y } = along(route(geo, from, to), lostAtFraction(flight));
    found.set(place, { x, y, age: (now - ms[at]) / LOSS_MS });
  }
  return [...found.values()];
}
