// Reads a run's latency.json, which is untrusted. docs/reference/log-format.md describes the format.

import { parsed } from "./files.js";

export const OUTCOMES = /** @type {const} */ (["chosen", "failed", "unknown", "unavailable"]);

/**
 * @typedef {Record<(typeof OUTCOMES)[number] | "p50_ms" | "p99_ms" | "max_ms", number>} Bucket the latencies are 0 if no request was chosen
 */
/** @typedef {{start_s: number, end_s: number, nodes: string}} Span */
/** @typedef {{kind: string, count: number, spans: Span[], active_percent: number[]}} FaultRow */
/** @typedef {{duration_s: number, buckets: Bucket[], faults: FaultRow[]}} Latency */

/** Limits that keep the chart fast, well above what Paxos Lab writes. */
const MOST_ITEMS = 1_000;
const MOST_KINDS = 40;
const MOST_CHARACTERS = 60;
const LARGEST = 1e12;

/**
 * @param {string | undefined} content of the file
 * @returns {Latency | "damaged" | null} null if the run has no such file
 */
export function readLatency(content) {
  if (content === undefined) return null;
  const raw = parsed(content);
  const [duration_s, buckets] = [number(raw?.duration_s), list(raw?.buckets, MOST_ITEMS + 1)];
  if (raw?.v !== 1 || duration_s < 0.001 || buckets.length === 0 || buckets.length > MOST_ITEMS) return "damaged";
  const fields = [...OUTCOMES, "p50_ms", "p99_ms", "max_ms"];
  return {
    duration_s,
    buckets: buckets.map(
      (bucket) => /** @type {Bucket} */ (Object.fromEntries(fields.map((name) => [name, number(bucket?.[name])]))),
    ),
    faults: list(raw.faults, MOST_KINDS).map((row) => ({
      kind: text(row?.kind),
      count: number(row?.count),
      spans: list(row?.spans, MOST_ITEMS).map((span) => ({
        start_s: number(span?.start_s, duration_s),
        end_s: number(span?.end_s, duration_s),
        nodes: list(span?.nodes, MOST_KINDS).map(text).join(", "),
      })),
      active_percent: list(row?.active_percent, buckets.length).map((percent) => number(percent, 100)),
    })),
  };
}

/** @param {unknown} value */
function number(value, largest = LARGEST) {
  return typeof value === "number" && value > 0 ? Math.min(value, largest) : 0;
}

/** @param {unknown} value @param {number} most @returns {any[]} */
function list(value, most) {
  return Array.isArray(value) ? value.slice(0, most) : [];
}

/** @param {unknown} value */
function text(value) {
  return typeof value === "string" ? value.slice(0, MOST_CHARACTERS) : "";
}
