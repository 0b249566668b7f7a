// The Verdict panel: the result of each rule at the cursor, each violation with its evidence, and a
// link to the shortest counterexample.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Quoted, Verdict, Violation} from "../log/verdict.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { narrate } from "../log/narration.js";
import { violationAfter, violationsUpTo } from "../log/timeline.js";
import { proofOf, runVerdictOf, standingOf } from "../log/verdict.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { words } from "../words.js";

/** @typedef {"ok" | "violated" | "unknown" | "checking"} Mark */

/**
 * Return the results at the cursor. A rule counts as violated from its violation onwards. Agreement
 * also does if two values are chosen in a part that is not checked yet. The `mark` of a live run
 * describes the whole run so far, because its picture may be behind the cluster.
 * @param {App} app
 * @returns {{mark: Mark | "", broken: Map<string, Violation>, violations: Violation[], disagree: boolean, over: boolean}}
 */
export function marksAt(app) {
  const { timeline, cursor, mode, live } = app;
  const now = /** @type {Timeline} */ (timeline);
  const violations = violationsUpTo(now, cursor);
  const broken = new Map(violations.toReversed().map((violation) => [violation.rule, violation]));
  const disagree = disagreedBy(now, cursor);
  // A live run is over only when it has been ended.
  const over = cursor >= now.length - 1 && (mode !== "live" || live.ended !== null);
  const bad = violations.length > 0 || disagree;
  const mark = bad ? "violated" : mode === "live" ? liveMark(app, now) : recordedMark(app);
  return { mark, broken, violations, disagree, over };
}

/** Return the mark of a recorded run or the sandbox before any violation. @param {App} app @returns {Mark | ""} */
function recordedMark(app) {
  const verdict = verdictOf(app);
  if (verdict === null || nothingYet(app)) return "";
  // Another part may have violated safety before this one began.
  return verdict.wholeRun ?? (verdict.verdict === "unknown" ? "unknown" : "ok");
}

/** @param {App} app @param {Timeline} timeline @returns {Mark | ""} */
function liveMark(app, timeline) {
  const { safety, watched, ended, info } = app.live;
  if (safety === "violated" || disagreedBy(timeline, timeline.length - 1)) return "violated";
  // A scenario has no live checker.
  if (nothingYet(app) || (watched !== null && ended === null)) return "";
  // The verdict from before the first proposal is unknown only because it is empty.
  const isEmpty = timeline.verdict !== null && verdictOf(app) === null && info?.part?.verdict !== "unknown";
  return isEmpty ? "checking" : safety;
}

/**
 * Return whether nothing has been proposed to this cluster yet, so that no rule applies. This is
 * never true of a recorded run, which may have lost those events.
 * @param {Pick<App, "timeline" | "mode">} app
 */
export function nothingYet({ timeline, mode }) {
  if (timeline === null || timeline.verdict === null || !isOfNothing(timeline.verdict)) return false;
  return mode === "sandbox" || (mode === "live" && timeline.core.known.values.length === 0);
}

/** Return whether a verdict covers no event to which a rule applies. @param {Verdict} verdict */
const isOfNothing = ({ verdict, events }) => verdict === "unknown" && events === 0;

/**
 * Return the verdict. A live run's verdict lags behind, so an empty one is ignored: it says nothing
 * about later proposals, unless it names an instance that it has left out.
 * @param {Pick<App, "timeline" | "mode">} app @returns {Verdict | null}
 */
function verdictOf({ timeline, mode }) {
  const verdict = timeline?.verdict ?? null;
  const isLagging = mode === "live" && verdict !== null && verdict.lines !== null;
  return isLagging && isOfNothing(verdict) && !verdict.hasUnknownInstance ? null : verdict;
}

/** Cache of the first event at which an instance had two chosen values. @type {WeakMap<object, {count: number, at: number, values: Map<number, string>}>} */
const disagreements = new WeakMap();

/** Return whether an instance has two chosen values at the cursor, in a part that is not checked yet. @param {Timeline} timeline @param {number} cursor */
function disagreedBy({ core, chosen, judged }, cursor) {
  const known = disagreements.get(core) ?? { count: 0, at: Infinity, values: new Map() };
  // The list is in log order and only grows.
  for (; known.count < chosen.length; known.count += 1) {
    const { instance, value, at } = chosen[known.count];
    const [text, other] = [JSON.stringify(value), known.values.get(instance)];
    if (other === undefined) known.values.set(instance, text);
    else if (other !== text) known.at = Math.min(known.at, at);
  }
  disagreements.set(core, known);
  return known.at >= judged && known.at <= cursor;
}

