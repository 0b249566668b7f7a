// The moment of the whole run that the cursor of one slot stands for.

/** @import {App} from "../../state.js" */
/** @import {SlotView} from "../run.js" */

/** @param {App} app */
export const viewOf = (app) => /** @type {SlotView} */ (app.timeline?.multi);

/** Return the current position in the run's log. The end of the newest slot stands for the end of the run. @param {App} app */
export function momentOf(app) {
  const view = viewOf(app);
  const { log } = view.run;
  const isAtEnd = app.cursor >= view.events.length - 1 && view.slot === log.slotAt(Infinity);
  return isAtEnd ? log.length - 1 : view.positionAt(app.cursor);
}
