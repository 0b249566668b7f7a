// The texts of the latency chart.

/** @param {number} value */
const number = (value, digits = 0) => value.toLocaleString("en", { maximumFractionDigits: digits });

export const latencyWords = {
  number,
  damaged:
    "The chart cannot be shown, because this run's latency.json is damaged or from a newer version. If the run's directory has a latency.svg, open that file instead.",
  /** @param {number} seconds @param {[string, number][]} outcomes @param {number} faults */
  summary: (seconds, outcomes, faults) =>
    `Requests in ${number(seconds, 1)} s: ${outcomes.map(([name, count]) => `${number(count)} ${name}`).join(", ")}. Faults: ${number(faults)}.`,
  hint: "Click the chart to move the playback to that time.",
  picture: "Chart of latency, requests and faults over time. The table below has the same data.",
  latency: "Latency of chosen requests (log scale)",
  percentiles: { p50: "median", p99: "up to 99th percentile", max: "maximum" },
  requests: "Requests by outcome",
  faults: "Faults by kind",
  active: "fault, including its injection and repair",
  shaded: "fault",
  share: "bar height: share of the time with such a fault",
  time: "Time since the workload started (s)",
  ms: (/** @type {number} */ ms) => `${number(ms, 1)} ms`,
  seconds: (/** @type {number} */ seconds) => `${number(seconds, 2)} s`,
  rate: (/** @type {number} */ rate) => `${number(rate)} per s`,
  /** @param {string} kind @param {number} count */
  kind: (kind, count) => `${kind} (${number(count)})`,
  /** @param {string} kind @param {import("../log/latency.js").Span} span */
  span: (kind, { nodes, start_s, end_s }) => `${kind} ${nodes}: ${number(start_s, 2)} s to ${number(end_s, 2)} s`,
  table: "Show the data as a table",
  columns: { from: "From", latencies: ["median", "99th percentile", "maximum"], faults: "active faults" },
};
