// Finds the rule of the algorithm that the current event belongs to, and the values to show with it.
// Every search is bounded, so the cost does not grow with the log.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Line, Proposal} from "../log/types.d.ts" */
/** @import {Part} from "../ring/key_moments/captions.js" */
/** @import {EventMoment, KeyMoment} from "../ring/key_moments/key_moment.js" */
/** @import {Rule} from "../state/algorithm.js" */

import { SHAPES } from "../log/columns.js";
import { compareBallots } from "../log/lines.js";
import { quorum } from "../log/quorums.js";
import { reworded } from "../log/quorum_wording.js";
import { broadcastOf } from "../ring/key_moments/stops.js";
import { shownInstance, shownKeyMoment } from "../ring/shown_instance.js";
import { algorithmWords as words } from "./words.js";
import { isPlaying } from "../state/playback.js";

/**
 * @typedef {{rule: Rule, node: string, parts: Part[]}} Current `parts` is empty while the event's fields are still loading
 */
/** @typedef {[rule: Rule, text: string, facts?: Record<string, Part[]>]} Match */

/** How many events to search backwards for one that belongs to a rule. */
const MAX_EVENT_SEARCH = 200;
/** How many events to search backwards for the Promises of a ballot. */
const MAX_PROMISE_SEARCH = 2000;

/** The index gives this shape to a disk write that changes the accepted proposal. */
const STORES_PROPOSAL = SHAPES.indexOf("accept-disk");

const { now } = words;

/**
 * The rule and the text for each event. null means that this occurrence belongs to no rule.
 * @type {Record<string, (line: Line, timeline: Timeline, at: number) => Match | null>}
 */
const MATCHERS = {
  propose_received: (_, { multi }) => (multi ? ["2a", multi.words.opened] : ["1a", now.request]),
  prepare_sent: () => ["1a", now.prepare],
  timeout_fired: ({ timer, ignored }) => (timer === "patience" && ignored === undefined ? ["1a", now.timeout] : null),
  nack_received: ({ ignored }) => ["1a", ignored === undefined ? now.rejected : now.ignored],
  prepare_received: () => ["1b", now.gotPrepare],
  promise_sent: () => ["1b", now.promise],
  nack_sent: ({ request }) => (request === undefined ? null : [/^accept/i.test(request) ? "2b" : "1b", now.nack]),
  state_persisted({ record, promised, accepted }, timeline, at) {
    if (record !== "acceptor") return null;
    // A broken acceptor may accept a ballot below its promise, so the ballots alone do not tell.
    if (timeline.core.tables.lines.columns.shape[at] === STORES_PROPOSAL) return ["2b", now.storedProposal];
    return accepted && (!promised || compareBallots(accepted.ballot, promised) >= 0)
      ? ["2b", now.storedProposal]
      : ["1b", now.storedPromise];
  },
  promise_received(line, timeline, at) {
    if (line.ignored !== undefined) return ["2a", now.ignored];
    const { parts, count, complete } = reportsOf(timeline, at);
    const isShort = complete && count < quorum(timeline, 1);
    // In Multi-Paxos, rule 2a is the leader's, and a node without a majority is still a candidate.
    return [isShort && timeline.multi ? "1a" : "2a", isShort ? now.tooFew : now.reports, { reports: parts }];
  },
  accept_sent(_, timeline, at) {
    const { parts, count } = reportsOf(timeline, at);
    return ["2a", count === 0 ? now.acceptOnly : now.accept, { reports: parts }];
  },
  accept_received: () => ["2b", now.gotAccept],
  accepted_sent: () => ["2b", now.accepted],
  accepted_received: ({ ignored, have }) => [
    "learn",
    ignored !== undefined ? now.ignored : have === undefined ? now.gotAccept : now.counting,
  ],
  value_learned: ({ informed, from_disk }, { multi }) => {
    if (multi && from_disk) return ["learn", multi.words.fromDisk];
    return ["learn", informed && multi ? multi.words.informed : now.learned];
  },
  learn_sent: () => ["learn", now.learned],
  learn_received: () => ["learn", now.learned],
  propose_answered: ({ outcome }) => (outcome === "chosen" ? ["learn", now.answered] : null),
};

/**
 * Return the rule of the latest protocol event since the current key moment, or null if there
 * is none, for example directly after a crash.
 * @param {App} app @returns {Current | null}
 */
export function currentRule(app) {
  const { timeline, cursor } = app;
  if (timeline === null || cursor < 0) return null;
  const moment = shownKeyMoment(app);
  const last =
    cursor === moment.stopAt || (isPlaying(app) && cursor < moment.stopAt)
      ? captioned(timeline, moment, cursor)
      : cursor;
  const instance = shownInstance(app);
  for (let at = last; at >= Math.max(moment.at ?? 0, last - MAX_EVENT_SEARCH); at -= 1) {
    const matcher = MATCHERS[timeline.eventOf(at)];
    if (matcher === undefined || timeline.instanceOf(at) !== instance) continue;
    const line = timeline.line(at);
    // Late replies would make the highlight jump back during playback.
    if (line.ignored !== undefined && (isPlaying(app) || at < cursor)) continue;
    const match = matcher(line, timeline, at);
    if (match === null) continue;
    const [rule, text, facts] = match;
    const need = [String(quorum(timeline, rule === "learn" ? 2 : 1))];
    return { rule, node: line.node, parts: filled(reworded(timeline, text), line, { need, ...facts }) };
  }
  return moment.at !== null && moment.kind === "election" ? electionRule(timeline, moment) : null;
}

