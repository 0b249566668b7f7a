// Converts the checker's result (verdict.json), which is untrusted, into data that is safe to
// display.

/** @import {Names} from "./names.js" */
/** @import {Catalogue, Line} from "./types.d.ts" */

import { plain } from "./narration.js";

/** @typedef {{name: string, at: number}} Quoted an event cited as evidence; `at` is -1 if it is not in this log */
/**
 * @typedef {object} Violation
 * @property {string} rule
 * @property {number | null} instance
 * @property {string} text
 * @property {number} at the position of the event that violated the rule, or -1 if it is not in this log
 * @property {Quoted[]} events the evidence, in the checker's order; it may include later events, such as a write that came too late
 * @property {string[]} proof the IDs of the events to show first, if a Multi-Paxos run has selected them
 * @property {string | null} request if an Accept violated the rule, its key from `requestOf`
 */
/** @typedef {{text: string, met: boolean, evidence: (string | Quoted)[], mustHappen: boolean}} Expectation */

/**
 * @typedef {object} Verdict
 * @property {"ok" | "violated" | "unknown"} verdict
 * @property {"ok" | "violated" | "unknown" | null} wholeRun the verdict of the whole run, if this one covers only one of its parts
 * @property {string} headline a sentence about the main violation of a Multi-Paxos run, or ""
 * @property {number} events the number of events checked, or 0 if not stated
 * @property {number | null} lines for a live run, the number of events covered so far; null if all are covered
 * @property {{rule: string, title: string, verdict: string, reason: string}[]} rules `reason` says why a rule was not checked
 * @property {number} unjudged the number of rules that cannot be checked in a log recorded from traffic
 * @property {Violation[]} violations
 * @property {{rule: string, reason: string}[]} unknown
 * @property {boolean} hasUnknownInstance whether a reason in `unknown` is about a certain instance
 * @property {{rule: string, reason: string}[]} beforeRun what was not checked in instances from before the run
 * @property {Expectation[]} expectations
 */

/**
 * Read the contents of `verdict.json`, tolerating missing fields and wrong types.
 * @param {any} raw
 * @param {Pick<Names, "get">} index maps event IDs to positions
 * @param {Catalogue} catalogue
 * @param {any} [meta] the contents of run.json
 * @returns {Verdict}
 */
export function readVerdict(raw, index, catalogue, meta) {
  const verdict = knownVerdict(raw.verdict);
  // The verdict.json of a release before 3.1.0 does not say that it covers only a part.
  const isPart = raw.covers === "part" || Boolean(meta?.previous_part);
  // Only the server knows the other parts, so a dropped part leaves the whole run unknown.
  const wholeRun = verdict === "violated" ? verdict : knownVerdict(raw.whole_run?.verdict);
  return {
    verdict,
    wholeRun: isPart ? wholeRun : null,
    headline: text(raw.headline),
    events: Number.isInteger(raw.events) ? raw.events : 0,
    lines: Number.isInteger(raw.line_count) ? raw.line_count : null,
    rules: pairs(raw.rules).map(([rule, entry]) => ({
      rule,
      title: text(entry?.title),
      verdict: text(entry?.verdict ?? entry),
      reason: text(entry?.reason),
    })),
    unjudged: pairs(raw.rules).filter(([, entry]) => entry?.verdict === "not judged").length,
    violations: list(raw.violations).map((entry) => violation(entry, index)),
    unknown: list(raw.unknown).map(ruleAndReason),
    hasUnknownInstance: list(raw.unknown).some((entry) => entry?.instance),
    beforeRun: list(raw.not_checked)
      .filter((entry) => entry?.instance)
      .map(ruleAndReason),
    expectations: list(raw.expectations).map((entry) => ({
      text: plain(catalogue, "expectation", text(entry?.expectation)),
      met: entry?.met === true,
      evidence: evidenceOf(plain(catalogue, "evidence", text(entry?.evidence)), index),
      mustHappen: entry?.kind === "must_happen",
    })),
  };
}

