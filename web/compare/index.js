// The comparison sheet: two runs side by side, their differences, and their statistics.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Compare, Compared, Side} from "../state/compare.js" */
/** @import {Hunk} from "./align.js" */

import { grabbed, wheeled } from "../spacetime/canvas.js";
import { typed } from "../utils/field.js";
import { PICKED } from "../log/formats.js";
import { remembering } from "../log/lists.js";
import { sentence } from "../log/narration.js";
import { sizesText } from "../log/quorum_wording.js";
import { apartAt } from "../log/timeline.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { words as base } from "../words.js";
import { changed, compare, followBranches, moved, panned, take, toHunk, zoomed } from "./actions.js";
import { differing } from "./differing.js";
import { drawBoth, rowNear } from "./draw.js";
import { figuresOf } from "./figures.js";
import { choicesOf, fileSide, nameOf, sideOf } from "./sides.js";
import { compareWords as words } from "./words.js";

/** Paint both views, and discard what is out of date. Called after each render. @param {App} app @param {Acts} acts */
export function compareDrawn(app, acts) {
  followBranches(app, acts);
  if (app.sheet !== "compare" && app.compare.trouble !== null) acts.update(changed({ trouble: null }));
  if (app.sheet === "compare") drawBoth(app, (width) => acts.update((now) => panned(changed({ width })(now), 0)));
}

/** @param {App} app @param {Acts} acts @returns {unknown} */
export function comparePanel(app, acts) {
  const now = app.compare;
  return html`
    <div class="compare stack" @dragover=${(/** @type {DragEvent} */ event) => event.preventDefault()} @drop=${(/** @type {DragEvent} */ event) => dropped(event, app, acts)}>
      <div class="compare-sides">
        ${chooser(app, acts, "a", words.first)} ${chooser(app, acts, "b", words.second)}
        <button ?disabled=${now.a === null && now.b === null} @click=${() => compareAgain(acts, { a: now.b, b: now.a })}>⇅ ${words.swap}</button>
      </div>
      ${notions(now, acts)}
      <div role="status">
        ${now.busy === null ? nothing : html`<p class="muted">${now.busy}</p>`}
        ${now.trouble === null ? nothing : html`<p class="bad">${now.trouble}</p>`}
      </div>
      ${now.diff === null ? html`<p class="muted">${app.timeline?.multi?.words.noComparison} ${words.openFirst}</p>` : compared(now, now.diff, acts)}
    </div>
  `;
}

/* --- choosing ------------------------------------------------------------------------------ */

/** @param {App} app @param {Acts} acts @param {"a" | "b"} which @param {string} title */
function chooser(app, acts, which, title) {
  /** @type {Side | null} */
  const side = app.compare[which];
  const chosen = side === null ? "" : nameOf(side);
  const groups = choicesOf(app);
  const listed = groups.some(({ choices }) => choices.some(({ value }) => value === chosen));
  const pick = async (/** @type {Event} */ event) => {
    const list = /** @type {HTMLSelectElement} */ (event.target);
    const { value } = list;
    if (value === "") return;
    await take(acts, which, value.replace(/^\w+:/, "") || title, () => sideOf(value, acts));
    // After a failure the old comparison stays, so the list must name its run.
    if (acts.get().compare.trouble !== null) list.value = chosen;
  };
  return html`
    <div class="compare-side">
      <label for="compare-pick-${which}">${title}</label>
      <select id="compare-pick-${which}" @change=${pick}>
        ${side === null ? html`<option value="" .selected=${true}>${words.choose}</option>` : nothing}
        ${side === null || listed ? nothing : html`<option value=${chosen} .selected=${true}>${side.title}</option>`}
        ${groups.map(
          ({ kind, choices }) => html`<optgroup label=${words.kinds[kind]}>
            ${choices.map(({ value, text }) => html`<option value=${value} .selected=${value === chosen}>${kind === "own" ? words.shown(text) : text}</option>`)}
          </optgroup>`,
        )}
      </select>
      <label class="button"
        >${words.pickFile}<input
          type="file"
          multiple
          accept=${PICKED}
          class="visually-hidden"
          aria-label=${words.pickFor(title)}
          @change=${(/** @type {Event} */ event) => {
            const input = /** @type {HTMLInputElement} */ (event.target);
            takeFiles(app, acts, which, [...(input.files ?? [])]);
            input.value = "";
          }}
      /></label>
    </div>
  `;
}

/** @param {App} app @param {Acts} acts @param {"a" | "b"} which @param {File[]} files */
function takeFiles(app, acts, which, files) {
  const catalogue = (app.timeline ?? app.compare.a?.timeline ?? app.compare.b?.timeline)?.catalogue;
  if (files.length > 0 && catalogue !== undefined) void take(acts, which, files[0].name, () => fileSide(catalogue, files));
}

