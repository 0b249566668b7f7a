// The line above all: what is shown, whether it is safe, and the ways to more.

/** @import {App, Sheet} from "../state.js" */

import { tabOf } from "../state.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { marksAt } from "../view/judgement.js";
import { titleOf } from "../view/frame.js";
import { words } from "../words.js";
import { stage as said } from "./words.js";

/**
 * @typedef {object} HeaderActs
 * @property {() => void} menu
 * @property {() => void} tour
 * @property {(sheet: Sheet) => void} sheet
 * @property {(mode: "replay" | "live" | "sandbox") => void} mode
 * @property {() => void} verdict
 * @property {() => void} details
 * @property {() => void} fullScreen
 * @property {() => void} theme
 */

/** @param {App} app @param {HeaderActs} act */
export function header(app, act) {
  return html`
    <header class="line">
      <h1>${words.title}</h1>
      <div class="menu-place">
        <button class="title" data-run=${app.source?.name ?? ""} aria-haspopup="true" aria-expanded=${app.menu} title=${said.menu} @click=${act.menu}><span class="run-title">${titleOf(app)}</span> <span aria-hidden="true">▾</span></button>
        ${app.menu ? menu(app, act) : nothing}
      </div>
      <span class="spacer"></span>
      ${verdict(app, act)}
      <button aria-pressed=${app.details} @click=${act.details}>${said.details} <kbd>d</kbd></button>
      <button class="wide" @click=${act.fullScreen}>${said.fullScreen} <kbd>f</kbd></button>
      <button class="wide" aria-label=${app.theme === "dark" ? words.light : words.dark} title=${app.theme === "dark" ? words.light : words.dark} @click=${act.theme}>◐</button>
    </header>
  `;
}

/** @param {App} app @param {HeaderActs} act */
function menu(app, act) {
  /** @type {[string, () => void][][]} */
  const groups = [
    [
      [said.menuTour, act.tour],
      [said.menuLearn, () => act.sheet("learn")],
    ],
    [
      ...(tabOf(app.mode) === "replay" ? [] : [/** @type {[string, () => void]} */ ([said.menuReplay, () => act.mode("replay")])]),
      [said.menuRuns, () => act.sheet("runs")],
      [said.menuLive, () => act.mode("live")],
      [said.menuSandbox, () => act.mode("sandbox")],
    ],
    [
      [said.menuShare, () => act.sheet("share")],
      [said.menuCompare, () => act.sheet("compare")],
      [said.menuHelp, () => act.sheet("help")],
    ],
  ];
  const chosen = (/** @type {() => void} */ does) => () => {
    act.menu();
    does();
  };
  return html`
    <div class="veil" @click=${act.menu}></div>
    <div class="menu">
      ${groups.map((group) => html`<div class="group-of-menu">${group.map(([name, does]) => html`<button @click=${chosen(does)}>${name}</button>`)}</div>`)}
    </div>
  `;
}

/** One quiet sign; it leads to the rules. @param {App} app @param {HeaderActs} act */
function verdict(app, act) {
  if (app.timeline === null) return nothing;
  const { mark, over } = marksAt(app);
  const bad = mark === "violated";
  return html`<button class="verdict-sign ${mark}" @click=${act.verdict}>
    <svg viewBox="0 0 20 20" aria-hidden="true"><circle cx="10" cy="10" r="9" /><path d=${bad ? "M6.5 6.5l7 7m0-7l-7 7" : mark === "ok" ? "M5.8 10.4l3 3 5.6-6.3" : "M10 5.5v5m0 3v.5"} /></svg>
    <span>${mark === "ok" && app.timeline.witnessed ? said.noBreachSeen : mark === "ok" && over ? said.safe : said.verdicts[mark]}</span>
  </button>`;
}
