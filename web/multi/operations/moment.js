// The slot and the moment that the page shows.

/** @import {App} from "../../state/app.js" */
/** @import {SlotView} from "../run.js" */

/** @param {App} app */
export const viewOf = (app) => /** @type {SlotView} */ (app.timeline?.multi);

/** Return the current position in the run's log. @param {App} app */
export const momentOf = (app) => viewOf(app).momentAt(app.cursor);