/** A log that is dropped here is compared, not opened. @param {DragEvent} event @param {App} app @param {Acts} acts */
function dropped(event, app, acts) {
  event.preventDefault();
  event.stopPropagation();
  document.body.classList.remove("dropping");
  takeFiles(app, acts, app.compare.a === null ? "a" : "b", [...(event.dataTransfer?.files ?? [])]);
}

/** Repeat the comparison with other runs or options. @param {Acts} acts @param {Partial<Compare>} part */
function compareAgain(acts, part) {
  acts.update(changed(part));
  void compare(acts);
}

/** Render the options that decide when two events are the same. @param {Compare} now @param {Acts} acts */
function notions({ by, exact }, acts) {
  return html`
    <div class="compare-notions row">
      <label class="field"
        ><span class="muted">${words.beside}</span>
        <select id="compare-by" @change=${(/** @type {Event} */ event) => compareAgain(acts, { by: /** @type {"order" | "lines"} */ (typed(event)) })}>
          <option value="lines" .selected=${by === "lines"}>${words.by.lines}</option>
          <option value="order" .selected=${by === "order"}>${words.by.order}</option>
        </select></label
      >
      <label class="field"
        ><input type="checkbox" .checked=${exact} @change=${(/** @type {Event} */ event) => compareAgain(acts, { exact: /** @type {HTMLInputElement} */ (event.target).checked })} />
        ${words.exactly}</label
      >
      <span class="small muted">${words.notion(by, exact)}</span>
    </div>
  `;
}

/* --- what differs ---------------------------------------------------------------------------- */

/** @param {Compare} now @param {Compared} diff @param {Acts} acts */
function compared(now, diff, acts) {
  const count = diff.same.length;
  const go = (/** @type {(app: App) => App} */ step) => () => acts.update(step);
  return html`
    ${firstDifference(now, diff)}
    <div class="compare-steps row">
      <div class="group">
        <button @click=${go((app) => toHunk(app, -1))}>${words.previous}</button>
        <button class="primary" @click=${go((app) => moved(app, diff.hunks[0]?.from ?? now.row))}>${words.toFirst}</button>
        <button @click=${go((app) => toHunk(app, 1))}>${words.next}</button>
      </div>
      <div class="group">
        <button aria-label=${words.back} title=${words.back} @click=${go((app) => moved(app, app.compare.row - 1))}>◀</button>
        <button aria-label=${words.forward} title=${words.forward} @click=${go((app) => moved(app, app.compare.row + 1))}>▶</button>
        <button aria-label=${base.zoomOut} title=${base.zoomOut} @click=${go((app) => zoomed(app, 1 / 1.35))}>−</button>
        <button aria-label=${base.zoomIn} title=${base.zoomIn} @click=${go((app) => zoomed(app, 1.35))}>+</button>
      </div>
      <input
        class="scrubber"
        type="range"
        min="0"
        max=${count - 1}
        aria-label=${words.cursor}
        aria-valuetext=${words.rowOf(now.row, count)}
        .value=${String(now.row)}
        @input=${(/** @type {Event} */ event) => acts.update((app) => moved(app, Number(typed(event))))}
      />
    </div>
    ${view(now, "a", words.first, diff, acts)} ${view(now, "b", words.second, diff, acts)} ${figures(diff.sides)}
  `;
}

/** Describe the first difference in a sentence. @param {Compare} now @param {Compared} diff */
function firstDifference(now, diff) {
  const { hunks } = diff;
  if (hunks.length === 0) return html`<p class="compare-told">${words.same}</p>`;
  const [hunk] = hunks;
  return html`<div class="compare-told">
    <p>${words.alikeUntil(hunk.from)} ${firstApart(now, diff, hunk)}. ${words.movedOnly(hunk.moved)}</p>
    <p class="muted">${words.differences(hunks.length, hunks.filter((one) => one.moved).length)}</p>
  </div>`;
}

/** The maximum number of differing fields to list. */
const MOST_FIELDS = 3;

/** @param {Compare} now @param {Compared} diff @param {Hunk} hunk @returns {string} */
function firstApart(now, diff, hunk) {
  const { a, b } = diff.sides;
  const [atA, atB] = [lineWithin(diff.a, hunk), lineWithin(diff.b, hunk)];
  const apart = apartIn(diff, atA, atB);
  const [one, other] = [describeEvent(a, atA, apart), describeEvent(b, atB, apart)];
  if (one.line === null || other.line === null || one.what !== other.what) return `${words.inFirst(one.what, one.moment)}; ${words.inSecond(other.what, other.moment)}`;
  const found = differing(one.line, other.line, now.by, now.exact).slice(0, MOST_FIELDS);
  return `${words.inBoth(one.what, one.moment, other.moment)}, ${found.length === 0 ? words.onceMore : words.differIn(found)}`;
}

/**
 * Return a run's first event in or after a difference, or -1 if the run has ended.
 * @param {Int32Array} lines @param {Hunk} hunk
 */
function lineWithin(lines, hunk) {
  // A difference may consist of extra events in the other run only.
  let row = hunk.from;
  while (row < lines.length && lines[row] < 0) row += 1;
  return row < lines.length ? lines[row] : -1;
}

