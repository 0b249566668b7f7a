// The stage: the ring on the left, the caption and the algorithm panel on the right, and the key
// moments below. ring.js draws the inside of the ring.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Violation} from "../log/verdict.js" */
/** @import {KeyMoment} from "./key_moments/key_moment.js" */

import { narrate } from "../log/narration.js";
import { overlapWarning, sizesText } from "../log/quorum_wording.js";
import { stateAt } from "../log/timeline.js";
import { slotExit } from "../state/app.js";
import { isSimplified } from "../state/challenges.js";
import { isAdvancing } from "../state/cursor.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { words } from "../words.js";
import { describeCuts } from "./partitions.js";
import { styledParts } from "./parts.js";
import { violationAt, provedBy } from "./proofs.js";
import { shownKeyMoment } from "./shown_instance.js";
import { speedControl } from "./speed.js";
import { strip } from "./strip.js";
import { captionOf } from "./key_moments/captions.js";
import { keyMomentIndexAt, keyMomentsOf } from "./key_moments/index.js";
import { stage as texts } from "./words.js";

/**
 * @typedef {object} StageActs
 * @property {(moment: KeyMoment) => void} goToKeyMoment
 * @property {(at: number) => void} proof go to an event that is evidence of a violation; the violation stays selected
 * @property {() => void} back
 * @property {() => void} next
 * @property {() => void} play
 * @property {() => void} why
 * @property {(direction: 1 | -1) => void} speed play slower or faster
 * @property {(app: App, hasRoom: boolean) => unknown} algorithm render the algorithm's dialog, and its panel if there is room
 * @property {(app: App) => boolean} heals whether there is a partition that the user can heal
 * @property {(event: PointerEvent) => void} down a pointer is pressed on the ring
 */

/**
 * @param {App} app @param {StageActs} act
 * @param {{picker: unknown, grid: unknown, gridPlace: string, clients: unknown, headline: unknown, aside: unknown, challenge: unknown, menu: unknown, disk: unknown, controls: unknown, hint: string, beside: unknown}} more
 *   `picker` and `grid` select a Multi-Paxos slot, `gridPlace` is "beside" or "below" the ring unless a guide draws the grid,
 *   `clients` is beside the buttons, `headline` replaces the caption's text unless it is null, `aside` replaces the caption, `challenge` is above it, `menu` opens at the selection, `disk` replaces the algorithm panel and the grid beside the ring, `controls` are below the ring, `hint` is below the buttons, and `beside` is at the bottom
 */
export function stage(app, act, { picker, grid, gridPlace, clients, headline, aside, challenge, menu, disk, controls, hint, beside }) {
  // A challenge's card then has the toolbar.
  const unlessSimplified = (/** @type {unknown} */ part) => (isSimplified(app) ? nothing : part);
  return layout({
    isLoading: false,
    ring: html`
      <div class="ring">
        <svg id="ring" role="group" aria-label=${ringName(app)} @pointerdown=${act.down} @keydown=${entered}></svg>
        ${unlessSimplified(picker)}
        ${menu === nothing ? nothing : html`<div id="at" class="at" role="dialog" aria-label=${texts.commands} tabindex="-1">${menu}</div>`}
        ${unlessSimplified(controls)}
      </div>
      ${gridPlace === "below" && grid !== nothing ? html`<div class="below-ring">${grid}</div>` : nothing}
    `,
    aboveCaption: aside === nothing ? challenge : nothing,
    caption: aside === nothing ? sentence(app, act, hint || (act.heals(app) ? texts.healHow : ""), clients, headline) : aside,
    belowCaption: html`${gridPlace === "beside" && disk === nothing ? grid : nothing} ${disk} ${act.algorithm(app, disk === nothing)} <div class="beside">${unlessSimplified([guessed(app.timeline), quorumSizes(app.timeline), beside])}</div>`,
    foot: unlessSimplified(html`<div class="stage-foot" ?data-idle=${isIdle(app)}>${strip(app, act)} ${app.details ? nothing : speedControl(app, act.speed)}</div>`),
  });
}

/** @param {App} app */
const isOwnCluster = ({ mode }) => mode === "live" || mode === "sandbox";

/** A sandbox or a live cluster has nothing to play until the user gives a command. @param {App} app */
const isIdle = (app) => isOwnCluster(app) && keyMomentsOf(app).length === 1;

/** Return the ring's accessible name, which says which nodes vote and which cannot reach each other. @param {App} app */
function ringName({ timeline, cursor }) {
  const { members, cuts } = stateAt(/** @type {Timeline} */ (timeline), cursor);
  const voters = timeline?.multi?.hasSpares ? [timeline.multi.votersText(cursor)] : [];
  return [words.ringLabel, ...voters, ...describeCuts(members, cuts).map((text) => `${text}.`)].join(" ");
}

/** Render the stage of a run that is still loading. @param {unknown} caption any text that does not depend on the run */
export function loadingStage(caption) {
  return layout({ isLoading: true, ring: html`<div class="ring" aria-hidden="true"></div>`, caption });
}

