// The right-hand column: one panel at a time, chosen by tabs.

/** @import {App, Panel} from "../state/app.js" */
/** @import {PageActs} from "../main.js" */
/** @import {State} from "../log/types.d.ts" */

import { findPanel } from "../find/index.js";
import { learnPanel } from "../learn/panel.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { verdictPanel, marksAt } from "../details/verdict_panel.js";
import { words } from "../words.js";

/** What each panel holds, in the order of their tabs. @type {Record<Panel, (app: App, act: PageActs, state: State | null) => unknown>} */
const PANELS = {
  do: (app, { doing, disk }) => [doing(app), disk.opener(app)],
  verdict: (app, { acts }) => verdictPanel(app, acts),
  learn: (app, { acts }) => learnPanel(app, acts),
  find: (app, { acts }) => findPanel(app, acts),
};
const NAMES = /** @type {Panel[]} */ (Object.keys(PANELS));

/** @param {App} app @param {State | null} state @param {PageActs} act */
export function sidePanels(app, state, act) {
  const { acts } = act;
  return html`
    <section class="card side" aria-label=${words.panelsLabel}>
      <div class="tabs" role="tablist" aria-label=${words.panelsLabel} @keydown=${(/** @type {KeyboardEvent} */ event) => walk(event, app, acts.panel)}>
        ${NAMES.map((panel) => tab(app, panel, acts.panel))}
      </div>
      <div class="panel panel-${app.panel}" id="panel" role="tabpanel" aria-labelledby="tab-${app.panel}" tabindex="0">
        ${PANELS[app.panel](app, act, state)}
      </div>
    </section>
  `;
}

/** @param {App} app @param {Panel} panel @param {(panel: Panel) => void} open */
function tab(app, panel, open) {
  const selected = app.panel === panel;
  const mark = panel === "verdict" && app.timeline !== null ? marksAt(app).mark : "";
  return html`<button
    id="tab-${panel}"
    role="tab"
    aria-selected=${selected}
    aria-controls="panel"
    tabindex=${selected ? 0 : -1}
    @click=${() => open(panel)}
  >
    ${words.panels[panel]}${mark === "" ? nothing : html` <span class="mark mark-${mark}" aria-hidden="true">${words.ruleMarks[mark]}</span>`}
  </button>`;
}

/** Move between tabs with the arrow keys. @param {KeyboardEvent} event @param {App} app @param {(panel: Panel) => void} open */
function walk(event, app, open) {
  const by = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
  if (by === undefined || event.shiftKey) return;
  event.preventDefault();
  event.stopPropagation();
  const next = NAMES[(NAMES.indexOf(app.panel) + by + NAMES.length) % NAMES.length];
  open(next);
  document.getElementById(`tab-${next}`)?.focus();
}
