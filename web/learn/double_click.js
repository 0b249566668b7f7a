// In the course, a click often puts another button under the pointer: Next becomes "Show me the answer", and Hint
// becomes "Show the solution". The rest of a double click must not press that button.

const COURSE_BUTTONS = ":is(.stage, .challenge-card, .reach-row) button";

/** Taps that are this close together belong to one series. Safari does not count taps as it counts clicks. */
const TAP_GAP_MS = 400;
const TAP_DISTANCE_PX = 24;

/** Ignore the repeated clicks, taps and Enter keys that would press a button which the user has not seen yet. */
export function ignoreDoubleClicks() {
  let isTouch = false;
  let last = { count: 0, atMs: -Infinity, x: 0, y: 0 };
  /** The text of the button on which the current series of clicks began. @type {string | undefined} */
  let intended;

  /** Return the number of a click in its series, or 0 if a key caused it. @param {MouseEvent} event */
  function countOf({ detail, timeStamp, clientX, clientY }) {
    if (!isTouch || detail === 0) return detail;
    const isNear = Math.hypot(clientX - last.x, clientY - last.y) < TAP_DISTANCE_PX;
    return isNear && timeStamp - last.atMs < TAP_GAP_MS ? last.count + 1 : 1;
  }

  /** @param {MouseEvent} event */
  function onClick(event) {
    const count = countOf(event);
    last = { count, atMs: event.timeStamp, x: event.clientX, y: event.clientY };
    const button = buttonOf(event);
    if (count <= 1) intended = labelOf(button);
    // A double click on Next turns one page. A longer series goes on, until Next gives way to another button.
    else if (button && (labelOf(button) !== intended || (count === 2 && button.matches(".next")))) ignore(event);
  }

  /** @param {KeyboardEvent} event */
  function onKey(event) {
    if (event.repeat && event.key === "Enter" && buttonOf(event)) ignore(event);
  }

  document.addEventListener("pointerdown", ({ pointerType }) => (isTouch = pointerType === "touch"), true);
  document.addEventListener("click", onClick, true);
  document.addEventListener("keydown", onKey, true);
}

/** @param {HTMLElement | null} button */
function labelOf(button) {
  // biome-ignore lint/performance/useDomNodeTextContent: a button may also hold a label that is not displayed.
  return button?.innerText;
}

/** @param {Event} event @returns {HTMLElement | null} */
const buttonOf = ({ target }) => (target instanceof Element ? target.closest(COURSE_BUTTONS) : null);

/** @param {Event} event */
function ignore(event) {
  event.preventDefault();
  event.stopImmediatePropagation();
}
