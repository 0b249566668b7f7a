// Moves the keyboard focus to the next thing to do in a lesson's challenge.

/** @import {App} from "../state/app.js" */

import { shownChallenge } from "../state/challenges.js";
import { isFocusFree } from "../utils/focus.js";

const TITLE = "#challenge-title";
/** The first of these that the card contains gets the focus when it appears. */
const TARGETS = ["[data-action=next]", ".tool-nodes", "[data-action=undo].primary", TITLE];

/** The target at the last drawing; empty outside a challenge. */
let previous = "";

/** Call after each render. @param {App} app */
export function moveFocus(app) {
  const isOpen = shownChallenge(app)?.guide && app.sandbox.opening === null;
  const card = isOpen ? document.querySelector(".says > .challenge-card") : null;
  const [last, target] = [previous, TARGETS.find((one) => card?.querySelector(one)) ?? ""];
  previous = target;
  const isLost = isFocusFree();
  if (target === last) return;
  if (card === null) return isLost && app.learn.page !== null ? focus(document.querySelector("main h2")) : undefined;
  // Leave the focus where it is if the user is stepping through the run or reading elsewhere.
  const isInTask = target !== TITLE && document.activeElement?.closest(".challenge-card, .stage-controls, #ring");
  if (isLost || isInTask || last === "") focus(card.querySelector(target));
}

/** @param {HTMLElement | null} element */
function focus(element) {
  if (element !== null && element.tabIndex < 0) element.tabIndex = -1;
  element?.focus({ preventScroll: true });
}
