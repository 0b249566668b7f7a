// The export sheet: pictures, a report, logs for other programs, the scenario and a link. Files are
// generated in the browser, on demand.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Share} from "../state/share.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { answersOf, runsOwnCode } from "../recipe/own_code.js";
import { findMask } from "../find/search.js";
import { LogError } from "../log/files.js";
import { causality } from "../log/timeline.js";
import { shownInstance } from "../ring/shown_instance.js";
import { download } from "../utils/download.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { readPalette } from "../spacetime/palette.js";
import { logOf } from "./log.js";
import { fileName, momentText, titleOf } from "./names.js";
import { ShareError } from "../utils/pace.js";
import { WIDTH_MOST, framed, pngPicture, screenMeasure, svgPicture, svgRows } from "./picture.js";
import { reportOf } from "./report.js";
import { REPORT_PALETTE } from "./report_style.js";
import { ringPng, ringSvg } from "./ring.js";
import { hasNoScenario, scenarioFile } from "./scenario.js";
import { shivizLog } from "./shiviz.js";
import { traceParts } from "./trace.js";
import { shareWords as words } from "./words.js";

/** @typedef {App & {timeline: Timeline}} Shown */

/** @param {Partial<Share>} part @returns {(app: App) => App} */
const changed = (part) => (app) => ({ ...app, share: { ...app.share, ...part } });

/* --- file formats ------------------------------------------------------------------------ */

/** Return the current instance and the highlighted events, as on the screen. @param {Shown} app */
function litNow(app) {
  return { instance: shownInstance(app), related: app.causes ? causality(app.timeline, app.cursor) : findMask(app) };
}

/** @param {Shown} app */
const ringTitle = (app) => words.ringOf(titleOf(app), momentText(app.timeline, app.cursor));

/** @param {Shown} app */
function report(app) {
  // Draw from the end of the run, so that no event is faded as a future one.
  const past = { ...app, cursor: app.timeline.length - 1, selected: -1 };
  const pictures = svgRows(past, REPORT_PALETTE, { measure: screenMeasure(), ids: "picture-" });
  return reportOf({ ...app, instance: shownInstance(app), pictures });
}

/**
 * `ofRun`: the file does not depend on the current moment.
 * @type {Record<string, {ending: string, type: string, ofRun?: boolean, content: (app: Shown) => string | Promise<BlobPart | BlobPart[]>}>}
 */
const FILES = {
  ringSvg: { ending: "ring.svg", type: "image/svg+xml", content: (app) => ringSvg(ringTitle(app)) },
  ringPng: { ending: "ring.png", type: "image/png", content: (app) => ringPng(ringTitle(app)) },
  svg: { ending: "svg", type: "image/svg+xml", content: (app) => svgPicture(app, litNow(app), readPalette(), { whole: app.share.whole, measure: screenMeasure() }) },
  png: { ending: "png", type: "image/png", content: (app) => pngPicture(app, litNow(app), readPalette(), app.share.whole) },
  report: { ending: "html", type: "text/html", content: report },
  shiviz: { ending: "shiviz.log", type: "text/plain", ofRun: true, content: (app) => shivizLog(app.timeline) },
  trace: { ending: "trace.json", type: "application/json", ofRun: true, content: (app) => traceParts(app.timeline, { title: titleOf(app) }) },
  scenario: { ending: "yaml", type: "application/yaml", ofRun: true, content: scenarioFile },
  log: { ending: "jsonl", type: "application/x-ndjson", ofRun: true, content: (app) => logOf(app.source, app.timeline) },
};

/**
 * Generate a file, download it, and report the result.
 * @param {string} what @param {Acts} acts
 */
async function make(what, acts) {
  const app = acts.get();
  if (app.timeline === null || app.share.busy !== null) return;
  acts.update(changed({ busy: what, done: null, failed: false }));
  // Render the busy message before the work blocks the page.
  await new Promise((drawn) => requestAnimationFrame(() => setTimeout(drawn)));
  try {
    const { ending, type, ofRun, content } = FILES[what];
    const file = new File([await content(/** @type {Shown} */ (app))].flat(), fileName(app, ending, ofRun), { type });
    download(file);
    acts.update(changed({ busy: null, done: words.made(file.name, file.size) }));
  } catch (error) {
    // Expected errors have a message for the user. Any other error is a bug.
    const isExpected = error instanceof ShareError || error instanceof LogError;
    acts.update(changed({ busy: null, failed: true, done: isExpected ? error.message : words.failed(String(error)) }));
    if (!isExpected) console.warn(error);
  }
}

/** @param {Acts} acts */
async function makeLink(acts) {
  try {
    const { source, cursor, instance, timeline } = acts.get();
    const link = { text: await acts.link(), source, cursor, instance: timeline?.multi?.slot ?? instance };
    acts.update(changed({ link, done: null, failed: false }));
  } catch (error) {
    acts.update(changed({ link: null, failed: true, done: error instanceof Error ? error.message : String(error) }));
  }
}

