// The clients' operations as bars over time, with a row for each client.

/** @import {App} from "../../state/app.js" */
/** @import {Acts} from "../../state/actions.js" */
/** @import {Conflict} from "./conflicts.js" */
/** @import {Operation} from "./history.js" */

import { html, nothing } from "../../vendor/lit-html/lit-html.js";
import { selectSlot } from "../picker.js";
import { conflictAt } from "./conflicts.js";
import { NEVER } from "./history.js";
import { callLabel, clientLabel, described, resultLabel } from "./labels.js";
import { operationsAround, placed } from "./layout.js";
import { momentOf, viewOf } from "./moment.js";
import { operationWords as words } from "./words.js";

/** The padding and borders of a bar, and the font size of its second line, in em. */
const PADDING_EM = 1.4;
const RESULT_EM = 0.92;

/** Return the position of the last event of an operation. @param {Operation} operation */
const lastEventOf = ({ start, arrived, answered, end }) => Math.max(start, arrived, answered, end === NEVER ? -1 : end);

/** Go to an operation's last event, in its slot. @param {Acts} acts @param {Operation} operation */
export async function goToOperation(acts, operation) {
  const { run } = viewOf(acts.get());
  const position = lastEventOf(operation);
  const selected = { index: run.log.history.operations.indexOf(operation), at: position };
  await selectSlot(acts, run.log.hasSlot(operation.slot) ? operation.slot : run.log.route.slotAt(position), position);
  acts.update((now) => ({ ...now, operations: { ...now.operations, selected } }));
}

/** Return the operation that the user selected, until the moment changes. @param {App} app */
export function selectedIn(app) {
  const { selected } = app.operations;
  return selected?.at === momentOf(app) ? (viewOf(app).run.log.history.operations[selected.index] ?? null) : null;
}

/**
 * Render the bars as of the current moment.
 * @param {App} app @param {Acts} acts
 * @param {{operations?: Operation[], showsFuture?: boolean}} [options] `operations` are by default those around the moment; `showsFuture` adds later calls, without their results
 */
export function bars(app, acts, { operations, showsFuture = false } = {}) {
  const { run } = viewOf(app);
  const moment = momentOf(app);
  const conflict = conflictAt(run, moment);
  const candidates = operations ?? operationsAround(run.log.history, moment);
  const visible = candidates.filter(({ start }) => showsFuture || start <= moment);
  if (visible.length === 0) return html`<p class="muted">${words.none}</p>`;
  // Hidden operations take part in the layout, so that the bars stay in place when they appear.
  const { width, x, now } = placed(candidates, moment, widthOf);
  const percent = (/** @type {number} */ em) => `${((100 * em) / width).toFixed(3)}%`;
  const rows = [...new Set(visible.map(({ row }) => row))].sort((one, other) => one.index - other.index);
  const selected = selectedIn(app);
  const tabStop =
    visible.find((one) => one === selected) ?? visible.findLast(({ start }) => start <= moment) ?? visible[0];
  queueMicrotask(revealMoment);

  /** @param {Operation} operation */
  const bar = (operation) => {
    const { start, answered, end, node } = operation;
    // As on the ring, a result is shown once the node has sent it, because a violation may be at that event.
    const hasResult = end <= moment || (operation.outcome === "ok" && answered >= 0 && answered <= moment);
    const state = start > moment ? "future" : hasResult ? operation.outcome : "pending";
    // Letters, because the events of a proof have numbers.
    const letter = "ABCDEFGH".charAt(conflict?.operations.indexOf(operation) ?? -1);
    const text = `${letter ? `${words.conflicting(letter)} ` : ""}${described(operation, hasResult)}`;
    const result =
      state === "future" ? "" : resultLabel(state === "pending" ? { ...operation, outcome: state } : operation);
    return html`<button
      class="operation ${state} ${letter ? "conflicting" : ""}"
      data-index=${visible.indexOf(operation)}
      .style=${`left: ${percent(x(start))}; width: ${percent(x(end) - x(start))}`}
      title=${text}
      aria-current=${operation === selected}
      tabindex=${operation === tabStop ? 0 : -1}
      @click=${() => void goToOperation(acts, operation)}
    >
      ${letter ? html`<span class="operation-letter">${letter}</span>` : nothing}
      <span
        class="operation-label"><b>${callLabel(operation)}</b> <span>${result} <i>${words.at(node)}</i></span></span>
    </button>`;
  };
  const clients = rows.map((row) => html`<div><span title=${clientLabel(row)}>${clientLabel(row)}</span></div>`);
  const lanes = rows.map(
    (row) =>
      html`<div class="bars-row" role="group"
        aria-label=${clientLabel(row)}>${visible.filter((one) => one.row === row).map(bar)}</div>`,
  );
  return html`
    <div class="bars" role="group" aria-label=${words.title}
      data-moment="${moment} ${visible.length} ${visible.indexOf(tabStop)}" @keydown=${moveFocus}>
      <div class="bars-clients" aria-hidden="true">${clients}</div>
      <div class="bars-rows" .style=${`min-width: ${width.toFixed(1)}em`}>
        ${lanes}
        <div class="bars-now" aria-hidden="true" .style=${`left: ${percent(now)}`}><span>${words.now}</span></div>
      </div>
    </div>
  `;
}

