// The title of the browser's tab, which also names the entries of its history.

/** @import {App} from "../state/app.js" */

import { guideTitle } from "../learn/guide.js";
import { showsWelcome } from "../state/welcome.js";
import { words } from "../words.js";
import { titleOf } from "./frame.js";

/** @param {App} app */
export function showTitle(app) {
  const title = [screenName(app), words.title].filter(Boolean).join(" · ");
  if (document.title !== title) document.title = title;
}

/** @param {App} app */
function screenName(app) {
  const { sections } = words;
  const { page, exercise, variant } = app.learn;
  if (app.sheet === "runs") return sections.runs;
  if (app.sheet === "reach") return words.sheets.reach;
  if (page === "lessons") return sections.lessons;
  if (page === "write") return `${sections.write} ${exercise || ""}`.trim();
  if (page === "variants") return sections.bugs;
  if (page === "variant") return variant;
  if (page !== null) return guideTitle(app);
  if (app.mode === "live" || app.mode === "sandbox") return sections[app.mode];
  return showsWelcome(app) ? "" : titleOf(app);
}
