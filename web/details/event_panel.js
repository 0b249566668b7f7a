// Describes the current event: its sentence, state changes, causes and effects. Also shows a selected
// message with its sender and receiver.

/** @import {App} from "../state/app.js" */
/** @import {Line, State} from "../log/types.d.ts" */
/** @import {Timeline, Flight} from "../log/timeline.js" */

import { withEarlierState } from "../log/earlier_state.js";
import { equal } from "../log/lines.js";
import { sentence } from "../log/narration.js";
import { instanceOf } from "../log/reducer.js";
import { pointsAt } from "../state/app.js";
import { isFollowing } from "../state/playback.js";
import { neighbours, restOf, stateAt } from "../log/timeline.js";
import { shortText } from "../log/values.js";
import { reworded } from "../log/quorum_wording.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { nothingYet } from "./verdict_panel.js";
import { wordPicture } from "../spacetime/signs.js";
import { timeOf } from "../spacetime/time.js";
import { words } from "../words.js";
import { shortList } from "./short_list.js";
import { detailWords } from "./words.js";

/** An event's further effects are collapsed. */
const EFFECTS_SHOWN = 4;

/** @typedef {{go: (at: number) => void, unselect: () => void, hush: () => void, message: (flight: number) => unknown}} EventPanelActs `hush`: hide later events again */

/** Return whether the run asks for a prediction at the cursor. @param {App} app */
export function asksNow({ timeline, cursor, mode }) {
  return mode !== "live" && mode !== "sandbox" && timeline !== null && Boolean(timeline.run?.predict) && timeline.eventOf(Math.max(cursor, 0)) === "run_started";
}

/** Return whether later events are drawn. They are hidden during a prediction unless the user shows them. @param {App} app */
export function seesFuture(app) {
  return app.future && (app.peeked || !asksNow(app));
}

/** @param {App} app @param {EventPanelActs} act */
export function eventPanel(app, act) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const at = describedAt(app);
  const line = timeline.line(at);
  const points = pointsAt(app, at);
  const { run } = timeline;
  return html`
    <section class="happening" aria-labelledby="now-title">
      <h2 class="row" id="now-title">
        ${words.eventTitle(timeOf(timeline, at))}
        <span class="muted">${words.eventOf(at, timeline.length)}</span>
        ${points.map((kind) => html`<span class="chip point ${kind}">${wordPicture(kind)} ${reworded(timeline, words.points[kind])}</span> `)}
      </h2>
      <p class="sentence">${currentSentence(app)}</p>
      ${app.selected < 0 ? nothing : message(app, timeline.flight(app.selected), act)}
      <div class="detail" role="region" aria-label=${words.detailLabel} tabindex="0">
        ${consequence(timeline, at)} ${whys(timeline, at, act.go)}
        ${line.event === "run_started" && run?.predict
          ? html`<p class="predict">
              <strong>${words.predict}</strong> ${run.predict}
              ${!asksNow(app) ? nothing : seesFuture(app) ? html`<button class="link" @click=${act.hush}>${words.guessFirst}</button>` : html`<span class="muted">${words.hiddenFirst}</span>`}
            </p>`
          : nothing}
        ${reasons(timeline, at, act.go)}
      </div>
    </section>
  `;
}

/** How many events a live view searches backwards for one to describe. */
const LOOK_BACK = 400;

/**
 * Return the event to describe: the cursor's, or while following a live run, the newest that is not a
 * timer or a disk write.
 * @param {App} app
 */
export function describedAt(app) {
  const { timeline, cursor } = app;
  if (!isFollowing(app) || timeline === null) return cursor;
  for (let at = cursor; at > Math.max(cursor - LOOK_BACK, -1); at -= 1) if (timeline.level(at) !== "quiet") return at;
  return cursor;
}

/**
 * Return the sentence for the cursor. An idle new cluster gets its own, because its last event only
 * resets the message filters.
 * @param {App} app
 */
export function currentSentence(app) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const at = describedAt(app);
  const started = at >= restOf(timeline) && ["gate_changed", "log_closed"].includes(timeline.eventOf(at)) && nothingYet(app);
  return started ? words.atRest : sentenceAt(timeline, at);
}

/**
 * Return the sentence for an event. For a broadcast, it covers all its messages sent so far.
 * @param {Timeline} timeline @param {number} at
 */
