// The views of a scenario that Live cluster watches: its status line, its stop, and the other scenarios.

/** @import {App} from "../state/app.js" */
/** @import {Announced} from "../state/live.js" */

import { scenarioParts } from "../ring/key_moments/captions.js";
import { eventMomentsOf } from "../ring/key_moments/index.js";
import { styledParts } from "../ring/parts.js";
import { isAtEnd } from "../state/app.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { hasReachedStop } from "./scenarios.js";
import { live as liveTexts, scenario as texts } from "./words.js";

/**
 * @typedef {object} ScenarioActs
 * @property {() => void} goLive jump to the newest event
 * @property {() => void} leave return to live commands
 * @property {(scenario: Announced) => void} watch
 * @property {(run: string) => void} open open a saved run
 */

/** Describe what a scenario does now, or how it ended. @param {Announced} scenario */
function describe({ scenario, state, result, world, members }) {
  if (state === "running") return texts.running(scenario, world, members.length);
  if (state === "silent") return texts.silent(scenario);
  if (!result) return texts.unsaved(scenario);
  const verdict = texts.verdicts[result.verdict];
  if (result.is_interrupted) return `${texts.interrupted(scenario)} ${verdict}`;
  if (result.failure !== null) return `${texts.failed(scenario, result.failure)} ${verdict}`;
  const sentences = [texts.ended(scenario), verdict];
  if (result.unmet_count > 0) sentences.push(texts.unmet(result.unmet_count));
  else if (result.verdict === "ok" && result.exit_code !== 0) sentences.push(texts.otherCheckFailed);
  return sentences.join(" ");
}

/** After one of these key moments, such as a `docker kill` during a stop, the stop's sentence may be out of date. */
const OUTDATES_STOP = new Set(["kill", "restart", "pause", "resume", "partition", "heal", "violation"]);

/** Render a stop's sentence as the headline, which outlasts the nodes' retries. Return null elsewhere. @param {App} app */
export function stopHeadline(app) {
  const { timeline, cursor, live } = app;
  if (timeline === null || live.stop === null || !hasReachedStop(app)) return null;
  const since = eventMomentsOf(app).filter(({ at }) => at > (timeline.steps.at(-1) ?? Infinity) && at <= cursor);
  if (since.some(({ kind }) => OUTDATES_STOP.has(kind))) return null;
  return html`<span data-stop>${styledParts(timeline, scenarioParts(timeline, live.stop))}</span>`;
}

/** Render the present state of the watched scenario, whichever moment the stage shows. @param {App} app @param {ScenarioActs} act */
export function scenarioStatus(app, act) {
  const { watched, stop, feed, busy, info, hasNewCommand } = app.live;
  if (watched === null) return nothing;
  const { state, result } = watched;
  const isBehind = app.timeline !== null && !isAtEnd(app);
  const waits = state === "running" && stop !== null;
  const present = waits ? texts.waits(watched.scenario) : describe(watched);
  const skip = html`<button data-action="skip-to-now" @click=${act.goLive}>${texts.skip}</button>`;
  const open = html`<button data-action="open-run" @click=${() => act.open(watched.run)}>${liveTexts.open}</button>`;
  const leaveLabel = hasNewCommand ? texts.follow : texts.leave;
  const leave = html`<button class="primary" data-action="leave-scenario" @click=${act.leave}>${leaveLabel}</button>`;
  const buttons = [
    isBehind ? skip : nothing,
    result ? open : nothing,
    state !== "running" || info?.run ? leave : nothing,
  ];
  return html`<div class="watched" data-scenario=${watched.scenario} data-state=${state} data-result=${result?.verdict ?? nothing}>
    <p class="live-status">
      ${isBehind ? html`<strong data-lag="behind">${texts.behind}</strong>` : nothing}
      <span role="status">
        ${feed === "lost" ? liveTexts.cutOff : present}
        ${watched.is_truncated ? texts.truncated : nothing}
        ${hasNewCommand ? html`<strong data-new-command>${texts.newCommand}</strong>` : nothing}
      </span>
    </p>
    <div class="row">${busy === null ? buttons : html`<span class="muted" role="status">${busy}</span>`}</div>
  </div>`;
}

/** Offer the scenarios that run elsewhere. Beside a watched one, also offer those that have ended. @param {App} app @param {ScenarioActs} act */
export function otherScenarios({ live: { scenarios, watched } }, act) {
  const others = scenarios.filter(({ id }) => id !== watched?.id);
  const running = others.filter(({ state }) => state === "running");
  const earlier = watched === null ? [] : others.filter(({ state }) => state !== "running");
  const offer = (/** @type {Announced} */ one) => html`<p class="small other-scenario" data-scenario=${one.scenario}>
    ${describe(one)} <button class="link" data-action="watch-scenario" @click=${() => act.watch(one)}>${texts.watch}</button>
  </p>`;
  const list = html`<details class="small other-scenario"><summary>${texts.others(earlier.length)}</summary>${earlier.map(offer)}</details>`;
  return [running.map(offer), earlier.length === 0 ? nothing : list];
}
