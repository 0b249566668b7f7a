// Selects the instance that the ring shows.

/** @import {App} from "../state/app.js" */

import { currentInstance } from "../state/app.js";
import { sceneOf } from "../state/learn.js";
import { turnAt, turnsOf } from "./key_moments.js";
import { violationAt } from "./proofs.js";

/**
 * Return the instance to show. Between two captions, the stage ignores the late events of an instance that neither
 * caption is about.
 * @param {App} app
 */
export function shownInstance(app) {
  const { timeline } = app;
  const current = currentInstance(app);
  if (timeline === null || app.instance !== 0) return current;
  // The details, a lesson's beat and a proof describe the event at the cursor.
  if (app.details || sceneOf(app)?.scene !== undefined || violationAt(app) !== null) return current;
  const turns = turnsOf(app);
  const place = turnAt(turns, app.cursor);
  const [last, next] = turns.slice(place, place + 2).map(({ rest }) => timeline.current[rest]);
  return next === undefined || next === current ? current : last || current;
}
