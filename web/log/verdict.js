// What the checker said (verdict.json), made safe to show.

/** @import {Names} from "./names.js" */
/** @import {Line} from "./types.d.ts" */

/** @typedef {{name: string, at: number}} Quoted a line that proves something; -1 when it is not in this log */
/**
 * @typedef {object} Violation
 * @property {string} rule
 * @property {number | null} instance
 * @property {string} text
 * @property {number} at the line at which the rule was broken: from there on it counts. -1 when it is not in this log
 * @property {Quoted[]} events that prove it, in the checker's order; some may come after the breach, as the write that came too late
 * @property {string | null} request where an Accept broke the rule: which one, in the form of `requestOf`
 */
/** @typedef {{text: string, met: boolean, evidence: (string | Quoted)[], mustHappen: boolean}} Expectation */

/**
 * @typedef {object} Verdict
 * @property {"ok" | "violated" | "unknown"} verdict
 * @property {number} events how many events were judged; 0 when it does not say
 * @property {number | null} lines how many lines of a run that goes on it speaks of; null where it speaks of all
 * @property {{rule: string, title: string, verdict: string, reason: string}[]} rules `reason`: why it is not judged
 * @property {number} unjudged how many of them a log from the wire cannot show
 * @property {Violation[]} violations
 * @property {{rule: string, reason: string}[]} unknown
 * @property {Expectation[]} expectations
 */

/**
 * Read `verdict.json` of whatever shape, taking nothing of it on trust.
 * @param {any} raw
 * @param {Names} index from a line's name to its place
 * @returns {Verdict}
 */
export function readVerdict(raw, index) {
  const verdict = ["ok", "violated", "unknown"].includes(raw.verdict) ? raw.verdict : "unknown";
  return {
    verdict,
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
    unknown: list(raw.unknown).map((entry) => ({
      rule: list(entry?.rules).map(text).join(", "),
      reason: text(entry?.reason),
    })),
    expectations: list(raw.expectations).map((entry) => ({
      text: text(entry?.expectation),
      met: entry?.met === true,
      evidence: evidenceOf(text(entry?.evidence), index),
      mustHappen: entry?.kind === "must_happen",
    })),
  };
}

/**
 * @param {any} entry @param {Names} index
 * @returns {Violation}
 */
function violation(entry, index) {
  const events = list(entry?.events).map((event) => quoted(event, index));
  // The checker names the breach. Where a verdict does not, the last event is the one that completed the proof.
  const named = typeof entry?.at === "string" ? index.get(entry.at) : -1;
  return {
    rule: text(entry?.rule),
    instance: Number.isInteger(entry?.instance) ? entry.instance : null,
    text: text(entry?.sentence),
    at: named >= 0 ? named : events.reduce((latest, event) => Math.max(latest, event.at), -1),
    events,
    request: requestOf(list(entry?.events).find((event) => nameOf(event) === entry?.at)),
  };
}

/** By which word a verdict is told: with rules that are not judged, safety has held only in part. @param {Verdict} verdict */
export const standingOf = ({ verdict, unjudged }) => (verdict === "ok" && unjudged > 0 ? "partly" : verdict);

/**
 * The two lines that contradict each other: the rule's witness, which the
 * checker names first, and the line that broke the rule. Where there is room
 * for no more, these are quoted.
 * @param {Violation} violation
 */
export function proofOf({ at, events }) {
  const breach = events.find((event) => event.at === at);
  const witness = events.find((event) => event !== breach);
  return events.filter((event) => event === breach || event === witness);
}

/** An Accept request, the same for all whom it asks and each time that it is sent; null for any other line. @param {any} line */
function requestOf(line) {
  return line?.event === "accept_sent" ? JSON.stringify([line.node, line.instance, line.ballot, line.value]) : null;
}

/**
 * A line as it is told. An Accept names the reason that its node had for the
 * value; where a rule says that it had none, that is left out.
 * @param {Line} line @param {Verdict | null} verdict @returns {Line}
 */
export function asJudged(line, verdict) {
  const request = requestOf(line);
  if (request === null || !verdict?.violations.some((one) => one.request === request)) return line;
  return { ...line, reported_by: null, reported_ballot: null, wanted: null };
}

/** @param {any} event a line, or its name @param {Names} index @returns {Quoted} */
function quoted(event, index) {
  const name = nameOf(event);
  return { name, at: index.get(name) };
}

/** @param {any} event a line, or its name @returns {string} */
function nameOf(event) {
  return typeof event === "string" ? event : `${event?.node}/${event?.incarnation}/${event?.seq}`;
}

/**
 * A text, with the lines that it names picked out.
 * @param {string} evidence @param {Names} index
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
