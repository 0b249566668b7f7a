// The page's templates: the header, the sheets, and the run with its side panels. Actions are passed
// in.

/** @import {App, Sheet} from "../state/app.js" */
/** @import {PageActs} from "../main.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { comparePanel } from "../compare/index.js";
import { latencySheet } from "../latency/index.js";
import { lacksStory } from "../learn/wanted_story.js";
import { learnStage } from "../learn/index.js";
import { isList } from "../learn/list.js";
import { gridPlace } from "../learn/multi_figures.js";
import { learnPanel } from "../learn/panel.js";
import { violationCard } from "../learn/write_run.js";
import { showsOwnRun } from "../state/learn.js";
import { leadsWithWelcome } from "../state/welcome.js";
import { stateAt } from "../log/timeline.js";
import { reachSheet } from "../sandbox/reach.js";
import { shareMenu } from "../share/index.js";
import * as change from "../state/app.js";
import { stopHeadline } from "../live/scenario_view.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { acceptors, choice, meters } from "../details/acceptors.js";
import { controls } from "../details/controls.js";
import { events } from "../details/events.js";
import { header } from "./header.js";
import { shownInstance } from "../ring/shown_instance.js";
import { loadingStage, stage } from "../ring/view.js";
import { chooser, help, runBar, sheetCard } from "./frame.js";
import { eventPanel, sentenceAt } from "../details/event_panel.js";
import { inForce } from "../details/network.js";
import { words } from "../words.js";
import { litIn } from "./canvas.js";
import { ownCodeNotices } from "./own_code.js";
import { errorCard, newVersionNotice } from "./notices.js";
import { sidePanels } from "./side.js";
import { welcomeCard } from "./welcome.js";

/** @param {App} state @param {PageActs} act */
export function page(state, act) {
  // No part of the previous run may be shown beside the text about another.
  /** @type {App} */
  const app = lacksStory(state) ? { ...state, timeline: null, mode: "story" } : state;
  const { acts } = act;
  const { timeline } = app;
  const deep = app.details;
  const narrow = (/** @type {number} */ instance) => acts.update((now) => change.narrowed(now, instance));
  const aside = learnStage(app, acts);
  // A sheet would cover the error, so it contains it.
  const sheet = app.sheet === null ? null : sheetCard(app.sheet, [errorCard(app), SHEETS[app.sheet](app, act)], () => acts.sheet(null));
  if (isList(app)) {
    return html`${header(app, act.header)}
      <main class="stack listing">${sheet ?? errorCard(app)} ${aside}</main>
      ${newVersionNotice(app, acts)}`;
  }
  const menu = act.menu(app);
  const toolbar = act.controls(app);
  const welcome = welcomeCard(app, act);
  const welcomeLeads = leadsWithWelcome(app);
  // The card precedes the header, so that the keyboard and screen readers reach it first.
  return html`
    ${welcomeLeads ? welcome : nothing}
    ${header(app, act.header, timeline?.multi?.headline.link(app, acts, (aside || nothing) === nothing))}
    <main class="stack mode-${app.mode} ${deep ? "deep" : "staged"}">
      ${sheet ?? errorCard(app, timeline === null ? undefined : acts)}
      ${newVersionNotice(app, acts)}
      ${deep ? runBar(app, narrow, act.beside(app)) : nothing}
      ${app.busy === null ? nothing : html`<p class="card busy loading" role="status">
            ${app.busy} ${app.progress > 0 ? html`<progress aria-label=${words.loadingProgress} max="1" .value=${app.progress}></progress>` : nothing}
          </p>`}
      ${app.notice === null ? nothing : html`<p class="card notice" role="status">${app.notice}</p>`}
      ${timeline === null || timeline.core.trouble === null ? nothing : html`<p class="card notice" role="status">${timeline.core.trouble}</p>`}
      ${ownCodeNotices(app, acts)}
      ${act.stage(app)}
      ${timeline === null
        ? [waits(app, aside), aside === nothing ? act.challenge(app, nothing) : nothing]
        : [stage(app, act.show, { picker: timeline.multi?.picker(timeline.multi, acts) ?? nothing, grid: timeline.multi?.grid(app, acts) ?? nothing, gridPlace: gridPlace(app), clients: timeline.multi?.clients.summary(app, acts) ?? nothing, headline: timeline.multi?.headline.caption(app, acts) ?? stopHeadline(app), aside: aside || nothing, challenge: showsOwnRun(app) ? violationCard(app, acts) : act.challenge(app, toolbar), menu: menu === nothing ? nothing : [menu, act.disk.opener(app)], disk: act.disk.view(app), controls: toolbar, hint: act.hint(app), beside: [welcomeLeads ? nothing : welcome, deep || change.tabOf(app.mode) === "replay" ? nothing : act.beside(app)] }), deep ? depth(app, act) : nothing]}
    </main>
    <div class="toast-place" role="status">${app.toast === null ? nothing : html`<p class="toast">${app.toast}</p>`}</div>
  `;
}