/**
 * Return the smallest time gap around the two events, in milliseconds, so that both times get the same
 * precision.
 * @param {Compared} diff @param {number} one -1 for none @param {number} other
 */
function apartIn({ sides: { a, b } }, one, other) {
  return Math.min(one < 0 ? Infinity : apartAt(a.timeline, one), other < 0 ? Infinity : apartAt(b.timeline, other));
}

/**
 * Describe one event of a run.
 * @param {Side} side @param {number} at @param {number} apart
 * @returns {{what: string, moment: string, line: import("../log/types.d.ts").Line | null}} `line` is null if the run has ended
 */
function describeEvent({ timeline, rows }, at, apart) {
  if (at < 0) return { what: words.ended, moment: base.none, line: null };
  const line = JSON.parse(rows[at]);
  return { what: sentence(timeline.catalogue, [line]), moment: base.ms(timeline.ms[at], apart), line };
}

/**
 * Describe the differing fields of the two events at the cursor, if their descriptions do not show them.
 * @param {Compare} now @param {Compared} diff
 */
function keptApart({ row, by, exact }, diff) {
  const { a, b } = diff.sides;
  const [one, other] = [diff.a[row], diff.b[row]];
  if (one < 0 || other < 0 || diff.same[row] === 1) return [];
  const [left, right] = [JSON.parse(a.rows[one]), JSON.parse(b.rows[other])];
  const { catalogue } = a.timeline;
  return sentence(catalogue, [left]) === sentence(catalogue, [right]) ? differing(left, right, by, exact).slice(0, MOST_FIELDS) : [];
}

/** @param {Compare} now @param {"a" | "b"} which @param {string} title @param {Compared} diff @param {Acts} acts */
function view(now, which, title, diff, acts) {
  const side = diff.sides[which];
  const at = diff[which][now.row];
  const kept = keptApart(now, diff).map((one) => words.keeps(one.name, one[which]));
  const same = diff.same[now.row] === 1;
  const apart = apartIn(diff, diff.a[now.row], diff.b[now.row]);
  const pan = (/** @type {number} */ px) => acts.update((app) => panned(app, px));
  const pick = (/** @type {[number, number]} */ [px]) => acts.update((app) => moved(app, rowNear(app.compare, px)));
  const zoom = (/** @type {number} */ factor, /** @type {number} */ px) => acts.update((app) => zoomed(app, factor, px));
  return html`
    <section class="compare-view" aria-labelledby="compare-title-${which}">
      <h3 id="compare-title-${which}">${title}: ${side.title}</h3>
      <p class="compare-here ${same ? "" : "differs"}">
        <span class="chip ${same ? "" : "violation"}">${same ? `= ${words.sameHere}` : `≠ ${words.differsHere}`}</span>
        ${at < 0
          ? html`<span class="muted">${words.nothingHere}</span>`
          : html`${sentence(side.timeline.catalogue, [JSON.parse(side.rows[at])])} ${kept.map((text) => html`<strong>${text}</strong> `)}
              <span class="muted small">${base.ms(side.timeline.ms[at], apart)}, ${side.timeline.nameOf(at)}</span>`}
      </p>
      <div class="compare-canvas">
        <canvas
          id="compare-${which}"
          role="img"
          aria-label=${words.canvasLabel(title, side.title)}
          @pointerdown=${(/** @type {PointerEvent} */ event) => grabbed(event, pan, pick)}
          @wheel=${{ handleEvent: (/** @type {WheelEvent} */ event) => wheeled(event, pan, zoom), passive: false }}
        ></canvas>
      </div>
    </section>
  `;
}

/* --- figures ----------------------------------------------------------------------------------- */

const figuresFor = remembering(figuresOf);

/** @param {{a: Side, b: Side}} sides */
function figures({ a, b }) {
  const hasSizes = a.timeline.quorums !== null || b.timeline.quorums !== null;
  const [own, other] = [a, b].map(({ timeline }) => [
    ...(hasSizes ? [[base.quorumSizes, sizesText(timeline) || words.majorities]] : []),
    ...figuresFor(timeline),
  ]);
  return html`
    <div class="scroll-x" role="region" tabindex="0" aria-label=${words.figures}>
      <table class="compare-figures">
        <caption>
          ${words.figures}
        </caption>
        <thead>
          <tr>
            <th scope="col">${words.figure}</th>
            <th scope="col">${words.first}</th>
            <th scope="col">${words.second}</th>
          </tr>
        </thead>
        <tbody>
          ${own.map(([name, value], place) => {
            const differs = value !== other[place][1];
            return html`<tr class=${differs ? "differs" : ""}>
              <th scope="row">${name}</th>
              <td>${value}</td>
              <td>${other[place][1]} ${differs ? html`<span role="img" aria-label=${words.differs}>≠</span>` : nothing}</td>
            </tr>`;
          })}
        </tbody>
      </table>
    </div>
  `;
}
