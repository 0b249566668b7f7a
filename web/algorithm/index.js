// The algorithm panel: the rule of Paxos that applies now, with its current values. Outside the tour and the
// lessons, it also shows the rules that a broken variant changes. A dialog has all rules.

/** @import {App} from "../state/app.js" */
/** @import {Store} from "../state/store.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Current} from "./current.js" */
/** @import {Algorithm, Bug, Rule} from "../state/algorithm.js" */

import { keep, kept } from "../utils/storage.js";
import { canUndo, shownChallenge } from "../state/challenges.js";
import { sceneOf, showsOnlyHarm } from "../state/learn.js";
import { getJson } from "../log/loader.js";
import { MAX_BATCH_CHARS } from "../log/values.js";
import { showsWelcome } from "../state/welcome.js";
import { styledValue } from "../ring/parts.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { scrollToRule } from "./code.js";
import { algorithmDialog } from "./dialog.js";
import { currentRule, variantName } from "./current.js";
import { printedRule, ruleLabel, ruleText } from "./rule_text.js";
import { RULES } from "../state/algorithm.js";
import { algorithmWords as words } from "./words.js";

const phone = matchMedia("(max-width: 760px)");
const MAX_VALUE_CHARS = 12;

/** Whether the stage has the panel at all, open or folded. @param {App} app */
function isOffered(app) {
  // The details view needs the space, and the list of broken variants has no run of its own.
  if (app.timeline === null || app.details || app.learn.page === "variants") return false;
  if (showsOnlyHarm(app)) return false;
  // An exercise shows its own rule.
  if (app.learn.page === "write") return false;
  // A newcomer reads the welcome card first.
  if (showsWelcome(app)) return false;
  return sceneOf(app)?.scene.algorithm !== false;
}

/** @param {App} app */
function isOpen({ algorithm }) {
  return algorithm.open ?? (kept("localStorage", "algorithm") ?? (phone.matches ? "closed" : "open")) === "open";
}

/** @param {Store} store */
export function makeAlgorithm({ get, update }) {
  const set = (/** @type {Partial<Algorithm>} */ part) =>
    update((now) => ({ ...now, algorithm: { ...now.algorithm, ...part } }));
  let requested = false;

  async function load() {
    requested = true;
    try {
      set({ sources: await getJson("algorithm.json"), error: null });
    } catch (error) {
      set({ error: error instanceof Error ? error.message : String(error) });
    }
  }

  function toggle() {
    const open = !isOpen(get());
    keep("localStorage", "algorithm", open ? "open" : "closed");
    set({ open });
  }

  const show = (/** @type {Algorithm["dialog"]} */ dialog) => set({ dialog });

  return {
    /** @param {App} app @param {boolean} hasRoom */
    view(app, hasRoom) {
      const name = variantName(app);
      const isMulti = Boolean(app.timeline?.multi);
      const bug =
        app.algorithm.sources?.[isMulti ? "multi_variants" : "variants"].find((one) => one.name === name) ?? null;
      return [
        hasRoom && isOffered(app) ? panel(app, bug, { toggle, show }) : nothing,
        algorithmDialog(app, bug, { show, retry: () => void load() }),
      ];
    },
    /** Call after each render. algorithm.json is loaded only when it is first needed. @param {App} app */
    drawn(app) {
      const hasDialog = app.algorithm.dialog !== null;
      if (!requested && (hasDialog || (isOffered(app) && variantName(app) !== null))) void load();
      const dialog = /** @type {HTMLDialogElement | null} */ (document.getElementById("algorithm-code"));
      if (dialog === null || dialog.open === hasDialog) return;
      if (!hasDialog) return dialog.close();
      dialog.showModal();
      scrollToRule(app.algorithm.dialog);
    },
  };
}

