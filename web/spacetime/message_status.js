// Decides which messages are in flight and which are lost. The log may record a loss late or never,
// because a crashed node logs nothing about messages sent to it.

/** @import {State} from "../log/types.d.ts" */
/** @import {Flight, Timeline} from "../log/timeline.js" */

import { spansOf } from "./seen.js";

/** A message with no logged outcome counts as lost after this many events. */
const PATIENCE_LINES = 40;

/** @typedef {{place: number, flight: Flight, held: string | null}} Flying `held`: the node whose message filter holds it */

/**
 * Return the event at which a message is lost: the one that logs the loss, or its departure if the
 * receiver is down, however long the sender waits.
 * @param {Timeline} timeline @param {Flight} flight
 * @returns {number} Infinity if it arrives or is still in flight
 */
export function lostAt(timeline, flight) {
  if (flight.fate === "received") return Infinity;
  const loggedEnd = flight.fate === "open" ? Infinity : flight.ended;
  // A held message has not left yet.
  const left = flight.holds.reduce((latest, hold) => Math.max(latest, hold.to), flight.sent);
  const down = spansOf(timeline, flight.to, "down").some((span) => span.from <= left && left < span.to);
  return down ? Math.min(left, loggedEnd) : loggedEnd;
}

/**
 * Return the messages in flight at the cursor and the number lost, including losses that are not
 * logged yet.
 * @param {Timeline} timeline @param {State} state @param {number} cursor
 * @returns {{flying: Flying[], lost: number}}
 */
export function flightsNow(timeline, state, cursor) {
  let lost = state.lost_count - givenUp(timeline, cursor);
  const flying = state.messages.flatMap(({ line, held_at }) => {
    const place = timeline.flightAt[timeline.at(line)] ?? -1;
    if (place < 0) return [];
    const flight = timeline.flight(place);
    if (lostAt(timeline, flight) <= cursor) {
      lost += 1;
      return [];
    }
    const silent = flight.fate !== "received" && cursor - flight.sent > PATIENCE_LINES;
    return silent && held_at === null ? [] : [{ place, flight, held: held_at }];
  });
  const { faults } = timeline;
  if (faults === null) return { flying, lost };
  // The reducer counts a message as lost until the repair of its link is verified.
  const passing = arrivingLate(timeline, cursor).filter(({ place, flight }) => {
    const isDuplicate = timeline.eventOf(timeline.core.late.get(place) ?? 0).endsWith("_received");
    return !isDuplicate && (faults.outlastsCut(flight) || !state.cuts.includes(`${flight.source}>${flight.to}`));
  });
  return { flying: [...flying, ...passing], lost };
}

/**
 * Return the messages that the reducer no longer has in flight, but that arrive after the cursor, for
 * example once their receiver has restarted.
 * @param {Timeline} timeline @param {number} cursor
 * @returns {Flying[]}
 */
export function arrivingLate(timeline, cursor) {
  const { ended } = timeline.core.tables.flights.columns;
  return [...timeline.core.late]
    .filter(([place, at]) => at <= cursor && cursor < ended[place])
    .map(([place]) => ({ place, flight: timeline.flight(place), held: null }));
}

/**
 * Count the messages that were considered lost up to the cursor but do arrive, for example at a node
 * that has just restarted.
 * @param {Timeline} timeline @param {number} cursor
 */
function givenUp(timeline, cursor) {
  const { late } = timeline.core.tables;
  // A duplicate delivery is not a loss.
  return late.columns.at.subarray(0, late.count).filter((/** @type {number} */ at) => at <= cursor && !timeline.eventOf(at).endsWith("_received")).length;
}