/** What each sheet holds. @type {Record<Sheet, (app: App, act: PageActs) => unknown>} */
const SHEETS = {
  runs: (app, { choose }) => chooser(app, choose),
  share: (app, { acts }) => shareMenu(app, acts),
  compare: (app, { acts }) => comparePanel(app, acts),
  latency: (app, { acts }) => latencySheet(app, acts),
  learn: (app, { acts }) => learnPanel(app, acts),
  reach: (app, { acts }) => reachSheet(app, acts),
  help: (app, { setShortcuts }) => help(app, setShortcuts),
};

/** A placeholder for a run that is loading, with any text that does not depend on it. @param {App} app @param {unknown} aside */
function waits(app, aside) {
  const isLoading = app.busy !== null && change.tabOf(app.mode) === "replay";
  return isLoading || lacksStory(app) ? loadingStage(aside) : aside;
}

/** The details of the current event. @param {App} app @param {PageActs} act */
function depth(app, act) {
  const { acts } = act;
  const timeline = /** @type {Timeline} */ (app.timeline);
  const instance = shownInstance(app);
  const state = stateAt(timeline, app.cursor, instance);
  return html`
    <div class="depth stack">
      ${spacetime(app, act)}
      ${timeline.multi?.clients.card(app, acts)}
      <div class="card middle stack">
        ${acceptors(app, state, instance, act.node)}
        ${eventPanel(app, {
          go: acts.go,
          unselect: () => acts.update((now) => ({ ...now, selected: -1 })),
          hush: () => acts.update((now) => ({ ...now, peeked: false })),
          message: (flight) => act.messageActs(app, flight),
        })}
        <div class="facts">${meters(app, state, instance)} ${choice(app, state, instance, acts.go)}</div>
        ${inForce(app, state)}
      </div>
      ${sidePanels(app, state, act)}
      ${events(app, { go: acts.go, filter: (part) => acts.update((now) => ({ ...now, filter: { ...now.filter, ...part } })) })}
    </div>
  `;
}

/** @param {App} app @param {PageActs} act */
function spacetime(app, act) {
  const { acts, canvas } = act;
  return html`
    <section class="card spacetime" aria-labelledby="spacetime-title">
      <h2 id="spacetime-title" class="visually-hidden">${words.spacetime}</h2>
      ${controls(app, {
        command: act.obey,
        go: acts.go,
        speed: (speed) => acts.update((now) => ({ ...now, speed })),
        axis: (axis) => acts.update((now) => change.axisChanged(now, axis)),
      })}
      ${act.branches(app)}
      <canvas id="overview" aria-hidden="true" @pointerdown=${canvas.overview} @pointermove=${canvas.overview}></canvas>
      <div class="canvas-box">
        <canvas
          id="spacetime"
          role="img"
          aria-label=${words.canvasLabel}
          @wheel=${{ handleEvent: canvas.wheel, passive: false }}
          @pointerdown=${canvas.down}
          @pointermove=${canvas.move}
          @pointerleave=${canvas.leave}
        ></canvas>
      </div>
      ${relatedText(app)}
    </section>
  `;
}

/** @param {App} app */
function relatedText(app) {
  const lit = litIn(app);
  if (lit === null) return html`<p class="related small muted">&nbsp;</p>`;
  const [, past, future] = lit.counts;
  return html`<p class="related small">${sentenceAt(lit.timeline, lit.at)} <span class="muted">${words.related(past, future)}.</span></p>`;
}
