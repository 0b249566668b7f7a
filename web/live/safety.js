// What a tab may say about the safety of a live run. The server decides that while the tab is
// connected. A violation is final, but any other result expires when the run goes on unseen.

/** @import {Checks} from "../log/timeline.js" */
/** @import {Safety} from "../state/live.js" */

/** Return what remains of a result while the tab gets no events. @param {Safety} safety @returns {Safety} */
export const whileDisconnected = (safety) => (safety === "violated" ? safety : "checking");

/**
 * Leave out a verdict that claims more than is known of the whole run, so that no view or export shows it.
 * @param {Checks} checks @param {Safety} safety @returns {Checks}
 */
export function supportedChecks(checks, safety) {
  return [safety, "violated"].includes(checks.verdict?.verdict) ? checks : { why: checks.why };
}
