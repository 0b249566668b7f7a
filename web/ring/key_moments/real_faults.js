// The key moments that only real nodes have: a fault is starting or ending, or a message arrives that
// was sent during a partition. See log/fault_phases.js.

/** @import {TimedFault} from "../../log/fault_phases.js" */
/** @import {ShownFaults} from "../../log/shown_faults.js" */
/** @import {Timeline} from "../../log/timeline.js" */
/** @import {EventMoment} from "./key_moment.js" */

import { addTo } from "../../log/lists.js";
import { changeOf } from "../../log/shown_faults.js";
import { keyMoment } from "./key_moment.js";

/** The key moment at which a fault comes into force. @type {Record<string, string>} */
const ONSETS = { cut: "partition", down: "kill", paused: "pause" };

/**
 * Add these key moments, and move each fault's own to where it comes into force.
 * @param {Timeline} timeline @param {EventMoment[]} moments the other key moments
 * @param {number} first the first event that may get one @returns {EventMoment[]}
 */
export function withRealFaults(timeline, moments, first) {
  const shown = timeline.faults;
  if (shown === null) return moments;
  const faults = shown.phases.faults.filter(({ effect, end }) => effect !== "other" && shown.cursorOf(end) >= first);
  const taken = new Set(moments.map(({ at }) => at));
  /**
   * An event has only one caption, so put a key moment at the first free cursor of a range, if there is one.
   * @param {number} from @param {number} to @param {Pick<EventMoment, "kind" | "change" | "nodes">} moment
   * @returns {EventMoment[]}
   */
  const place = (from, to, moment) => {
    let at = from;
    while (taken.has(at)) at += 1;
    if (from < first || at >= Math.min(to, timeline.length)) return [];
    taken.add(at);
    return [{ ...keyMoment(moment.kind, at), ...moment }];
  };
  const { multi } = timeline;
  const isInSlot = (/** @type {number} */ position) =>
    multi === null || multi.run.log.route.slotAt(position) === multi.slot;
  const postponed = faults.filter(({ logged, from, until }) => logged < from && from < until);
  const moved = new Set(postponed.map(({ effect, logged }) => `${ONSETS[effect]} ${shown.cursorOf(logged)}`));
  return [
    ...moments.filter(({ kind, at }) => !moved.has(`${kind} ${at}`)),
    ...postponed
      .filter(({ from }) => isInSlot(from))
      .flatMap(({ effect, from, until, targets }) =>
        place(shown.cursorOf(from), shown.cursorOf(until), { kind: ONSETS[effect], nodes: targets }),
      ),
    // The ring labels every phase. Playback stops only for those during which something happens.
    ...transitions(faults)
      .filter(({ from, to }) => isInSlot(from) && shown.phases.hasTraffic(from, to))
      .flatMap(({ from, to, change, nodes }) =>
        place(shown.cursorOf(from), shown.cursorOf(to), { kind: "changing", change, nodes }),
      ),
    ...lateArrivals(timeline, shown).flatMap((at) => place(at, at + 1, { kind: "delayed" })),
  ];
}

/** Return the starting and ending phases. Equal ones that begin together are joined. @param {TimedFault[]} faults */
function transitions(faults) {
  const phases = faults.flatMap((fault) => [
    { from: fault.start, to: fault.from, change: changeOf(fault, "starting"), nodes: fault.targets },
    { from: fault.until, to: fault.end, change: changeOf(fault, "ending"), nodes: fault.targets },
  ]);
  /** @type {Map<string, typeof phases>} */
  const groups = new Map();
  for (const phase of phases) if (phase.from < phase.to) addTo(groups, `${phase.change} ${phase.from}`, phase);
  return [...groups.values()].map((group) => ({
    ...group[0],
    to: Math.max(...group.map(({ to }) => to)),
    nodes: group.flatMap(({ nodes }) => nodes),
  }));
}

/**
 * Return, for each partition, the first arrival of a Prepare, Accept or Learn that was sent during it.
 * @param {Timeline} timeline @param {ShownFaults} shown @returns {number[]}
 */
function lateArrivals(timeline, shown) {
  const flights = [...timeline.core.late.keys()]
    .map((place) => timeline.flight(place))
    .filter((flight) => ["prepare", "accept", "learn"].includes(flight.kind) && shown.outlastsCut(flight));
  return [...new Map(flights.reverse().map((flight) => [shown.cutBehind(flight), flight.ended])).values()];
}
