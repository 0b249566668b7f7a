// Splits long work into short slices, so that the page stays responsive.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {Line} from "../log/types.d.ts" */

/** Less than a frame. */
const PIECE_MS = 12;

/**
 * Return a function to await in a loop. It yields to the browser every few milliseconds.
 * @returns {() => Promise<void> | undefined}
 */
export function pace() {
  let until = performance.now() + PIECE_MS;
  return () => {
    if (performance.now() < until) return undefined;
    return new Promise((resume) =>
      setTimeout(() => {
        until = performance.now() + PIECE_MS;
        resume();
      }),
    );
  };
}

/**
 * Return an event directly if it is in memory, or else a promise of it.
 * @param {Timeline} timeline @param {number} at @returns {Line | Promise<Line>}
 */
export function lineOf(timeline, at) {
  const line = timeline.line(at);
  if (line.pending !== true) return line;
  return linesHere(timeline, [at]).then(() => timeline.line(at));
}

/** Wait until these events are in memory. @param {Timeline} timeline @param {number[]} places few enough to fit into the cache */
export async function linesHere(timeline, places) {
  try {
    await (timeline.growing?.kept ?? timeline.core.store)?.want(places);
  } catch (error) {
    throw new ShareError(error instanceof Error ? error.message : String(error));
  }
}

/** An expected export failure. Its message is shown to the user. */
export class ShareError extends Error {}
