// On a small screen, a question's answers can lie below the pinned buttons. Until they are in view, the button that
// would show the right answer scrolls to them instead. guide_layout.css selects its label.

export const LAST_OPEN_ANSWER = '.guess[aria-disabled="false"]:last-of-type';

/** Allows for the rounding of scroll positions. */
const TOLERANCE_PX = 2;

/** Whether an answer to the open question is partly or wholly hidden below the buttons. */
function areAnswersBelow() {
  const answer = document.querySelector(LAST_OPEN_ANSWER);
  const buttons = document.querySelector(".guide > .guide-ways");
  if (answer === null || buttons === null) return false;
  return answer.getBoundingClientRect().bottom > buttons.getBoundingClientRect().top + TOLERANCE_PX;
}

/** Whether the button's label offers to scroll. A translator can move the answers without a render. */
export const offersScroll = () => document.querySelector(".guide[data-answers-below]") !== null;

/** Call this after each render. It marks the guide directly, so that no frame has the wrong label. */
export function markAnswersBelow() {
  document.querySelector(".guide")?.toggleAttribute("data-answers-below", areAnswersBelow());
}

for (const type of ["scroll", "resize"]) globalThis.addEventListener?.(type, markAnswersBelow, true);
