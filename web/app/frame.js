// Templates around a run: the run bar, the list of runs, and the help.

/** @import {App, RunEntry, Sheet, StoryEntry} from "../state/app.js" */

import { typed } from "../utils/field.js";
import { nothingYet, stateChip, verdictChip } from "../details/verdict_panel.js";
import { asksNow } from "../details/event_panel.js";
import { legend } from "../spacetime/signs.js";
import { PICKED } from "../log/formats.js";
import { ring as ringWords } from "../ring/ring_words.js";
import { reworded } from "../log/quorum_wording.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { offeredRuns } from "../state/app.js";
import { sandbox as sandboxWords } from "../sandbox/words.js";
import { words } from "../words.js";

const PROTOCOLS = new Map(Object.entries(sandboxWords.protocols));

/**
 * The run bar: the run's origin, its verdict and the current mode's controls.
 * @param {App} app @param {(instance: number) => void} narrow show one instance, or all with 0 @param {unknown} beside
 */
export function runBar(app, narrow, beside) {
  const { timeline, meta } = app;
  if (timeline === null) return html`<div class="run-bar row">${beside}</div>`;
  const scenario = text(meta?.scenario);
  const world = text(meta?.world);
  return html`
    <div class="run-bar row">
      ${scenario === "" || scenario === titleOf(app) ? nothing : html`<span class="chip">${scenario}</span>`}
      ${world === "" ? nothing : html`<span class="chip">${words.worlds[world] ?? world}</span>`} ${app.mode === "live" || nothingYet(app) ? stateChip(app) : asksNow(app) ? nothing : verdictChip(timeline.verdict)}
      ${timeline.instances.length > 1 ? instances(app, narrow) : nothing} <span class="spacer"></span>
      ${beside}
    </div>
  `;
}

/** @param {App} app */
export function titleOf({ timeline, meta, name, mode }) {
  if (timeline === null) return mode === "live" || mode === "sandbox" ? words.modeNames[mode] : "";
  if (mode === "live") return text(meta?.title);
  const started = timeline?.run;
  return text(started?.title) || text(meta?.title) || name;
}

/** Files are untrusted, so only strings are shown. @param {unknown} value */
function text(value) {
  return typeof value === "string" ? value : "";
}

/** With more instances than this, a number field replaces the list. */
const LISTED = 300;

/** @param {App} app @param {number[]} numbers @param {(instance: number) => void} narrow */
function instanceNumber(app, numbers, narrow) {
  const change = (/** @type {Event} */ event) => {
    const number = Number.parseInt(typed(event), 10);
    narrow(numbers.includes(number) ? number : 0);
  };
  return html`
    <span class="field">
      <label class="muted" for="instance">${words.instance}</label>
      <input
        id="instance"
        type="number"
        min=${numbers[0]}
        max=${numbers[numbers.length - 1]}
        placeholder=${words.allInstances}
        .value=${app.instance === 0 ? "" : String(app.instance)}
        @change=${change}
      />
    </span>
  `;
}

/** @param {App} app @param {(instance: number) => void} narrow */
function instances(app, narrow) {
  const timeline = /** @type {import("../log/timeline.js").Timeline} */ (app.timeline);
  if (timeline.instances.length > LISTED) return instanceNumber(app, timeline.instances, narrow);
  // The log names the instances that a live run adds only when it is closed.
  const isActive = app.mode === "live" && app.source?.name === app.live.info?.run;
  const liveNames = Object.entries((isActive && app.live.info?.instances) || {});
  const nameOf = (/** @type {number} */ number) =>
    timeline.instanceNames.get(number) ?? liveNames.find(([, named]) => named === number)?.[0];
  return html`
    <span class="field">
      <label class="muted" for="instance">${words.instance}</label>
      <select id="instance" @change=${(/** @type {Event} */ event) => narrow(Number(typed(event)))}>
        <option value="0" ?selected=${app.instance === 0}>${words.allInstances}</option>
        ${timeline.instances.map(
          (number) =>
            html`<option value=${number} ?selected=${app.instance === number}>
              ${words.instanceName(number, nameOf(number))}
            </option>`,
        )}
      </select>
    </span>
  `;
}

/**
 * @typedef {object} ChooserActs
 * @property {(run: string) => void} run
 * @property {(story: string) => void} story
 * @property {(files: File[]) => void} files
 */

/** @param {App} app @param {ChooserActs} act */
function runList(app, act) {
  const { runsProblem, trouble } = app;
  const runs = offeredRuns(app);
  if (app.runs === null) return html`<p class="muted">${trouble === null ? words.loadingPage : nothing}</p>`;
  if (runs.length === 0) return runsProblem === null ? html`<p class="muted">${words.noRuns}</p>` : nothing;
  return html`<ul class="plain runs columns">
    ${runs.map((entry) => html`<li>${runCard(entry, act)}</li>`)}
  </ul>`;
}