export function sentenceAt(timeline, at) {
  const head = timeline.head[at];
  const run = [];
  for (let other = head; other <= at; other += 1) if (timeline.head[other] === head) run.push(timeline.narratedLine(other));
  return sentence(timeline.catalogue, run);
}

/** Return the first significant event that a received message causes at its node. @param {Timeline} timeline @param {number} at */
function decisionOf(timeline, at) {
  if (!timeline.eventOf(at).endsWith("_received")) return undefined;
  return neighbours(timeline, at).leadsTo.find((next) => timeline.level(next) !== "quiet");
}

/**
 * Show what a received message caused its node to do, because "receives a message" alone explains
 * nothing.
 * @param {Timeline} timeline @param {number} at
 */
function consequence(timeline, at) {
  const decided = decisionOf(timeline, at);
  if (decided === undefined) return nothing;
  return html`<p class="so"><span class="muted">${words.so}</span> ${sentenceAt(timeline, decided)}</p>`;
}

/**
 * Show the checker's explanations of an event.
 * @param {Timeline} timeline @param {number} at @param {(at: number) => void} go
 */
function whys(timeline, at, go) {
  const found = timeline.why?.get(at) ?? [];
  if (found.length === 0) return nothing;
  // If a rule is violated, the rules that hold do not justify the event.
  const broken = found.filter((why) => !why.ok);
  const justified = broken.length === 0 ? words.why : words.whyBeside;
  return html`
    <ul class="plain whys">
      ${[...broken, ...found.filter((why) => why.ok)].map(
        (why) => html`<li class=${why.ok ? (broken.length === 0 ? "" : "beside") : "unjustified"}>
          <span class="why-mark">${why.ok ? justified : (words.whyBroken[why.rule ?? ""] ?? words.whyNot)}</span> ${why.sentence}
          ${why.events.map((name) => {
            const place = timeline.at(name);
            return place < 0 || place === at ? nothing : html` <button class="link evidence-link" title=${sentenceAt(timeline, place)} @click=${() => go(place)}>${name}</button>`;
          })}
        </li>`,
      )}
    </ul>
  `;
}

/** @param {Line} line */
function changes(line) {
  const changed = differences(line);
  if (changed.length === 0 && line.ignored === undefined) return nothing;
  return html`<div class="changes">
    <h3>${words.changed}</h3>
    <ul class="plain">
      ${line.ignored === undefined ? nothing : html`<li>${words.nothingChanged}: ${line.ignored}</li>`}
      ${changed.map(([name, was, is]) => html`<li>${name} ${was} → <strong>${is}</strong></li>`)}
    </ul>
  </div>`;
}

/**
 * What a step changed in its node's memory.
 * @param {Line} line @returns {[string, string, string][]}
 */
function differences(line) {
  /** @type {[string, string, string][]} */
  const found = [];
  for (const [path, name] of Object.entries(words.roles)) {
    const [role, field] = path.split(".");
    const [was, is] = [line.before?.[role]?.[field], line.after?.[role]?.[field]];
    if (line.after?.[role] === undefined || equal(was, is)) continue;
    found.push([name, shown(was), shown(is)]);
  }
  return found;
}

/** Nested fields of other implementations are shown up to this depth. */
const DEEPEST = 4;

/**
 * Format a field of a node's memory. The log format does not define the state of proposers and
 * learners, so any shape is accepted.
 * @param {any} field @param {number} [depth] @returns {string}
 */
function shown(field, depth = 0) {
  if (field === null || field === undefined || field === "0.n0") return words.none;
  if (typeof field !== "object") return String(field);
  if (depth >= DEEPEST) return "…";
  if (Array.isArray(field)) return field.length === 0 ? words.none : field.map((one) => shown(one, depth + 1)).join(", ");
  if (typeof field.node === "string") return field.node;
  if (isValue(field)) return shortText(field);
  if (isValue(field.value) && typeof field.ballot === "string") {
    const by = isNames(field.acceptors) ? ` (${words.joined(field.acceptors)})` : "";
    return `${shortText(field.value)} ${words.at(field.ballot)}${by}`;
  }
  return Object.entries(field)
    .map(([name, one]) => `${name}: ${shown(one, depth + 1)}`)
    .join(", ");
}

/** @param {any} field @returns {field is import("../log/types.d.ts").Value} */
function isValue(field) {
  return typeof field === "string" || (Number.isInteger(field?.bytes) && typeof field.sha256 === "string");
}

/** @param {any} field @returns {field is string[]} */
function isNames(field) {
  return Array.isArray(field) && field.every((one) => typeof one === "string");
}

