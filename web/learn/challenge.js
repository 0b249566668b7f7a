// The card that keeps a challenge visible in the sandbox, with a button back to
// its lesson or to the tour.

/** @import {App} from "../state.js" */
/** @import {Acts} from "../shell/actions.js" */

import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { shownChallenge } from "./challenges.js";
import { guided, learned } from "./state.js";
import { words } from "./words.js";

/** @param {App} app @param {Acts} acts */
export function challengeCard(app, acts) {
  const challenge = shownChallenge(app);
  if (challenge === undefined) return nothing;
  const { page, stepId, place, id } = challenge;
  const text = page === "tour" ? words.tour[stepId] : words.lessons[stepId];
  const view = app.timeline?.multi;
  const isSolved = Boolean(view && challenge.isSolved?.(view.run, view.momentAt(app.cursor)));
  return html`
    <section class="card challenge-card" ?data-solved=${isSolved} aria-labelledby="challenge-title">
      <div>
        <h2 id="challenge-title">${isSolved ? words.solved : words.challenge} <span class="muted small">${text.title}</span></h2>
        <p role="status">${isSolved ? words.challenges[id].solved : words.challenges[id].goal}</p>
      </div>
      <button @click=${() => acts.update((now) => guided(now, page, id, place))}>← ${page === "tour" ? words.backToTour : words.backToLesson}</button>
      <button class="close" aria-label=${words.closeChallenge} title=${words.closeChallenge} @click=${() => acts.update((now) => learned(now, { challenge: "" }))}>✕</button>
    </section>
  `;
}