/** Return the generated link, or null if it is out of date. @param {App} app @returns {string | null} */
function linkNow({ share: { link }, source, cursor, instance, mode, timeline }) {
  if (link === null || link.source !== source) return null;
  // A live run moves on by itself, and the user needs time to copy the link.
  if (mode === "live") return link.text;
  return link.cursor === cursor && link.instance === (timeline?.multi?.slot ?? instance) ? link.text : null;
}

/** @param {Event} event @param {Acts} acts */
async function copyLink(event, acts) {
  const box = /** @type {HTMLElement} */ (event.target).closest(".share-link");
  const field = /** @type {HTMLInputElement} */ (box?.querySelector("input"));
  try {
    await navigator.clipboard.writeText(field.value);
    acts.update(changed({ done: words.copied, failed: false }));
  } catch {
    // The clipboard needs permission and a secure context, which plain HTTP does not provide.
    field.focus();
    field.select();
    acts.update(changed({ done: words.notCopied, failed: false }));
  }
}

/* --- templates -------- -------------------------------------------------------------------- */

/** @param {App} app @param {Acts} acts @returns {unknown} */
export function shareMenu(app, acts) {
  const { timeline, share } = app;
  if (timeline === null) return html`<p class="muted">${words.nothingOpen}</p>`;
  return html`
    <div class="share">
      <p class="muted">${words.moment(momentText(timeline, app.cursor))} ${words.about} ${timeline.multi?.words.exported(timeline.multi.name) ?? nothing}</p>
      ${runsOwnCode(app) ? html`<p data-note="own-code">${words.ownScenario} ${answersOf(app.recipe) ? words.ownLink : nothing}</p>` : nothing}
      <div class="share-parts">
        ${linkPart(app, acts)} ${ringPart(app, acts)} ${picturePart(app, acts)}
        <section class="share-formats" aria-labelledby="share-files">
          <h3 id="share-files">${words.filesTitle}</h3>
          <ul class="plain share-files">
            ${["report", "log", "scenario", "shiviz", "trace"].map((what) => html`<li>${maker(share, what, acts, what === "scenario" && hasNoScenario(app) ? words.liveScenario : "")}</li>`)}
          </ul>
        </section>
      </div>
      <p class="share-said ${share.failed ? "bad" : ""}" role="status">
        ${share.busy !== null ? words.making(/** @type {any} */ (words)[share.busy]) : (share.done ?? nothing)}
      </p>
    </div>
  `;
}

/** Render an export button and its description. @param {Share} share @param {string} what @param {Acts} acts @param {string} [missing] why there is no such file */
function maker(share, what, acts, missing = "") {
  const name = /** @type {any} */ (words)[what];
  return html`<button ?disabled=${share.busy !== null || missing !== ""} aria-describedby="share-${what}" @click=${() => void make(what, acts)}>${name}</button>
    <span class="small muted" id="share-${what}">${missing === "" ? /** @type {any} */ (words)[`${what}How`] : missing}</span>`;
}

/** @param {App} app @param {Acts} acts */
function ringPart({ share }, acts) {
  return html`<section aria-labelledby="share-ring">
    <h3 id="share-ring">${words.ringTitle}</h3>
    <p class="small muted">${words.ringHow}</p>
    <ul class="plain share-files">
      ${["ringSvg", "ringPng"].map((what) => html`<li>${maker(share, what, acts)}</li>`)}
    </ul>
  </section>`;
}

/** @param {App} app @param {Acts} acts */
function picturePart(app, acts) {
  const { share } = app;
  const choice = (/** @type {boolean} */ whole, /** @type {string} */ name) =>
    html`<label class="field">
      <input type="radio" name="share-part" .checked=${share.whole === whole} @change=${() => acts.update(changed({ whole }))} />
      ${name}
    </label>`;
  const tight = share.whole && framed(app, true).width >= WIDTH_MOST - 1;
  return html`<section aria-labelledby="share-picture">
    <h3 id="share-picture">${words.pictureTitle}</h3>
    <p class="small muted">${words.pictureHow}</p>
    <fieldset class="share-choice">
      <legend class="visually-hidden">${words.whatPart}</legend>
      ${choice(false, words.inSight)} ${choice(true, app.timeline?.multi?.words.wholeSlot ?? words.wholeRun)}
    </fieldset>
    ${tight ? html`<p class="small">${words.narrowed(WIDTH_MOST)}</p>` : nothing}
    <ul class="plain share-files">
      <li>${maker(share, "svg", acts)}</li>
      <li>${maker(share, "png", acts)}</li>
    </ul>
  </section>`;
}

/** @param {App} app @param {Acts} acts */
function linkPart(app, acts) {
  const link = linkNow(app);
  return html`<section aria-labelledby="share-link">
    <h3 id="share-link">${words.linkTitle}</h3>
    <p class="small muted">${words.linkHow}</p>
    <p class="share-link">
      <button @click=${() => void makeLink(acts)}>${words.getLink}</button>
      ${link === null
        ? nothing
        : html`<input
              type="text"
              readonly
              aria-label=${words.link}
              .value=${link}
              @focus=${(/** @type {Event} */ event) => /** @type {HTMLInputElement} */ (event.target).select()}
            />
            <button @click=${(/** @type {Event} */ event) => void copyLink(event, acts)}>${words.copyLink}</button>`}
    </p>
  </section>`;
}