/** @param {Timeline} timeline @param {number} cursor @param {(at: number) => void} go */
function reasons(timeline, cursor, go) {
  const { because, leadsTo } = neighbours(timeline, cursor);
  /** One entry for each broadcast. */
  const decided = decisionOf(timeline, cursor);
  const decisionHead = decided === undefined ? -1 : timeline.head[decided];
  const heads = [...new Map(leadsTo.map((at) => [timeline.head[at], at])).values()].filter((at) => timeline.head[at] !== decisionHead);
  const link = (/** @type {number} */ at) =>
    html`<li><button class="link" @click=${() => go(at)}>${sentenceAt(timeline, at)}</button></li>`;
  return html`
    <div class="reasons">
      ${changes(timeline.line(cursor))}
      ${because < 0 ? nothing : html`<div><h3>${words.because}</h3><ul class="plain">${link(because)}</ul></div>`}
      ${heads.length === 0 ? nothing : html`<div><h3>${words.leadsTo}</h3>${shortList(heads.map(link), EFFECTS_SHOWN, detailWords.moreEvents)}</div>`}
    </div>
  `;
}

/** @param {App} app @param {Flight} flight @param {EventPanelActs} act */
function message(app, flight, act) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const ended = flight.fate === "open" ? -1 : flight.ended;
  return html`
    <section class="message" aria-labelledby="message-title">
      <h3 id="message-title">
        ${words.messageTitle(words.messageName(flight), flight.source, flight.to)}
        <span class="muted">${flight.ballot ?? ""} ${flight.id}</span>
      </h3>
      <button class="close" aria-label=${words.closeMessage} @click=${act.unselect}>✕</button>
      <div class="ends columns">
        ${end(timeline, words.sent, flight.source, flight.sent, flight, act.go)}
        ${ended < 0
          ? html`<p class="muted">${words.fates.open}.</p>`
          : end(timeline, words.fates[flight.fate], flight.to, ended, flight, act.go)}
      </div>
      ${timeline.faults?.outlastsCut(flight) ? html`<p data-outlasts-cut>${words.outlastedCut}</p>` : nothing}
      ${act.message(app.selected)}
    </section>
  `;
}

/**
 * One end of a message: its event, and the node's state before and after.
 * @param {Timeline} timeline @param {string} title @param {string} node @param {number} at
 * @param {Flight} flight @param {(at: number) => void} go
 */
function end(timeline, title, node, at, flight, go) {
  // For a reply, the sender's state changed when it received the request.
  const cause = title === words.sent ? neighbours(timeline, at).because : at;
  const [before, after] = [(cause < 0 ? at : cause) - 1, at].map((one) =>
    withEarlierState(timeline, stateAt(timeline, one), flight.instance ?? 0),
  );
  const rows = /** @type {[string, (state: State) => string][]} */ ([
    [words.promised, (state) => shown(memoryOf(state, flight.instance, node)?.promised)],
    [words.accepted, (state) => shown(memoryOf(state, flight.instance, node)?.accepted)],
    [words.phase, (state) => shown(proposerOf(state, flight.instance, node))],
  ]);
  return html`
    <div>
      <button class="link" @click=${() => go(at)}>${title}</button>
      <span class="muted">${words.eventOf(at, timeline.length)}, ${timeOf(timeline, at)}</span>
      <table class="small">
        <thead>
          <tr><th scope="col">${node}</th><th scope="col">${words.before}</th><th scope="col">${words.after}</th></tr>
        </thead>
        <tbody>
          ${rows.map(([name, show]) => {
            const [was, is] = [show(before), show(after)];
            return html`<tr><th scope="row">${name}</th><td>${was}</td><td>${was === is ? is : html`<strong>${is}</strong>`}</td></tr>`;
          })}
        </tbody>
      </table>
      <p class="small muted">${timeline.nameOf(at)}</p>
    </div>
  `;
}

/** @param {State} state @param {number | null} instance @param {string} node */
function memoryOf(state, instance, node) {
  return instance === null ? null : instanceOf(state, instance).acceptors[node]?.memory;
}

/** @param {State} state @param {number | null} instance @param {string} node */
function proposerOf(state, instance, node) {
  const view = instance === null ? undefined : instanceOf(state, instance).proposers[node];
  return view === undefined ? null : `${shown(view.phase)} ${view.ballot === "0.n0" ? "" : shown(view.ballot)}`;
}
