// The phase timeout or back-off timer that a proposer is waiting for. The reducer does not track
// timers, so they are read from the events before the cursor.

/** @import {Timeline} from "../log/timeline.js" */

/** @typedef {{timer: string, totalMs: number, leftMs: number}} Timer `timer`: its name in the log */

const PROPOSER_TIMERS = new Set(["patience", "retry"]);
const TIMER_EVENTS = new Set(["timer_set", "timer_cancelled", "timeout_fired"]);
/** Limits the work per frame. A timer that was set more events ago is not shown. */
const LOOK_BACK = 2000;
/** A run sets a timeout this long in order to switch it off, so it is not shown. */
const NEVER_MS = 600_000;

/**
 * @param {Timeline} timeline
 * @param {number} cursor
 * @param {number} instance
 * @param {string} node
 * @returns {Timer | null}
 */
export function runningTimer(timeline, cursor, instance, node) {
  const ended = new Set();
  for (let at = cursor; at > Math.max(cursor - LOOK_BACK, -1); at -= 1) {
    if (timeline.instanceOf(at) !== instance || !TIMER_EVENTS.has(timeline.eventOf(at)) || timeline.nodeOf(at) !== node)
      continue;
    const { event, timer, token, after_ms: totalMs, pending } = timeline.line(at);
    // The event has not been loaded yet. The ring is drawn again when it arrives.
    if (pending) return null;
    if (!PROPOSER_TIMERS.has(timer)) continue;
    if (event !== "timer_set") ended.add(`${timer} ${token}`);
    else if (ended.has(`${timer} ${token}`) || !(totalMs > 0) || totalMs >= NEVER_MS) return null;
    else
      return {
        timer,
        totalMs,
        leftMs: Math.min(Math.max(totalMs - (timeline.ms[cursor] - timeline.ms[at]), 0), totalMs),
      };
  }
  return null;
}
