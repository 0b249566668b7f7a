// Positions in a run's log. A recipe counts the events of the whole log, and so does the sandbox. In a
// single-decree run, the cursor is such a position. A Multi-Paxos timeline has only the events of one slot.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */

/**
 * Return the position of a cursor, by default the current one.
 * @param {Pick<App, "timeline" | "cursor">} app @param {number} [cursor]
 */
export const positionOf = (app, cursor = app.cursor) => app.timeline?.multi?.momentAt(cursor) ?? cursor;

/** Return the position of an event, or -1. @param {Timeline} timeline @param {string} id */
export const positionOfEvent = (timeline, id) => timeline.multi?.run.log.positionOf(id) ?? timeline.at(id);

/** Count the events of the whole log. @param {Timeline} timeline */
export const eventCount = (timeline) => timeline.multi?.run.log.length ?? timeline.length;

/** Return the kind of the event at a position. @param {Timeline} timeline @param {number} position */
export const kindAt = (timeline, position) =>
  timeline.multi?.run.log.event(position).event ?? timeline.eventOf(position);

/** Return the object that identifies a run, whichever of its slots is shown. @param {Timeline | null} timeline */
export const runOf = (timeline) => timeline?.multi?.run ?? timeline;

/** Return the positions of a run's violations. @param {Timeline} timeline */
export function violationsOf({ multi, points }) {
  return (multi?.run.findings ?? points.filter((point) => point.kind === "violation"))
    .map(({ at }) => at)
    .filter((at) => at >= 0);
}

/** Return the event at a position. @param {Timeline} timeline @param {number} position */
export const eventAt = (timeline, position) => timeline.multi?.run.log.event(position) ?? timeline.line(position);

/** List the events of some kinds, each with its position. @param {Timeline} timeline @param {string[]} kinds */
export function eventsOfKind(timeline, ...kinds) {
  const positions = Array.from({ length: eventCount(timeline) }, (_, at) => at);
  return positions
    .filter((at) => kinds.includes(kindAt(timeline, at)))
    .map((at) => ({ at, line: eventAt(timeline, at) }));
}