/** @param {any} verdict @returns {Verdict["verdict"]} */
const knownVerdict = (verdict) => (["ok", "violated"].includes(verdict) ? verdict : "unknown");

/** @param {any} entry */
const ruleAndReason = (entry) => ({ rule: list(entry?.rules).map(text).join(", "), reason: text(entry?.reason) });

/**
 * @param {any} entry @param {Pick<Names, "get">} index
 * @returns {Violation}
 */
function violation(entry, index) {
  const events = list(entry?.events).map((event) => quoted(event, index));
  // Use the violating event that the verdict names. If it names none, use the last event of the
  // evidence.
  const named = typeof entry?.at === "string" ? index.get(entry.at) : -1;
  return {
    rule: text(entry?.rule),
    instance: Number.isInteger(entry?.instance) ? entry.instance : null,
    text: text(entry?.sentence),
    at: named >= 0 ? named : events.reduce((latest, event) => Math.max(latest, event.at), -1),
    events,
    proof: list(entry?.proof).map(text),
    request: requestOf(list(entry?.events).find((event) => nameOf(event) === entry?.at)),
  };
}

/** Return the verdict of the whole run, which may have further parts. @param {Verdict} verdict */
export const runVerdictOf = ({ verdict, wholeRun }) => wholeRun ?? verdict;

/** Return the verdict to display. It is "partly" if safety held but some rules were not checked. @param {Verdict} verdict */
export const standingOf = (verdict) => (runVerdictOf(verdict) === "ok" && verdict.unjudged > 0 ? "partly" : runVerdictOf(verdict));

/**
 * Return the two events that contradict each other: the event that violated the rule, and the first
 * other event of the evidence. Views with little space show only these two, unless the violation
 * has its own selection.
 * @param {Violation} violation
 */
export function proofOf({ at, events, proof }) {
  if (proof.length > 1) return events.filter(({ name }) => proof.includes(name));
  const offending = events.find((event) => event.at === at);
  const witness = events.find((event) => event !== offending);
  return events.filter((event) => event === offending || event === witness);
}

/** Return a key that is equal for all sends of the same Accept, or null for any other event. @param {any} line */
function requestOf(line) {
  return line?.event === "accept_sent" ? JSON.stringify([line.node, line.instance, line.ballot, line.value]) : null;
}

/**
 * Return an event for narration. An Accept event says why the proposer picked its value. If the
 * Accept violates a rule, that justification is removed.
 * @param {Line} line @param {Verdict | null} verdict @returns {Line}
 */
export function asJudged(line, verdict) {
  const request = requestOf(line);
  if (request === null || !verdict?.violations.some((one) => one.request === request)) return line;
  return { ...line, reported_by: null, reported_ballot: null, wanted: null };
}

/** @param {any} event an event or an event ID @param {Pick<Names, "get">} index @returns {Quoted} */
function quoted(event, index) {
  const name = nameOf(event);
  return { name, at: index.get(name) };
}

/** @param {any} event an event or an event ID @returns {string} */
function nameOf(event) {
  return typeof event === "string" ? event : `${event?.node}/${event?.incarnation}/${event?.seq}`;
}

/**
 * Split a text into plain parts and references to events.
 * @param {string} evidence @param {Pick<Names, "get">} index
 */
function evidenceOf(evidence, index) {
  const parts = evidence.split(/((?:n\d+|g\d|orchestrator)\/\d+\/\d+)/);
  return parts.filter((part) => part !== "").map((part) => (index.get(part) >= 0 ? quoted(part, index) : part));
}

/** @param {any} value @returns {any[]} */
function list(value) {
  return Array.isArray(value) ? value : [];
}

/** @param {any} value @returns {[string, any][]} */
function pairs(value) {
  if (Array.isArray(value)) return value.map((entry) => [text(entry?.rule ?? entry?.name), entry]);
  return typeof value === "object" && value !== null ? Object.entries(value) : [];
}

/** @param {any} value */
function text(value) {
  return typeof value === "string" ? value : value === undefined || value === null ? "" : JSON.stringify(value);
}
