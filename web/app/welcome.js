// The welcome screen, which is shown when the URL has no link. It says what Paxos is,
// plays one simple instance, and offers the tour. The rest of that run stays hidden, because
// the tour asks questions about it.

/** @import {App} from "../state/app.js" */

import { drawn } from "../utils/field.js";
import { framed } from "../learn/scenes.js";
import { find } from "../log/moments.js";
import { withTerms } from "../learn/terms.js";
import { leadsWithWelcome, showsWelcome } from "../state/welcome.js";
import { offeredRuns } from "../state/app.js";
import { latestRun } from "./header.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { words } from "../words.js";

/** An instance with one proposer and no faults, which gives away none of the tour's answers. */
const INSTANCE = "first";
/** Extra room after the played events, as a fraction of them. Without it, the view would scroll near the end. */
const MARGIN = 0.25;

/** Return the positions of the first and last event to play, or null if the run lacks them. @param {App} app @returns {[number, number] | null} */
function played({ timeline }) {
  if (timeline === null) return null;
  const from = find(timeline, { event: "propose_received", instance: INSTANCE });
  const to = find(timeline, { point: "all_learned", instance: INSTANCE });
  return from < 0 || to < from ? null : [from, to];
}

/**
 * Whether the ring leaves out ballot numbers, timeouts and disk writes, which the captions of the played
 * instance do not mention. The answer to "Why?" and the rest of the run need them.
 * @param {App} app
 */
export function hasPlainRing(app) {
  if (!leadsWithWelcome(app) || app.why) return false;
  const window = played(app);
  return window !== null && app.cursor <= window[1];
}

/** Move to the start of the instance, and hide later events. @param {App} app @returns {App} */
function begun(app) {
  const window = played(app);
  if (window === null) return app;
  const [from, to] = window;
  return framed({ ...app, welcome: "fresh", hasOpenedRun: false, future: false, cursor: from }, [from, to + Math.round((to - from) * MARGIN)]);
}

/**
 * Show the welcome card and play the instance.
 * @param {import("../state/store.js").Store} store @param {(to: number) => void} playOn
 */
export async function welcome({ get, update }, playOn) {
  update(begun);
  if (get().welcome !== "fresh") return;
  // The view's width is known only after a render.
  await drawn();
  const window = played(get());
  if (get().welcome !== "fresh" || window === null) return;
  update(begun);
  playOn(window[1]);
}

/** @param {App} app @param {import("../main.js").PageActs} act */
export function welcomeCard(app, act) {
  if (!showsWelcome(app)) return nothing;
  return html`
    <section class="welcome" aria-labelledby="welcome-title">
      <div>
        <h2 id="welcome-title">${words.welcome}</h2>
        <p>${withTerms(words.welcomeHow)}</p>
      </div>
      <div class="welcome-acts row">
        <button class="primary" data-action="tour" @click=${act.tour}>${words.takeTour}</button>
        <button data-action="sandbox" @click=${act.breakIt}>${words.breakIt}</button>
        <button class="close" aria-label=${words.closeWelcome} title=${words.closeWelcome} @click=${() => act.obey("close")}>✕</button>
      </div>
      <p class="small">${words.knowPaxos} <button class="link" data-action="multi-paxos" @click=${act.multiPaxos}>${words.toMultiPaxos}</button></p>
      ${latestRunOffer(app, act)}
    </section>
  `;
}

/** A link to the newest run that the user has recorded. @param {App} app @param {import("../main.js").PageActs} act */
function latestRunOffer(app, act) {
  const latest = latestRun(app);
  if (latest === null) return nothing;
  const count = offeredRuns(app).length;
  return html`<p class="latest-run small">
    <span class="muted">${words.latestRun}</span>
    <button class="link" @click=${() => act.choose.run(latest.run)}>${latest.title || latest.run}</button>
    ${count > 1 ? html`<button class="link muted" @click=${act.header.sections.runs}>${words.allRuns(count)}</button>` : nothing}
  </p>`;
}