/**
 * Return the rule for the start of a Multi-Paxos election. Its event belongs to no slot, so it has no matcher.
 * @param {Timeline} timeline @param {EventMoment} moment @returns {Current | null}
 */
function electionRule({ multi }, { at }) {
  if (!multi) return null;
  const { real } = multi.events[at];
  const ballot = [`${real.round}.${real.node}`];
  return { rule: "1a", node: real.node, parts: filled(multi.words.picked, real, { ballot }) };
}

/**
 * Return the event that the caption describes. The stage stops a little later, to show the
 * messages in flight, and by then the sender has already handled its own copy.
 * @param {Timeline} timeline @param {KeyMoment} moment @param {number} cursor
 */
function captioned(timeline, { kind, at: start }, cursor) {
  const broadcast = broadcastOf(timeline, kind);
  if (start === null || broadcast === undefined) return cursor;
  for (let at = start; at <= Math.min(cursor, start + MAX_EVENT_SEARCH); at += 1) {
    if (timeline.eventOf(at) === broadcast && timeline.nodeOf(at) === timeline.nodeOf(start)) return at;
  }
  return start;
}

/**
 * List what the Promises that a proposer has counted report, one per acceptor, in order of arrival.
 * @param {Timeline} timeline @param {number} end a promise_received or an accept_sent of the proposer
 * @returns {{parts: Part[], count: number, complete: boolean}} if the search limit was reached, the list starts with "…"
 */
function reportsOf(timeline, end) {
  const { node, ballot } = timeline.line(end);
  const instance = timeline.instanceOf(end);
  /** @type {Map<string, Proposal | null>} */
  const reports = new Map();
  let started = false;
  for (let at = end; at >= Math.max(end - MAX_PROMISE_SEARCH, 0); at -= 1) {
    if (timeline.nodeOf(at) !== node) continue;
    const event = timeline.eventOf(at);
    if (event === "node_started") break;
    if (timeline.instanceOf(at) !== instance || !(event === "prepare_sent" || event === "promise_received")) continue;
    const line = timeline.line(at);
    if (event === "prepare_sent") {
      if (line.ballot !== ballot) break;
      // Do not stop here: in a recording of network traffic, a Promise can precede the last Prepare.
      started = true;
    } else if (line.ignored === undefined && !reports.has(line.source)) {
      // A broken proposer may count a Promise for another ballot.
      if (line.ballot === ballot || (!started && line.have !== undefined))
        reports.set(line.source, line.accepted ?? null);
    }
  }
  const complete = started || end <= MAX_PROMISE_SEARCH;
  const listed = [...(complete ? [] : [["…"]]), ...[...reports.values()].reverse().map(proposal)];
  return {
    parts: listed.flatMap((parts, index) => (index === 0 ? parts : [", ", ...parts])),
    count: reports.size,
    complete,
  };
}

/** @param {Proposal | null} accepted @returns {Part[]} */
const proposal = (accepted) =>
  accepted === null ? [words.none] : [`(${accepted.ballot},\u00a0`, { value: accepted.value }, ")"];

/**
 * Fill in the placeholders of a text. Return no parts if the event lacks a field.
 * @param {string} text @param {Line} line @param {Record<string, Part[]>} facts @returns {Part[]}
 */
function filled(text, line, facts) {
  const pieces = text
    .split(/\{(\w+)\}/)
    .map((piece, index) => (index % 2 === 0 ? [piece] : (facts[piece] ?? field(piece, line[piece]))));
  return pieces.every((parts) => parts !== null) ? pieces.flat() : [];
}

/** @param {string} name @param {any} content @returns {Part[] | null} */
function field(name, content) {
  if (content === undefined) return null;
  if (name === "accepted") return proposal(content);
  if (content === null) return null;
  return [name === "value" ? { value: content } : [content].flat().join(", ")];
}

/**
 * Return the name of the broken variant that the run uses, or null.
 * @param {Pick<App, "timeline" | "recipe" | "meta" | "learn">} app @returns {string | null}
 */
export function variantName({ timeline, recipe, meta, learn }) {
  // The page of a variant that only changes settings shows a scenario with the same settings.
  if (learn.page === "variant" && !learn.repair.showsRun) return learn.variant;
  const name = recipe?.variant ?? timeline?.run?.variant ?? meta?.variant;
  if (typeof name === "string") return name;
  const starts = timeline?.members.map((node) => timeline.at(`${node}/1/1`)).filter((at) => at >= 0) ?? [];
  return starts.map((at) => timeline?.line(at).variant).find((one) => typeof one === "string") ?? null;
}
