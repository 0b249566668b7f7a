// The views of the Live cluster section: the controls beside the title, the start card and the status line.

/** @import {App} from "../state/app.js" */
/** @import {Live, LiveInfo} from "../state/live.js" */

import { typed } from "../utils/field.js";
import { stateAt } from "../log/timeline.js";
import { variantOptions } from "../sandbox/view.js";
import { sandbox as forms } from "../sandbox/words.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { prose } from "../utils/prose.js";
import { keyMomentsOf } from "../ring/key_moments/index.js";
import { isAtEnd, slotExit } from "../state/app.js";
import { isFollowing } from "../state/playback.js";
import { timeOf } from "../spacetime/time.js";
import { words } from "../words.js";
import { describeCluster } from "./status.js";
import { live as texts } from "./words.js";

/** @typedef {{begin: () => void, choose: (choice: Live["choice"]) => void, open: (run: string) => void}} StartActs */

/** @param {App} app @param {StartActs & {end: () => void, goLive: () => void}} act */
export function liveBeside(app, act) {
  const { live, timeline } = app;
  if (timeline === null) return nothing;
  const going = live.info?.run != null && live.ended === null;
  // Ending a long run takes a while, so every tab shows the server's progress message.
  const busy = live.info?.state === "ending" ? live.info.why : live.busy;
  return html`
    ${endedNotice(app, act)}
    <span class="chip">${texts.events(timeline.multi?.run.log.length ?? timeline.length)}</span>
    ${going ? now(app, act) : nothing}
    ${busy !== null
      ? html`<span class="muted small" role="status">${busy}</span>`
      : going
        ? live.token ? html`<button data-action="end-run" @click=${act.end}>${live.info?.stops_nodes ? texts.endAndStop : texts.end}</button>` : nothing
        : live.info?.available && live.token ? html`<button class="primary" data-action="begin-run" @click=${act.begin}>${beginLabel(live.info)}</button>` : nothing}
    ${going && live.info?.warning ? html`<p class="small notice outdated" role="status">${prose(live.info.warning)}</p>` : nothing}
    ${app.details || live.ended !== null ? nothing : partNotice(live.info?.part, "small")}
  `;
}

/** Say that the run has ended, and offer the choices for the next one. @param {App} app @param {StartActs} act */
function endedNotice(app, act) {
  const { ended, ending, atEnd } = app.live;
  if (ended === null) return nothing;
  const open = html`<button class="link" data-action="open-run" @click=${() => act.open(ended)}>${texts.open}</button>`;
  return html`<div class="ended" data-run=${ended}>
    <p role="status">${texts.ended[ending](ended)} ${ending === "unsaved" ? nothing : open}</p>
    ${atEnd.stops_nodes ? html`<p data-stopped>${texts.stopped} ${prose(atEnd.restart_hint ?? "")}</p>` : nothing}
    ${app.live.info?.has_choice && app.live.token ? html`<p class="muted small throwaway">${texts.throwaway}</p>` : nothing}
    ${choices(app, act.choose)}
  </div>`;
}

/**
 * Say which part of a long run is shown. On the stage it is no card, because a card would cover the caption.
 * @param {LiveInfo["part"]} part @param {string} style
 */
function partNotice(part, style) {
  return part === undefined ? nothing : html`<p class="${style} part" role="status" data-part=${part.number}>${texts.part(part)} <strong>${texts.earlier[part.verdict] ?? nothing}</strong></p>`;
}

/** Say why a tab without the token has no commands. @param {App} app @param {string} style */
export const readOnlyNotice = ({ live }, style) => (live.token ? nothing : html`<p class="${style} read-only">${texts.noToken}</p>`);

/** @param {LiveInfo | null} info */
function beginLabel(info) {
  return info?.world === "local" ? texts.beginLocal(info.members?.length ?? 0) : texts.begin;
}

/** Return why the picture shows an earlier state than the cluster's, or null if it does not. @param {App} app */
function lagOf(app) {
  if (app.timeline === null || isAtEnd(app)) return null;
  if (!isFollowing(app)) return "rewound";
  // Resent messages keep arriving while a node is paused, but they change nothing.
  const hasNews = app.cursor < (keyMomentsOf(app).at(-1)?.stopAt ?? 0) || slotExit(app) !== null;
  return hasNews ? "catchingUp" : null;
}

