// The steps that follow the lessons. A step that is unavailable names the command that provides it.

/** @import {App} from "../state/app.js" */

import { prose } from "../utils/prose.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { words } from "./words.js";

/** Return whether edited code can run. Only Pyodide runs it, never the server. @param {App} app */
export function canRunCode({ sandbox }) {
  return sandbox.engine !== "missing" && sandbox.runsOn !== "server";
}

export const examStep = () => html`<p data-step="exam"><a href="#reach">${words.examTitle}</a> ${words.examStep}</p>`;

/** @param {App} app */
export const repairStep = (app) => html`<p data-step="repair">
  <a href="#variants&fix">${words.repairStart}</a>: ${words.repairStep}
  ${canRunCode(app) ? nothing : prose(words.repairCommand)}
</p>`;

export function liveStep() {
  const isStatic = document.documentElement.hasAttribute("data-static");
  return html`<p data-step="live">
    ${isStatic ? words.liveTitle : html`<a href="#live">${words.liveTitle}</a>`}: ${words.liveStep}
    ${isStatic ? prose(words.liveCommand) : nothing}
  </p>`;
}
