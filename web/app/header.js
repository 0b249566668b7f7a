// The header. Its first row is the navigation. Its second row names the run that is shown,
// with the verdict and the tools for that run. On a phone the tools are in a menu.

/** @import {App, Sheet} from "../state/app.js" */

import { guideTitle } from "../learn/guide.js";
import { leadsWithWelcome, showsWelcome } from "../state/welcome.js";
import { isSimplified } from "../state/challenges.js";
import { offeredRuns, tabOf } from "../state/app.js";
import { hasLatency } from "../latency/index.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { liveCoverage, marksAt } from "../details/verdict_panel.js";
import { titleOf } from "./frame.js";
import { words } from "../words.js";

const texts = words.header;

/** @typedef {keyof typeof words.sections} Section */

/**
 * @typedef {object} HeaderActs
 * @property {Record<Section, () => void>} sections
 * @property {() => void} menu
 * @property {(sheet: Sheet) => void} sheet
 * @property {() => void} latest open the newest run
 * @property {() => void} replay
 * @property {() => void} verdict
 * @property {() => void} details
 * @property {() => void} fullScreen
 * @property {() => void} theme
 */

/** @param {App} app @param {HeaderActs} act @param {unknown} [headline] a link to the main violation, which is shown from the first violation on */
export function header(app, act, headline) {
  // A run's title states its outcome, which would answer a guide's question.
  const title = guideTitle(app) ?? titleOf(app);
  const hidesRun = isSimplified(app) || app.sheet === "reach";
  // The first screen plays only the beginning of its run, which the title and the verdict are not about.
  const describesRun = !hidesRun && !leadsWithWelcome(app);
  // A guide and a variant's page describe the violation themselves.
  const explainsRun = guideTitle(app) !== null || app.learn.page === "variant";
  const theme = app.theme === "dark" ? words.light : words.dark;
  const latest = latestRun(app);
  const sheet = (/** @type {Sheet} */ name, /** @type {unknown} */ label) =>
    html`<button class="wide" aria-expanded=${app.sheet === name} @click=${() => act.sheet(name)}>${label}</button>`;
  const key = (/** @type {string} */ name) => (app.shortcuts ? html`<kbd>${name}</kbd>` : nothing);
  const runTools = html`
    ${headline !== undefined && !explainsRun && marksAt(app).mark === "violated" ? headline : nothing}
    ${tabOf(app.mode) === "replay" || !app.hasOpenedRun ? nothing : html`<button class="wide" @click=${act.replay}>${texts.replay}</button>`}
    ${describesRun ? verdict(app, act) : nothing}
    <button aria-pressed=${app.details} @click=${act.details}>${texts.details} ${key("d")}</button>
    ${hasLatency(app) ? sheet("latency", texts.latency) : nothing} ${hasTools(app) ? sheet("share", texts.export) : nothing}
    ${hasCompare(app) ? sheet("compare", texts.compare) : nothing}
  `;
  return html`
    <header class="line">
      <div class="site-row">
        <h1>${words.title}</h1>
        ${navigation(app, act)}
        <span class="spacer wide"></span>
        ${latest === null ? nothing : html`<button class="wide latest" @click=${act.latest}>${texts.latest}</button>`}
        ${manualLink("wide")}
        ${sheet("help", html`${texts.shortcuts} ${key("?")}`)}
        <button class="wide" @click=${act.fullScreen}>${texts.fullScreen} ${key("f")}</button>
        <button class="wide" aria-label=${theme} title=${theme} @click=${act.theme}>◐</button>
      </div>
      <div class="run-row">
        <p class="title" data-run=${app.source?.name ?? ""} title=${describesRun ? title : nothing}><span class="run-title">${describesRun ? title : nothing}</span></p>
        ${hidesRun ? nothing : runTools}
        <div class="menu-place">
          <button aria-haspopup="true" aria-expanded=${app.menu} @click=${act.menu}>${texts.more} <span aria-hidden="true">▾</span></button>
          ${app.menu ? menu(app, act, theme) : nothing}
        </div>
      </div>
    </header>
  `;
}

/** Return a link to the manual, which only a static site can have. @param {string} classes */
function manualLink(classes) {
  const { manual } = document.documentElement.dataset;
  if (manual === undefined) return nothing;
  return html`<a class="button ${classes}" href="${manual}index.html" target="_blank">${texts.manual}</a>`;
}

/** Whether Export and Compare are offered. The first screen, the tour and the lessons have them only in the details. @param {App} app */
const hasTools = (app) => app.details || !(showsWelcome(app) || app.learn.page === "lessons" || guideTitle(app) !== null);