/** @param {App} app @param {Acts} acts */
export function verdictPanel(app, acts) {
  const timeline = app.timeline;
  if (timeline === null) return nothing;
  const verdict = verdictOf(app);
  const { mark, violations, disagree } = marksAt(app);
  const isViolatedElsewhere = mark === "violated" && violations.length === 0 && !disagree;
  return html`
    <div class="verdict stack" data-operation-count=${timeline.multi?.run.verdict?.operation_count ?? nothing}>
      <h3>${words.verdictNow} ${mark === "ok" || isViolatedElsewhere ? nothing : stateChip(app)}</h3>
      ${isViolatedElsewhere ? html`<p class="bad">${words.violatedElsewhere}</p>` : nothing}
      ${nothingYet(app) ? html`<p>${words.nothingYetWhy}</p>` : verdict === null ? unjudged(app, acts) : judged(app, timeline, verdict, acts)}
    </div>
  `;
}

/** The result at the cursor, as a chip. @param {App} app */
export function stateChip(app) {
  const { mark, over } = marksAt(app);
  if (mark === "") return html`<span class="chip">${nothingYet(app) ? words.nothingYet : words.noVerdict}</span>`;
  const text = mark === "ok" ? (app.timeline?.witnessed ? words.verdicts.partly : over ? words.verdicts.ok : words.soFar) : words.verdicts[mark];
  return html`<span class="chip verdict-${mark}">${words.ruleMarks[mark]} ${text}</span>`;
}

/** The result of the whole run, as a chip. The header shows the result at the cursor. @param {Verdict | null} verdict */
export function verdictChip(verdict) {
  if (verdict === null) return html`<span class="chip">${words.noVerdict}</span>`;
  return html`<span class="chip verdict-${runVerdictOf(verdict)}">${words.wholeRun} ${words.verdicts[standingOf(verdict)]}</span>`;
}

/** @param {App} app @param {Acts} acts */
function unjudged(app, acts) {
  const { disagree } = marksAt(app);
  const can = app.mode !== "live" && app.sandbox.engine !== "missing";
  return html`
    ${disagree ? html`<p class="bad">${words.disagree}</p>` : nothing}
    <p class="muted small">${app.mode === "live" ? whyNoLiveVerdict(app.live) : words.noVerdictYet}</p>
    ${can ? html`<p><button ?disabled=${app.sandbox.busy !== null} @click=${acts.judge}>${app.sandbox.busy ?? words.judgeHere}</button></p>` : nothing}
  `;
}

/** @param {App["live"]} live */
function whyNoLiveVerdict({ ended, watched, safety }) {
  if (ended !== null) return words.seeSavedRun;
  if (watched !== null) return words.checkedAtEnd;
  return safety === "checking" ? words.judgedLater : words.rulesWhenSaved;
}

/** Say how many events of a live run its verdict covers, or return null if it is not a live verdict. @param {App} app */
export function liveCoverage({ mode, timeline }) {
  const checked = timeline?.verdict?.lines ?? null;
  if (mode !== "live" || timeline === null || checked === null) return null;
  const run = timeline.multi?.run;
  return words.judgedSoFar(run?.verdict?.line_count ?? checked, run?.log.length ?? timeline.length);
}

/** @param {App} app @param {Timeline} timeline @param {Verdict} verdict @param {Acts} acts */
function judged(app, timeline, verdict, acts) {
  const { violations, broken, over, disagree } = marksAt(app);
  const coverage = liveCoverage(app);
  const later = verdict.violations.length - violations.length;
  return html`
    ${violations.length === 0 || verdict.headline === "" || verdict.headline.endsWith(`${violations[0].text.slice(1)}.`) ? nothing : html`<p class="bad verdict-headline">${verdict.headline}</p>`}
    ${violations.length === 0 ? nothing : broke(app, timeline, violations, acts)}
    ${later > 0 ? next(timeline, app.cursor, later, acts) : nothing}
    <ul class="plain rules">
      ${verdict.rules.map(({ rule, title, reason, verdict: final }) => {
        // Linearizability is a property of the whole history, so it gets no tick before its violation.
        const before = rule === "linearizable" ? "later" : "ok";
        const one = broken.has(rule) || (rule === "agreement" && disagree) ? "violated" : final === "violated" ? before : final;
        return html`<li class="rule-${one.replace(" ", "-")}" data-rule=${rule}>
          <span class="mark" role="img" aria-label=${words.ruleVerdicts[one] ?? one}>${words.ruleMarks[one] ?? "?"}</span>
          <strong>${words.ruleNames[rule] ?? rule}</strong> <span class="muted">${title}</span>
          ${one === "later" ? html`<div class="muted small" aria-hidden="true">${words.ruleVerdicts.later}</div>` : nothing}
          ${reason === "" ? nothing : html`<div class="muted small">${words.notJudgedFor(reason)}</div>`}
        </li>`;
      })}
    </ul>
    <p class="small muted">${over || verdict.unjudged > 0 ? words.verdictSentence(verdict.verdict, verdict.rules.length, verdict.events, verdict.unjudged) : words.upToHere}</p>
    ${verdict.wholeRun === null || app.mode === "live" ? nothing : html`<p class="small" data-whole-run=${verdict.wholeRun}>${words.onlyOnePart(verdict.wholeRun)}</p>`}
    ${timeline.multi?.scope().map((sentence) => html`<p class="small muted">${sentence}</p>`)}
    ${coverage === null ? nothing : html`<p class="small muted">${coverage}</p>`}
    ${reasons(words.unknownWhy, verdict.unknown)} ${reasons(words.notChecked, verdict.beforeRun)}
    ${over ? expectations(verdict, acts) : nothing}
  `;
}

