/** Return the value of the form field that fired an event. @param {Event} event */
export const typed = (event) => /** @type {HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement} */ (event.target).value;

/** Resolve once the latest state change has been drawn. */
export const drawn = () => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)));

/**
 * Focus the first text field of a form that the latest state change opens. Otherwise typing would trigger shortcuts.
 * Escape gives the focus back.
 * @param {string} selector of the form, or of an element around it
 */
export function focusField(selector) {
  const opener = /** @type {HTMLElement | null} */ (document.activeElement);
  // The store has requested this frame already, so the form is drawn first.
  requestAnimationFrame(() => {
    const field = document.querySelector(`${selector} input:is([type=text], [type=number])`);
    if (!(field instanceof HTMLInputElement)) return;
    field.focus();
    field.select();
    field.onkeydown = ({ key }) => key === "Escape" ? opener?.focus() : undefined;
  });
}