/**
 * Both stages use this one template, so that a guide's elements survive when its run arrives.
 * Replacing them would lose the keyboard focus, and any click that is in progress.
 * @param {{isLoading: boolean, ring: unknown, aboveCaption?: unknown, caption: unknown, belowCaption?: unknown, foot?: unknown}} parts
 */
function layout({ isLoading, ring, aboveCaption = nothing, caption, belowCaption = nothing, foot = nothing }) {
  return html`
    <section class=${isLoading ? "show waits" : "show"} aria-label=${isLoading ? nothing : texts.label}>
      ${ring}
      <div class="says">${aboveCaption}${caption} ${belowCaption}</div>
      ${foot}
    </section>
  `;
}

/** For a run recorded from network traffic, say which state is inferred. @param {Timeline | null} timeline */
function guessed(timeline) {
  // The verdict of a later part of a Multi-Paxos run is partial too, but all its events come from the nodes.
  if (!timeline?.witnessed || timeline.multi) return nothing;
  return html`<p class="guessed muted small">${words.fromTheWire(timeline.members.filter((node) => timeline.witnessedAs(node) === "played"))}</p>`;
}

/** Show a run's quorum sizes, unless it uses majorities. @param {Timeline | null} timeline */
function quorumSizes(timeline) {
  if (!timeline?.quorums) return nothing;
  const warning = overlapWarning(timeline.quorums, timeline.members.length);
  return html`<p class="small" data-quorums=${timeline.quorums.join(",")}>
    <strong>${words.quorumSizes}:</strong> ${sizesText(timeline)}.
    ${warning === "" ? nothing : html`<span class="bad" data-warning>${warning}</span>`}
  </p>`;
}

/** Enter clicks the focused element of the ring. Space is left for play and pause. @param {KeyboardEvent} event */
function entered({ key, target }) {
  if (key === "Enter") target?.dispatchEvent(new MouseEvent("click"));
}

/** @param {App} app @param {StageActs} act @param {string} hint @param {unknown} clients @param {unknown} headline */
function sentence(app, act, hint, clients, headline) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const moments = keyMomentsOf(app);
  const place = keyMomentIndexAt(app, app.cursor);
  const caption = captionOf(app, shownKeyMoment(app));
  const violation = violationAt(app);
  const predict = timeline.run?.predict;
  const last = place === moments.length - 1 && app.cursor >= moments[place].stopAt && slotExit(app) === null;
  const first = place === 0 && app.cursor <= moments[0].stopAt && (app.staysInSlot || !timeline.multi?.keyMomentInOtherSlot(app, -1));
  const asks = place === 0 && predict && !isOwnCluster(app) && (timeline.multi === null || timeline.multi.run.log.rankOf(timeline.multi.slot) === 0);
  const preview = partitionPreview(app, timeline.members);
  const say = html`<p class="say" id="say" data-kind=${caption.kind} ?data-idle=${isIdle(app) && preview === null}><span>${preview ?? headline ?? styledParts(timeline, caption.parts)}</span></p>`;
  if (isSimplified(app)) return say;
  return html`
    ${say}
    <div class="go" ?hidden=${isIdle(app)}>
      <button ?disabled=${first} @click=${act.back}>${texts.back}</button>
      <button class="primary" @click=${act.play}>${isAdvancing(app) ? texts.pause : last ? texts.again : violation === null ? texts.play : texts.goOn}</button>
      <button ?disabled=${last} @click=${act.next}>${texts.next}</button>
      ${caption.why.length === 0 || asks ? nothing : html`<button class="quiet" aria-expanded=${app.why} @click=${act.why}>${texts.why}</button>`}
      ${clients}
    </div>
    <div class="more" tabindex=${violation === null && (asks || app.why) ? 0 : nothing}>
      ${violation !== null
        ? proofs(timeline, violation, act)
        : asks
          ? html`<p><strong>${words.predict}</strong> ${predict}</p>`
          : app.why
            ? html`<p>${styledParts(timeline, caption.why)}</p>`
            : hint}
    </div>
  `;
}

/** Describe the partition that the user is drawing or marking, or return null. @param {App} app @param {string[]} members */
export function partitionPreview({ command: { line }, picked }, members) {
  const side = line?.side ?? picked;
  if (line === null && side.length === 0) return null;
  const other = members.filter((node) => !side.includes(node));
  if (side.length === 0 || other.length === 0) return words.crossToSplit;
  return line === null ? words.pressToSplit(side, other) : words.splitWouldBe(side, other);
}

/** @param {Timeline} timeline @param {Violation} violation @param {StageActs} act */
function proofs(timeline, violation, act) {
  return html`<ol class="plain proofs">
    ${provedBy(timeline, violation).map(
      ({ at, text }, index) => html`<li>
        <button @click=${() => act.proof(at)}><span class="number" aria-hidden="true">${index + 1}</span> <span>${text ?? narrate(timeline.catalogue, timeline.narratedLine(at))}</span></button>
      </li>`,
    )}
  </ol>`;
}
