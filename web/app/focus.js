// Moves the keyboard focus into a view or a sheet that opens, and keeps it from being covered.

/** @import {App} from "../state/app.js" */
/** @import {Store} from "../state/store.js" */

import { isList } from "../learn/list.js";
import { holdFocus, isFocusFree } from "../utils/focus.js";

/** The first of these that the page has is the start of its view. */
const STARTS = ["#sheet-title", "#guide-title", "#challenge-title", "section.start", "section.show", "main"];

/** Return a text that changes with every navigation. @param {App} app */
function viewOf(app) {
  const { mode, source, timeline, details, welcome, learn } = app;
  const page = [learn.page, learn.guideId, learn.variant, learn.exercise, isList(app)];
  return [mode, source?.name, timeline === null, details, welcome === "closed", ...page].join();
}

/** @param {Store} store */
export function makeFocus({ get, update }) {
  /** What the last render showed. */
  let shown = { view: "", sheet: get().sheet, menu: false };
  /** The control that gets the focus back when the sheet or the menu closes. @type {Element | null} */
  let opener = null;
  /** Whether the focus must leave the header with the next render. */
  let leavesHeader = false;
  /** Whether a pointer opened the menu, so that the focus must leave the header when the menu closes. */
  let isMenuByPointer = false;

  /** Close the menu or the sheet if it covers the focused element. */
  function uncover() {
    if (get().menu && coversFocus(".line .menu")) update((now) => ({ ...now, menu: false }));
    if (get().sheet !== null && get().sheet === shown.sheet && coversFocus(".staged > .sheet"))
      update((now) => ({ ...now, sheet: null, trouble: null }));
  }

  /** Shortcuts do not fire from the header, so the focus stays there only for a tool that was used by keyboard. @param {MouseEvent} event */
  function clicked({ target, detail }) {
    const control = /** @type {Element} */ (target).closest(".line :is(button, a)");
    if (control === null) return;
    const isByPointer = detail > 0;
    if (control.matches("[aria-haspopup]")) isMenuByPointer = isByPointer;
    else if (control.matches("button"))
      leavesHeader = isByPointer || control.matches("nav button:not([aria-expanded])");
    // A link opens another tab, so no render follows.
    else if (isByPointer) focusStart();
  }

  /**
   * Call after each render, and after the features have placed the focus.
   * @param {App} app @param {Element | null} before the element from `focusedControl` before the render
   */
  function drawn(app, before) {
    const last = shown;
    shown = { view: viewOf(app), sheet: app.sheet, menu: app.menu };
    const hasOpened = app.sheet !== null && app.sheet !== last.sheet;
    const hasClosed = app.sheet === null && (last.sheet !== null || (last.menu && !app.menu));
    const hasNavigated = shown.view !== last.view;
    if (isMenuByPointer && last.menu && !app.menu) leavesHeader = true;
    if (hasOpened || (app.menu && !last.menu)) opener = before;
    if (leavesHeader || (hasNavigated && !hasOpened)) opener = null;

    const isLost = before !== null && document.activeElement === document.body;
    const isInHeader = document.activeElement?.closest(".line") !== null;
    if (hasOpened) document.getElementById("sheet-title")?.focus();
    else if (leavesHeader && (isInHeader || isFocusFree())) focusStart();
    else if (isLost && (hasClosed || hasNavigated || before.matches(STARTS.join()))) {
      if (hasClosed) /** @type {HTMLElement | null} */ (opener)?.focus({ preventScroll: true });
      if (document.activeElement === document.body) focusStart();
    }
    leavesHeader = false;
    uncover();
  }

  document.addEventListener("focusin", uncover);
  // Until the focus has been used, Tab must start at the top of the page.
  document.addEventListener("focusin", () => window.addEventListener("hashchange", restoreAfterLink), { once: true });
  document.addEventListener("click", clicked);
  return { drawn };
}

/** Return the focused element, or null for the body. The button of the header's menu counts for its items. */
export function focusedControl() {
  const focused = document.activeElement;
  if (focused === document.body) return null;
  return focused?.closest(".menu-place")?.querySelector("button") ?? focused;
}

/** The browser clears the focus when it follows a link or the history to another fragment. */
function restoreAfterLink() {
  if (document.activeElement === document.body) focusStart();
}

function focusStart() {
  const start = STARTS.map((selector) => document.querySelector(selector)).find(Boolean);
  if (start instanceof HTMLElement) holdFocus(start);
}

/** Whether an overlay hides any part of the focused element. @param {string} selector of the overlay */
function coversFocus(selector) {
  const overlay = document.querySelector(selector);
  const focused = document.activeElement;
  if (overlay === null || focused === null || overlay.contains(focused) || isFocusFree()) return false;
  const cover = overlay.getBoundingClientRect();
  const box = focused.getBoundingClientRect();
  return box.left < cover.right && cover.left < box.right && box.top < cover.bottom && cover.top < box.bottom;
}