/** The lists of runs and stories. @param {App} app @param {ChooserActs} act */
export function chooser(app, act) {
  const isMulti = (/** @type {StoryEntry} */ story) => story.protocol === "multi";
  const correct = (app.stories ?? []).filter((story) => !isBroken(story));
  const broken = (app.stories ?? []).filter(isBroken);
  return html`
    <div class="chooser stack">
      ${files(act)}
      <h3>${words.runsTitle}</h3>
      ${app.runsProblem === null ? nothing : html`<p class="notice" data-runs-problem>${words.unreadableRuns(app.runsProblem)}</p>`}
      ${runList(app, act)}
      ${storyList(words.storiesTitle, correct.filter((story) => !isMulti(story)), act)}
      ${storyList(words.multiStoriesTitle, correct.filter(isMulti), act)}
      ${broken.length === 0
        ? nothing
        : html`<details class="broken-stories">
            <summary>${words.brokenStories(broken.length)}</summary>
            <div class="stack">
              ${storyList(words.brokenSingleTitle, broken.filter((story) => !isMulti(story) && story.kind !== "counterexample"), act)}
              ${storyList(words.brokenMultiTitle, broken.filter(isMulti), act)}
              ${storyList(words.counterexamplesTitle, broken.filter((story) => !isMulti(story) && story.kind === "counterexample"), act)}
            </div>
          </details>`}
    </div>
  `;
}

/** Whether a story runs a broken variant or unsafe settings. @param {StoryEntry} story */
const isBroken = ({ name, kind, variant }) => Boolean(variant) || kind === "counterexample" || name.startsWith("broken");

/** @param {ChooserActs} act */
function files(act) {
  return html`
    <p class="muted">
      ${words.chooseHow}
      <label class="button">
        ${words.pickFiles}
        <input
          type="file"
          multiple
          accept=${PICKED}
          class="visually-hidden"
          @change=${(/** @type {Event} */ event) => {
            const input = /** @type {HTMLInputElement} */ (event.target);
            act.files([...(input.files ?? [])]);
            input.value = "";
          }}
        />
      </label>
    </p>
  `;
}

/** @param {RunEntry} entry @param {ChooserActs} act */
function runCard(entry, act) {
  const protocol = PROTOCOLS.get(entry.protocol ?? "");
  return html`
    <button class="run" @click=${() => act.run(entry.run)}>
      <strong>${entry.title === "" ? entry.run : entry.title}</strong>
      <span class="muted">${entry.run}</span>
      <span>
        ${entry.scenario === "" ? nothing : html`<span class="chip">${entry.scenario}</span>`}
        ${protocol === undefined ? nothing : html`<span class="chip" data-protocol=${entry.protocol}>${protocol}</span>`}
        ${entry.world === "" ? nothing : html`<span class="chip">${words.worlds[entry.world] ?? entry.world}</span>`}
        ${entry.verdict === null ? html`<span class="chip">${words.noVerdict}</span>` : verdictText(entry.partly && entry.verdict === "ok" ? "partly" : entry.verdict)}
      </span>
    </button>
  `;
}

/** @param {string} title @param {StoryEntry[]} stories @param {ChooserActs} act */
function storyList(title, stories, act) {
  if (stories.length === 0) return nothing;
  return html`
    <h3>${title}</h3>
    <ul class="plain stories columns">
      ${stories.map(
        (story) => html`<li>
          <button class="run story" @click=${() => act.story(story.name)}>
            <strong>${story.title}</strong>
            <span>${story.verdict === undefined ? nothing : verdictText(story.verdict)} <span class="muted">${story.name.replace("--", "/")}</span></span>
          </button>
        </li>`,
      )}
    </ul>
  `;
}

/** @param {string} verdict */
function verdictText(verdict) {
  return html`<span class="chip verdict-${verdict}">${words.ruleMarks[verdict] ?? "?"} ${words.verdicts[verdict] ?? verdict}</span>`;
}

/** The shortcuts and the legend. @param {App} app @param {(areOn: boolean) => void} setShortcuts */
export function help({ timeline, shortcuts }, setShortcuts) {
  return html`
    <div class="help stack">
      <p class="row">
        <label class="field">
          <input id="shortcuts" type="checkbox" aria-describedby="shortcuts-hint" .checked=${shortcuts} @change=${() => setShortcuts(!shortcuts)} />
          <strong>${words.singleKeys}</strong>
        </label>
        <span id="shortcuts-hint" class="small muted">${words.singleKeysHint}</span>
      </p>
      <dl class="columns small">
        ${words.keys.map(([key, what]) => html`<div><dt><kbd>${key}</kbd></dt><dd>${what}</dd></div>`)}
      </dl>
      <h3>${words.legendOfRing}</h3>
      <dl class="columns small">
        ${ringWords.legend.map(([sign, what]) => html`<div><dt><strong>${sign}</strong></dt><dd>${reworded(timeline, what)}</dd></div>`)}
      </dl>
      ${legend(timeline)}
    </div>
  `;
}

/**
 * A sheet: a temporary panel as wide as the page.
 * @param {Sheet} name @param {unknown} body @param {() => void} close
 */
export function sheetCard(name, body, close) {
  return html`
    <section class="card sheet sheet-${name}" aria-labelledby="sheet-title">
      <h2 id="sheet-title" tabindex="-1">${words.sheets[name]}</h2>
      <button class="close" @click=${close}>${words.close}</button>
      ${body}
    </section>
  `;
}