/** @param {App} app @param {Timeline} timeline @param {Violation[]} violations @param {Acts} acts */
function broke(app, timeline, violations, acts) {
  const story = shortestOf(app);
  return html`
    <ul class="plain violations stack">
      ${violations.map(
        (violation) => html`<li data-rule=${violation.rule}>
          <strong>${words.ruleNames[violation.rule] ?? violation.rule}</strong> ${violation.text}
          <ol class="plain">
            ${proofOf(violation).map(
              (event) => html`<li>
                ${event.at > violation.at ? html`<span class="muted">${words.afterwards}</span> ` : nothing}${quote(timeline, event, acts.go)}
              </li>`,
            )}
          </ol>
          ${timeline.multi?.clients.conflictLink(app, acts, violation)}
        </li>`,
      )}
    </ul>
    ${story === null ? nothing : html`<p><button class="link" @click=${() => acts.openStory(story)}>${words.shortest}</button></p>`}
  `;
}

/** @param {Timeline} timeline @param {number} cursor @param {number} count of later violations @param {Acts} acts */
function next(timeline, cursor, count, acts) {
  const first = violationAfter(timeline, cursor, 0);
  return html`<p class="small"><button class="link" @click=${() => acts.go(first)}>${words.nextViolation(count)}</button></p>`;
}

/** The suffix of the name of a variant's shortest counterexample. */
const SHORTEST = "-shortest";

/** Return the shortest counterexample for the run's variant, unless it is already shown. @param {App} app @returns {string | null} */
function shortestOf(app) {
  const own = app.stories?.find((story) => app.source?.kind === "story" && story.name === app.source.name);
  const variant = own?.variant ?? app.recipe?.variant ?? app.meta?.variant ?? null;
  const scenario = own?.scenario ?? app.meta?.scenario ?? "";
  const same = (app.stories ?? []).filter(
    (story) => story.kind === "counterexample" && (variant === null ? scenario !== "" && story.scenario === `${scenario}-shortest` : story.variant === variant),
  );
  // Some variants have more than one counterexample.
  const found = same.find((story) => story.name.endsWith(SHORTEST)) ?? same[0];
  return found === undefined || found.name === own?.name ? null : found.name;
}

/** @param {string} title @param {Verdict["unknown"]} entries */
function reasons(title, entries) {
  if (entries.length === 0) return nothing;
  return html`<h3>${title}</h3>
    <ul class="plain small">
      ${entries.map(({ rule, reason }) => html`<li><strong>${rule}</strong> ${reason}</li>`)}
    </ul>`;
}

/** Shown only at the end of a run, because they reveal its outcome. @param {Verdict} verdict @param {Acts} acts */
function expectations(verdict, acts) {
  if (verdict.expectations.length === 0) return nothing;
  return html`<h3>${words.expectations}</h3>
    <ul class="plain expectations">
      ${verdict.expectations.map(
        (one) => html`<li class="rule-${one.met ? "ok" : "violated"}">
          <span class="mark" role="img" aria-label=${one.met ? words.met : words.notMet}>${one.met ? "✓" : "✗"}</span>
          ${one.text}
          <span class="muted small evidence">
            ${one.mustHappen ? `${words.mustHappen} · ` : ""}${one.evidence.map((part) =>
              typeof part === "string" ? part : html`<button class="link" @click=${() => acts.go(part.at)}>${part.name}</button>`,
            )}
          </span>
        </li>`,
      )}
    </ul>`;
}

/** @param {Timeline} timeline @param {Quoted} event @param {(at: number) => void} go */
function quote(timeline, event, go) {
  if (event.at < 0) return html`<span class="muted">${words.seeEvent(event.name)}</span>`;
  return html`<button class="link" @click=${() => go(event.at)}>${narrate(timeline.catalogue, timeline.narratedLine(event.at))}</button>
    <span class="muted small">${event.name}</span>`;
}
