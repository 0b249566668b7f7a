// The height and the scroll position of the algorithm panel's rules. app/screen.js decides how much room they get.

/** The rule and the height for which each list was last scrolled. @type {WeakMap<HTMLElement, string>} */
const scrolledFor = new WeakMap();

/** Whether the page of a broken variant is open. Its subject is the rule that the variant changes. */
export const showsVariant = () => document.body.dataset.learn === "sheet";

/** Return the rule to keep in view: the current one, or the first that a variant changes. @param {HTMLElement} rules */
export function mainRule(rules) {
  const [current, changed] = [rules.querySelector("li.active"), rules.querySelector("li.changed")];
  return /** @type {HTMLElement | null} */ (showsVariant() ? (changed ?? current) : (current ?? changed));
}

/** Limit the height of the rules, or lift the limit. @param {HTMLElement} rules @param {number | null} heightPx */
export function limitHeight(rules, heightPx) {
  rules.style.maxHeight = heightPx === null ? "" : `${heightPx}px`;
  // The keyboard can scroll only an element that has the focus.
  rules.tabIndex = heightPx === null ? -1 : 0;
}

/** Scroll to the main rule. Start at a marked rule above it if both fit. @param {HTMLElement} rules */
export function scrollToMainRule(rules) {
  const main = mainRule(rules);
  const key = [main?.textContent, main?.offsetTop, rules.clientHeight].join();
  // The reader may have scrolled to another rule.
  if (key === scrolledFor.get(rules)) return;
  scrolledFor.set(rules, key);
  if (main === null) return;
  const first = /** @type {HTMLElement} */ (rules.querySelector("li.changed, li.active"));
  const bothFit = main.offsetTop + main.offsetHeight - first.offsetTop <= rules.clientHeight;
  rules.scrollTop = (bothFit ? first : main).offsetTop;
}