/** Multi-Paxos runs cannot be compared. @param {App} app */
const hasCompare = (app) => hasTools(app) && !app.timeline?.multi;

/** Return the user's newest run, or null if there is none. The server lists the newest first. @param {App} app */
export function latestRun(app) {
  return offeredRuns(app)[0] ?? null;
}

/** Return the section that is shown, or null on the first screen, which belongs to none. @param {App} app @returns {Section | null} */
function currentSection({ sheet, learn, mode, welcome }) {
  if (sheet === "runs") return "runs";
  if (sheet === "reach") return "sandbox";
  if (sheet === "learn") return "lessons";
  if (learn.page === "tour") return "tour";
  if (learn.page === "write") return "write";
  if (learn.page === "variants" || learn.page === "variant") return "bugs";
  if (learn.page !== null) return "lessons";
  if (mode === "live" || mode === "sandbox") return mode;
  return welcome === null ? "runs" : null;
}

/** @param {App} app @param {HeaderActs} act */
function navigation(app, act) {
  const current = currentSection(app);
  // A static site has no server that could run a cluster.
  const isStatic = document.documentElement.hasAttribute("data-static");
  const all = /** @type {[Section, string][]} */ (Object.entries(words.sections));
  const sections = all.filter(([name]) => name !== "live" || !isStatic);
  const expanded = (/** @type {Section} */ name) => (name === "runs" ? app.sheet === "runs" : nothing);
  return html`<nav aria-label=${texts.navigation}>
    ${sections.map(([name, label]) => html`<button aria-current=${name === current ? "page" : nothing} aria-expanded=${expanded(name)} @click=${act.sections[name]}>${sectionLabel(name, label)}</button>`)}
  </nav>`;
}

/** A phone has room only for the first word of some labels. @param {Section} name @param {string} label */
function sectionLabel(name, label) {
  if (name !== "write" && name !== "live") return label;
  const [first, rest] = label.split(" ");
  return html`${first} <span class="label-rest">${rest}</span>`;
}

/** The tools that do not fit into a narrow header. @param {App} app @param {HeaderActs} act @param {string} theme */
function menu(app, act, theme) {
  const latest = latestRun(app);
  const item = (/** @type {string} */ label, /** @type {() => void} */ action) => {
    const chosen = () => {
      act.menu();
      action();
    };
    return html`<button @click=${chosen}>${label}</button>`;
  };
  return html`
    <div class="veil" @click=${act.menu}></div>
    <div class="menu">
      ${latest === null ? nothing : item(texts.latest, act.latest)}
      ${tabOf(app.mode) === "replay" || !app.hasOpenedRun ? nothing : item(texts.replay, act.replay)}
      ${hasLatency(app) ? item(texts.latency, () => act.sheet("latency")) : nothing}
      ${hasTools(app) ? item(texts.export, () => act.sheet("share")) : nothing}
      ${hasCompare(app) ? item(texts.compare, () => act.sheet("compare")) : nothing}
      ${manualLink("")}
      ${item(words.sheets.help, () => act.sheet("help"))}
      ${document.fullscreenEnabled ? item(texts.fullScreen, act.fullScreen) : nothing} ${item(theme, act.theme)}
    </div>
  `;
}

const EXCLAMATION_PATH = "M10 5.5v5m0 3v.5";
const SIGN_PATHS = {
  ok: "M5.8 10.4l3 3 5.6-6.3",
  violated: "M6.5 6.5l7 7m0-7l-7 7",
  checking: "M10 5.5v4.5l3 2",
  unknown: EXCLAMATION_PATH,
  "": EXCLAMATION_PATH,
};

/** The checker's verdict so far. A click opens the list of rules. @param {App} app @param {HeaderActs} act */
function verdict(app, act) {
  if (app.timeline === null) return nothing;
  const { mark, over } = marksAt(app);
  const verdict = mark !== "ok" ? mark : app.timeline.witnessed ? "partial" : over ? "held" : "so-far";
  return html`<button class="verdict-sign ${mark}" data-verdict=${verdict} title=${liveCoverage(app) ?? nothing} @click=${act.verdict}>
    <svg viewBox="0 0 20 20" aria-hidden="true"><circle cx="10" cy="10" r="9" /><path d=${SIGN_PATHS[mark]} /></svg>
    <span class="verdict-sign-text">${mark === "ok" && app.timeline.witnessed ? texts.noViolationSeen : mark === "ok" && over ? texts.safe : texts.verdicts[mark]}</span>
  </button>`;
}