/** @param {App} app @param {{goLive: () => void}} act */
function now(app, act) {
  const { live, timeline } = app;
  if (live.feed === "connecting" || live.feed === "lost") {
    return html`<span class="chip warn" role="status" data-feed=${live.feed}>${live.feed === "lost" ? texts.lost : texts.connecting}</span>`;
  }
  if (isFollowing(app)) return html`<span class="chip now"><span class="dot" aria-hidden="true"></span>${texts.live}</span>`;
  return html`
    <span class="chip" data-feed="behind">${texts.behind(timeline === null ? words.ms(0) : timeOf(timeline, Math.max(app.cursor, 0)))}</span>
    <button class="primary go-live" aria-keyshortcuts=${app.shortcuts ? "g" : nothing} @click=${act.goLive}>${texts.goLive} ${app.shortcuts ? html`<kbd>g</kbd>` : nothing}</button>
  `;
}

/** The protocol and the variant of the next run, if the server creates its nodes. @param {App} app @param {(choice: Live["choice"]) => void} choose */
function choices(app, choose) {
  const { info, choice, token } = app.live;
  if (!info?.has_choice || !token) return nothing;
  const protocol = choice.protocol ?? info.protocol ?? "single";
  /** @type {(name: string, label: string, chosen: string, options: [string, string][], change: (value: string) => void) => unknown} */
  const select = (name, label, chosen, options, change) => html`<span class="field">
    <label class="muted" for="live-${name}">${label}</label>
    <select id="live-${name}" @change=${(/** @type {Event} */ event) => change(typed(event))}>
      ${options.map(([value, text]) => html`<option value=${value} .selected=${value === chosen}>${text}</option>`)}
    </select>
  </span>`;
  const chooseVariant = (/** @type {string} */ variant) => choose({ protocol, variant: variant || undefined });
  return html`<div class="form live-choice">
    ${select("protocol", forms.protocol, protocol, Object.entries(forms.protocols), (value) => choose({ protocol: value }))}
    ${protocol === "multi" ? select("variant", forms.variant, choice.variant ?? "", [["", forms.correct], ...variantOptions(app, protocol)], chooseVariant) : nothing}
  </div>`;
}

/** @param {App} app @param {StartActs} act */
export function liveStage(app, act) {
  const { live, timeline } = app;
  const { info, busy, ended, token } = live;
  // With a run on the stage, the notice is beside it.
  if (ended !== null) return timeline === null ? html`<section class="card start">${endedNotice(app, act)}</section>` : nothing;
  if (timeline !== null) {
    // The stage has these notices beside and below the ring.
    return app.details ? [partNotice(info?.part, "card"), readOnlyNotice(app, "card notice")] : nothing;
  }
  const waits = info === null ? texts.asking : (busy ?? (info.run ? texts.waiting : null));
  const begin = token ? html`<button class="primary" data-action="begin-run" @click=${act.begin}>${beginLabel(info)}</button>` : readOnlyNotice(app, "notice");
  return html`
    <section class="card start" aria-labelledby="live-title" data-world=${info?.world ?? nothing} data-nodes=${info?.members?.length ?? nothing}>
      <h2 id="live-title">${texts.startTitle}</h2>
      <p>${texts.startHow}</p>
      ${info === null ? nothing : html`<p class=${info.available ? "muted" : "notice"}>${prose(info.why)}</p>`}
      ${waits !== null ? html`<p class="muted" role="status"><progress aria-hidden="true"></progress> ${waits}</p>` : info?.available ? html`${choices(app, act.choose)} ${begin}` : nothing}
    </section>
  `;
}

/** Render the present state of the live cluster, whichever moment the stage shows. @param {App} app */
export function statusLine(app) {
  const { mode, live: { info, ended, feed }, timeline, command } = app;
  if (mode !== "live" || !info?.run || ended !== null || feed === "lost" || timeline === null) return nothing;
  const { members = [], down = [], paused = [] } = info;
  const running = members.filter((node) => !down.includes(node) && !paused.includes(node));
  const role = (/** @type {string} */ node) => timeline.multi?.run.log.replicas.nodeAt(node, Infinity);
  const voters = timeline.multi?.run.log.replicas.voters.at(Infinity) ?? members;
  const { hasMajority, text } = describeCluster({
    members: voters,
    hasSpares: voters.length < members.length,
    voters: running.filter((node) => voters.includes(node) && (role(node)?.replaced ?? "new") === "new"),
    cuts: stateAt(timeline, timeline.length - 1).cuts,
    leaders: info.protocol === "multi" ? running.filter((node) => role(node)?.leads) : null,
    heldCount: info.held_count ?? null,
  });
  const pending = command.sent.find(({ state }) => state === "pending");
  const lag = app.details ? null : lagOf(app);
  // The lag is outside the live region, which would otherwise repeat the whole line whenever events arrive.
  return html`<p class="live-status" data-majority=${hasMajority}>
    ${lag === null || pending !== undefined ? nothing : html`<strong data-lag=${lag}>${texts.status[lag]}</strong>`}
    <span role="status">${pending === undefined ? text : html`<progress aria-hidden="true"></progress> ${texts.status.pending(pending.text)}`}</span>
  </p>`;
}
