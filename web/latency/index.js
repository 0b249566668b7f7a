// The sheet with a run's latency chart, and the same data as a table. Both move the playback.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {FaultRow, Latency} from "../log/latency.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { OUTCOMES } from "../log/latency.js";
import { lineId } from "../log/lines.js";
import { countWhile, remembering } from "../log/lists.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { chart, faultCount } from "./chart.js";
import { latencyWords as texts } from "./words.js";

/** Return whether the run has a latency.json. @param {App} app */
export const hasLatency = ({ timeline }) => timeline !== null && timeline.core.latency !== null;

/** @param {App} app @param {Acts} acts */
export function latencySheet({ timeline, cursor, details }, acts) {
  const latency = timeline?.core.latency ?? null;
  if (timeline === null || latency === null) return nothing;
  if (latency === "damaged") return html`<p>${texts.damaged}</p>`;
  const start = startMs(timeline);
  const go = (/** @type {number} */ seconds) => {
    acts.go(countWhile(timeline.length, (at) => timeline.ms[at] < start + 1000 * seconds));
    // Without the details, the sheet covers the nodes.
    if (!details) acts.sheet(null);
  };
  const clicked = (/** @type {MouseEvent} */ event) => {
    const { left, width } = /** @type {Element} */ (document.querySelector(".latency-cursor")).getBoundingClientRect();
    if (event.clientX >= left) go((latency.duration_s * (event.clientX - left)) / width);
  };
  const picked = (/** @type {Event} */ event) =>
    event.target instanceof HTMLButtonElement && go(Number(event.target.value));
  const now = `${Math.min(Math.max((timeline.ms[Math.max(cursor, 0)] - start) / 10 / latency.duration_s, 0), 100)}%`;
  return html`
    <p class="latency-summary">${summary(latency)} <span class="muted">${texts.hint}</span></p>
    <div class="latency-chart" role="img" aria-label=${texts.picture} @click=${clicked}>
      ${chart(latency)}
      <svg class="latency-cursor"><line x1=${now} x2=${now} y2="100%" /></svg>
    </div>
    <details class="latency-data"><summary>${texts.table}</summary><div class="scroll-x"
      @click=${picked}>${table(latency)}</div></details>
  `;
}

/** Return when the workload started, on the timeline's clock: at `run_started`. @param {Timeline} timeline */
function startMs(timeline) {
  return timeline.run ? (timeline.ms[timeline.at(lineId(timeline.run))] ?? 0) : 0;
}

/** @param {Latency} latency */
function summary(latency) {
  const total = (/** @type {(typeof OUTCOMES)[number]} */ name) =>
    latency.buckets.reduce((sum, bucket) => sum + bucket[name], 0);
  return texts.summary(
    latency.duration_s,
    OUTCOMES.map((name) => [name, total(name)]),
    faultCount(latency),
  );
}

const table = remembering((/** @type {Latency} */ { buckets, duration_s, faults }) => {
  const bucket_s = duration_s / buckets.length;
  const isActive = (/** @type {FaultRow} */ row, /** @type {number} */ at) =>
    row.active_percent[at] > 0 ||
    row.spans.some((span) => span.start_s < (at + 1) * bucket_s && span.end_s >= at * bucket_s);
  const { from, latencies, faults: active } = texts.columns;
  const headings = [from, ...OUTCOMES, ...latencies, active].map((name) => html`<th scope="col">${name}</th>`);
  /** @param {Latency["buckets"][number]} bucket */
  const latencyCells = (bucket) =>
    [bucket.p50_ms, bucket.p99_ms, bucket.max_ms].map((ms) => html`<td>${bucket.chosen > 0 ? texts.ms(ms) : "–"}</td>`);
  /** @param {number} at */
  const activeFaults = (at) =>
    faults
      .filter((row) => isActive(row, at))
      .map((row) => row.kind)
      .join(", ");
  return html`<table>
    <thead><tr>${headings}</tr></thead>
    <tbody>
      ${buckets.map(
        (bucket, at) => html`<tr>
          <th scope="row"><button class="link" value=${at * bucket_s}>${texts.seconds(at * bucket_s)}</button></th>
          ${OUTCOMES.map((name) => html`<td>${texts.number(bucket[name])}</td>`)}
          ${latencyCells(bucket)}
          <td>${activeFaults(at)}</td>
        </tr>`,
      )}
    </tbody>
  </table>`;
});
