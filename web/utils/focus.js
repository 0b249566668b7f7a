// A place for the keyboard focus while no control has it. On the body, a screen reader would lose its position.

/** Whether no control has the focus, so that it may be moved without interrupting the user. */
export function isFocusFree() {
  return document.activeElement?.matches("body, [data-holds-focus]") ?? true;
}

/** Put the focus on a heading or a region, which is focusable only until the focus moves on. @param {HTMLElement} element */
export function holdFocus(element) {
  if (element === document.activeElement) return;
  const wasFocusable = element.hasAttribute("tabindex");
  if (!wasFocusable) element.tabIndex = -1;
  element.toggleAttribute("data-holds-focus", true);
  const release = () => {
    // The element keeps the focus while the user is in another window.
    if (element === document.activeElement) return;
    element.removeEventListener("blur", release);
    element.removeAttribute("data-holds-focus");
    if (!wasFocusable) element.removeAttribute("tabindex");
  };
  element.addEventListener("blur", release);
  element.focus({ preventScroll: true });
}
