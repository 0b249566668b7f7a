// A run in which the student's code violates a rule: it opens on the ring, below a card with the broken clause.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Course} from "./write.js" */

import { MERGED } from "../log/files.js";
import { checkChanged } from "../state/learn.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { focusEditor } from "./editor.js";
import { asSentence } from "./variants.js";
import { words } from "./words.js";

/** @typedef {{at: string, text: string}} Spot an event's ID, and the checker's sentence about it */
/** @typedef {{lines: string, run: any, verdict: any, why: any, harm: Spot | null, cause: Spot, clause: [string, string] | null}} Violation */

const texts = words.write;

/** Show the run at its harm, or at the cause if it ends before any harm. @param {Acts} acts @param {Violation} violation */
export async function openViolation(acts, violation) {
  const { lines, run, verdict, why } = violation;
  const companions = Object.entries({ run, verdict, why }).filter(([, content]) => content !== null);
  const files = companions.map(([name, content]) => new File([JSON.stringify(content)], `${name}.json`));
  await acts.openPicked([new File([lines], MERGED), ...files]);
  if (acts.get().learn.repair.answer?.violation !== violation) return;
  acts.update((now) => checkChanged(now, { showsRun: true }));
  goTo(acts, violation.harm ?? violation.cause);
  scrollTo({ top: 0 });
  requestAnimationFrame(() => document.getElementById("back-to-code")?.focus({ preventScroll: true }));
}

/** @param {Acts} acts @param {Spot} spot */
const goTo = (acts, { at }) => acts.go(acts.get().timeline?.at(at) ?? 0);

/** Return to the editor. @param {App} app */
export function backToCode(app) {
  focusEditor();
  return checkChanged({ ...app, playing: false }, { showsRun: false });
}

/** Render a printed rule, and mark the clause if it belongs to it. @param {Course} course @param {string} rule @param {Violation["clause"] | undefined} clause */
export function brokenRule({ rules }, rule, clause) {
  const marked = clause?.[0] === rule ? clause[1] : undefined;
  const [before, after] = marked === undefined ? [rules[rule]] : rules[rule].split(marked);
  const mark = marked && html`<mark class="algorithm-clause">${marked}</mark>`;
  return html`<p class="write-rule" data-rule=${rule}><strong>${texts.rule(rule)}</strong> ${before}${mark}${after}</p>`;
}

/** The result below the editor. @param {Acts} acts @param {Violation} violation */
export function violationSummary(acts, violation) {
  return html`<p class="reveal bad" data-verdict="violated">
    ${asSentence(violation.cause.text)}
    <button @click=${() => void openViolation(acts, violation)}>${texts.showRun}</button>
  </p>`;
}

/** The card above the ring's caption, if such a run is shown. @param {App} app @param {Acts} acts */
export function violationCard({ learn, timeline, cursor }, acts) {
  /** @type {Violation | undefined} */
  const violation = learn.repair.answer?.violation;
  if (learn.page !== "write" || !learn.repair.showsRun || !violation || learn.course === null) return nothing;
  const { harm, cause, clause } = violation;
  /** @param {"harm" | "cause"} aspect @param {Spot} spot */
  const button = (aspect, spot) =>
    html`<button data-aspect=${aspect} aria-pressed=${timeline?.at(spot.at) === cursor} @click=${() => goTo(acts, spot)}>${texts.aspects[aspect]}</button>`;
  return html`
    <section class="challenge-card write-run" aria-label=${texts.runLabel}>
      <div class="row">
        <button id="back-to-code" class="primary" @click=${() => acts.update(backToCode)}>← ${texts.backToCode}</button>
        ${harm && button("harm", harm)} ${button("cause", cause)}
      </div>
      <p role="status"><strong>${texts.mistake}</strong> ${asSentence(cause.text)} ${harm ? nothing : words.noHarmYet}</p>
      ${clause && brokenRule(learn.course, clause[0], clause)}
    </section>
  `;
}