/** Render the sentence that explains a conflict. @param {Conflict | null} conflict */
export function explanation(conflict) {
  if (conflict === null) return nothing;
  const missing = conflict.missingCount ? ` ${words.notInLog(conflict.missingCount)}` : "";
  return html`<p class="conflict-sentence">${conflict.sentence}${missing}</p>`;
}

/** Estimate the width of a text in em. @param {string} text */
const textWidth = (text) =>
  [...text].reduce(
    (sum, one) => sum + (/[ fijlrt.,]/.test(one) ? 0.35 : /[^mwA-Z@%]/.test(one) && one <= "~" ? 0.64 : 0.95),
    0,
  );

/**
 * Return the width in em that a bar needs for its label, whether it is pending or has ended.
 * @param {Operation} operation
 */
function widthOf(operation) {
  const results = [resultLabel(operation), resultLabel({ ...operation, outcome: "pending" })];
  return (
    PADDING_EM +
    Math.max(
      textWidth(callLabel(operation)),
      ...results.map((text) => RESULT_EM * textWidth(`${text} ${words.at(operation.node)}`)),
    )
  );
}

/** Move the focus between the bars with the arrow keys, in the order of their calls. @param {KeyboardEvent} event */
function moveFocus(event) {
  const by = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
  if (by === undefined || event.shiftKey) return;
  event.preventDefault();
  event.stopPropagation();
  const index = Number(/** @type {HTMLElement} */ (event.target).dataset.index) + by;
  /** @type {HTMLElement | null} */ (
    /** @type {HTMLElement} */ (event.currentTarget).querySelector(`[data-index="${index}"]`)
  )?.focus();
}

/**
 * The moment and width with which each chart was last scrolled. Until they change, the user's own scrolling is
 * kept.
 * @type {WeakMap<Element, string>}
 */
const revealed = new WeakMap();

/** Scroll each chart so that the current moment is visible. Runs after rendering. */
function revealMoment() {
  for (const chart of /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll(".bars"))) {
    const moment = `${chart.dataset.moment} ${chart.offsetWidth}`;
    if (revealed.get(chart) === moment) continue;
    revealed.set(chart, moment);
    const boxOf = (/** @type {string} */ selector) => (chart.querySelector(selector) ?? chart).getBoundingClientRect();
    const [frame, names, marker, current] = [
      chart.getBoundingClientRect(),
      boxOf(".bars-clients"),
      boxOf(".bars-now"),
      boxOf('[tabindex="0"]'),
    ];
    chart.style.setProperty("--names-width", `${names.width}px`);
    // A button shows another operation after the selection has moved, so the focus must follow.
    if (chart.contains(document.activeElement))
      /** @type {HTMLElement | null} */ (chart.querySelector('[tabindex="0"]'))?.focus({ preventScroll: true });
    const freeWidth = frame.right - names.right;
    // The space after the marker is for the rest of a bar that is in progress.
    const rightmost = names.right + 0.8 * freeWidth;
    if (marker.left < names.right + 0.3 * freeWidth || marker.left > rightmost)
      chart.scrollLeft += marker.left - rightmost;
    if (current.top < frame.top || current.bottom > frame.bottom)
      chart.scrollTop += current.top - (frame.top + frame.height / 2);
  }
}
