// A run in which the student's code violates a rule: it opens on the ring, below a card with the broken clause.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */

import { MERGED } from "../log/files.js";
import { checkChanged, learned } from "../state/learn.js";
import { interrupted } from "../state/playback.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { focusEditor } from "./editor.js";
import { brokenRule } from "./failed_call.js";
import { asSentence } from "./variants.js";
import { words } from "./words.js";

/** @typedef {{at: string, text: string}} Spot an event's ID, and the checker's sentence about it */
/** @typedef {{lines: string, run: any, verdict: any, why: any, harm: Spot | null, cause: Spot, clause: [string, string] | null}} Violation */

const texts = words.write;

/** Return the run in the result of an exercise or a repair. @param {any} answer @returns {Violation | null} */
function violationOf({ violation, counterexample }) {
  if (!violation || "lines" in violation) return violation ?? null;
  /** @type {(Spot & {rule: string})[]} */
  const spots = counterexample.verdict.violations.map((/** @type {any} */ one) => ({ ...one, text: one.sentence }));
  const harm = spots.find(({ rule }) => rule === "agreement") ?? spots.find(({ rule }) => rule === "R7") ?? null;
  // Many nodes may reply before their sync. Prefer a node that then contradicts its reply.
  const cause = spots.find(({ rule }) => /^R[1-5]$/.test(rule)) ?? spots[0];
  return { ...counterexample, harm, cause, clause: null };
}

/** Show the run at its harm, or at the cause if it ends before any harm. @param {Acts} acts @param {Violation} violation */
export async function openViolation(acts, violation) {
  const { answer } = acts.get().learn.repair;
  const { lines, run, verdict, why } = violation;
  const companions = Object.entries({ run, verdict, why }).filter(([, content]) => content !== null);
  const files = companions.map(([name, content]) => new File([JSON.stringify(content)], `${name}.json`));
  await acts.openPicked([new File([lines], MERGED), ...files]);
  // A variant's own story must be opened again when its editor closes.
  acts.update((now) => learned(now, { arrived: "" }));
  if (acts.get().learn.repair.answer !== answer) return;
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
  return checkChanged(interrupted(app), { showsRun: false });
}

/** Render the button that opens a result's run, if it has one. @param {Acts} acts @param {any} answer */
export function showRunButton(acts, answer) {
  const violation = violationOf(answer);
  if (violation === null) return nothing;
  return html`<button data-action="show-run" @click=${() => void openViolation(acts, violation)}>${texts.showRun}</button>`;
}

/** The card above the ring's caption, if such a run is shown. @param {App} app @param {Acts} acts */
export function violationCard({ learn, timeline, cursor }, acts) {
  const { answer, showsRun } = learn.repair;
  const violation = showsRun ? violationOf(answer) : null;
  if (violation === null) return nothing;
  const { harm, cause, clause } = violation;
  const rule = learn.page === "write" ? learn.course?.exercises[learn.exercise - 1]?.rule : answer.call?.clause?.[0];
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
      ${rule && learn.course && brokenRule(learn.course, rule, [answer.call?.clause, clause])}
    </section>
  `;
}
