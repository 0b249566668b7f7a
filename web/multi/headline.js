// The verdict's headline, which names the main violation of a run. It is a button that leads to the evidence.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Finding} from "./run.js" */

import { luckyReads } from "../lessons/challenge/reads.js";
import { luckyHeadline } from "../lessons/challenge/words.js";
import { shownChallenge } from "../state/challenges.js";
import { keyMomentAt } from "../ring/key_moments/index.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { showEvidence } from "./operations/index.js";
import { viewOf } from "./operations/moment.js";
import { multiWords as words } from "./words.js";

/** A longer explanation is set in smaller type. */
const SHORT_CHARS = 100;

/** Return whether the current key moment is the violation that the headline names. @param {App} app */
function isAtMain(app) {
  const view = viewOf(app);
  const { kind, at } = keyMomentAt(app, app.cursor);
  return kind === "violation" && at !== null && view.positionAt(at) === view.run.main?.at;
}

/** Return the main violation and its headline. The challenge on reads explains a correct value itself. @param {App} app */
function headlineOf(app) {
  const { headline, main } = viewOf(app).run;
  const reads = app.timeline !== null && shownChallenge(app)?.id === "reads" ? luckyReads(app.timeline) : [];
  const lucky = reads.find(({ answered }) => answered === main?.at);
  return { main, headline: lucky === undefined ? headline : luckyHeadline(lucky.node) };
}

/** @param {Acts} acts @param {Finding} main */
const show = (acts, { slot, at }) => void showEvidence(acts, slot, at);

/**
 * Render the headline as the stage's caption, or return null at any other key moment.
 * @param {App} app @param {Acts} acts
 */
function caption(app, acts) {
  const { headline, main } = headlineOf(app);
  if (main === null || !isAtMain(app)) return null;
  // The kind of violation comes before the first colon.
  const end = headline.indexOf(": ") + 1;
  const rest = headline.slice(end).trim();
  return html`<button class="headline" title=${words.showEvidence} @click=${() => show(acts, main)}>
    <strong>${headline.slice(0, end)}</strong> <span ?data-long=${rest.length > SHORT_CHARS}>${rest}</span>
  </button>`;
}

/**
 * Render the headline for the page's header, unless the caption has it.
 * @param {App} app @param {Acts} acts @param {boolean} hasCaption
 */
function link(app, acts, hasCaption) {
  const { headline, main } = headlineOf(app);
  if (main === null || (hasCaption && isAtMain(app))) return nothing;
  return html`<button class="headline-link" title=${headline} @click=${() => show(acts, main)}>${headline}</button>`;
}

export const headlineViews = { caption, link };