/** @param {App} app @param {Bug | null} bug @param {{toggle: () => void, show: (rule: Rule | "all") => void}} act */
function panel(app, bug, act) {
  const open = isOpen(app);
  const scene = sceneOf(app)?.scene;
  const isChallenge = scene === undefined && Boolean(shownChallenge(app)?.guide);
  const isCourse = scene !== undefined || isChallenge;
  const current = open || isCourse ? currentRule(app) : null;
  // Until the student's first move, the current rule would be that of the challenge's set-up.
  const only = isChallenge && !canUndo(app) ? undefined : current?.rule;
  const isCurrent = (/** @type {Rule} */ rule) => rule === only && rule === (scene?.algorithm ?? rule);
  const shown = RULES.filter((rule) => isCurrent(rule) || (!isCourse && bug?.rules.includes(rule)));
  // Outside the course the panel stays open between rules, so that the caption and its buttons do not move.
  const isUnused = isCourse && shown.length === 0;
  const letters = app.timeline?.multi ? words.multiLetters : words.letters;
  const classes = (/** @type {Rule} */ rule) =>
    `${rule === current?.rule ? "active" : ""} ${bug?.rules.includes(rule) ? "changed" : ""}`;
  const pythonButton = html`<button class="algorithm-python" aria-haspopup="dialog"
    @click=${() => act.show(bug?.rules[0] ?? current?.rule ?? RULES[0])}>${words.showPython}</button>`;
  const python = app.timeline?.multi || isChallenge || app.learn.page === "tour" ? nothing : pythonButton;
  const allButton = html`<button class="algorithm-python algorithm-all" aria-haspopup="dialog"
    @click=${() => act.show("all")}>${words.allRules}</button>`;
  // A guide has its own button, beside Next.
  const all = scene === undefined && (open || isChallenge) ? allButton : nothing;
  /** @param {Rule} rule */
  const item = (rule) =>
    html`<li class=${classes(rule)} data-rule=${rule}
      aria-current=${rule === current?.rule}>${row(app, rule, current, bug, isCourse)}</li>`;
  const ruleList = () => html`<ol class="plain algorithm-rules">${shown.map(item)}</ol>`;
  return html`
    <section class="algorithm ${open && !isUnused ? "open" : ""}" aria-label=${words.title}
      ?hidden=${scene !== undefined && shown.length === 0}>
      <div class="algorithm-head">
        <button class="algorithm-toggle" aria-expanded=${open} title=${open ? words.hide : words.show}
          ?data-unused=${isUnused}
          @click=${act.toggle}>
          <svg viewBox="0 0 12 12" aria-hidden="true"><path d="M4 2l4 4-4 4" /></svg>${words.title}
        </button>
        ${isCourse && open && shown.length > 0 ? html`<span class="muted small">${letters}</span>` : nothing}
        ${all} ${open ? python : nothing}
      </div>
      ${open ? ruleList() : nothing}
    </section>
  `;
}

/** @param {App} app @param {Rule} rule @param {Current | null} current @param {Bug | null} bug @param {boolean} isCourse */
function row(app, rule, current, bug, isCourse) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const printed = printedRule(timeline, rule);
  const styled = (/** @type {Current["parts"][number]} */ part) =>
    typeof part === "string"
      ? part
      : styledValue(timeline, part.value, timeline.multi ? MAX_BATCH_CHARS : MAX_VALUE_CHARS);
  const changed =
    bug !== null && bug.rules.indexOf(rule) > 0
      ? html`<strong class="algorithm-bug">${words.changed}</strong>`
      : nothing;
  const change =
    bug?.rules[0] === rule
      ? html`<p class="algorithm-bug"><strong>${isCourse ? words.bug : words.changedBy(bug.name)}</strong> ${bug.change}</p>`
      : nothing;
  const now =
    current?.rule === rule && current.parts.length > 0
      ? html`<p class="algorithm-now">${words.nowAt(current.node)} ${current.parts.map(styled)}</p>`
      : nothing;
  return html`
    <b>${ruleLabel(printed)}.</b>
    <div>
      <p>${ruleText(printed.text, bug?.clauses[rule])} ${changed}</p>
      ${change}
      ${now}
    </div>
  `;
}
