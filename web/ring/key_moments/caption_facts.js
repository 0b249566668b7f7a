// The facts about a key moment. They select the template of its caption, and fill the template's placeholders.
// So their names are those in the event catalogue and in multi/words.js.

/** @import {Timeline} from "../../log/timeline.js" */
/** @import {InstanceView, Line, State} from "../../log/types.d.ts" */
/** @import {App} from "../../state/app.js" */
/** @import {EventMoment, KeyMoment, Repeats} from "./key_moment.js" */

import { diskCondition } from "../../log/disk_conditions.js";
import { sameValue } from "../../log/lines.js";
import { quorum } from "../../log/quorums.js";
import { instanceOf } from "../../log/reducer.js";
import { stateAt } from "../../log/timeline.js";
import { wasWriting } from "../../log/unsynced.js";
import { words } from "../../words.js";
import { proposersOf } from "../proposers.js";
import { earlierFacts } from "../recovered.js";
import { stage as texts } from "../words.js";
import { eventMomentsOf } from "./index.js";
import { NEARBY_EVENT_COUNT, nodesOf } from "./key_moment.js";

/** @typedef {Record<string, any>} Facts */

/**
 * @typedef {object} Context a key moment, and the run at that moment
 * @property {Timeline} timeline
 * @property {EventMoment} moment
 * @property {Line} event the key moment's event
 * @property {string[]} nodes the nodes that it is about
 * @property {number} instance its instance, or else the most recently mentioned one
 * @property {State} state the cluster's state where playback stops
 * @property {InstanceView} view the part of `state` for `instance`
 */

/** How many events to search for the messages that a caption names. A slow sync may come before them. */
const MAX_MESSAGE_SEARCH = 2000;
/** The reason that a node logs when a write or sync has failed. */
const DISK_FAILED = /Nothing is tried again/;
const BUSY_PHASES = new Set(["preparing", "accepting", "backing_off"]);

/** The facts that each kind has besides the common ones. @type {Record<string, (context: Context) => Facts>} */
const FACTS_BY_KIND = {
  propose: proposalFacts,
  quorum: quorumFacts,
  chosen: chosenFacts,
  learned: learnedFacts,
  all_learned: learnedFacts,
  stuck: timeoutFacts,
  retries: retryFacts,
  rejected: rejectionFacts,
  kill: crashFacts,
  restart: diskFacts,
  refused: diskFacts,
  disk: diskFacts,
  resume: resumeFacts,
  partition: partitionFacts,
  heal: healFacts,
  changing: ({ moment }) => ({ change: moment.change }),
  delayed: delayFacts,
  violation: violationFacts,
};

/** @param {Pick<App, "timeline" | "instance" | "mode">} app @param {KeyMoment} moment @returns {Facts} */
export function factsOf(app, moment) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const { multi } = timeline;
  return {
    ...(moment.at === null ? startFacts(app, timeline) : eventFacts(timeline, moment)),
    ...multi?.facts(moment),
    ...(multi?.hasSpares ? multi.voterFacts(moment) : {}),
    ...(beginsLog(timeline, moment) ? earlierFacts(app) : {}),
  };
}

/** @param {Pick<App, "timeline" | "instance" | "mode">} app @param {Timeline} timeline */
function startFacts(app, timeline) {
  // A sandbox or a live cluster is idle until the user gives a command.
  return { all: timeline.members.length, idle: takesCommands(app) && eventMomentsOf(app).length === 0 };
}

/** Return whether the user can give commands to the run that is shown. @param {Partial<App>} app */
function takesCommands({ mode, live }) {
  if (mode === "live") return live?.token === true && live.ended === null && live.watched === null;
  return mode === "sandbox";
}

/**
 * Return whether a key moment is the start of the run, or a start of nodes that preceded the run.
 * @param {Timeline} timeline @param {KeyMoment} moment
 */
function beginsLog(timeline, { kind, at }) {
  return at === null || (kind === "restart" && timeline.run?.begins?.[timeline.nodeOf(at)] === timeline.nameOf(at));
}

/** @param {Timeline} timeline @param {EventMoment} moment */
function eventFacts(timeline, moment) {
  const event = timeline.narratedLine(moment.at);
  const nodes = [...new Set(nodesOf(timeline, moment))];
  const instance = timeline.instanceOf(moment.at) || timeline.current[moment.at];
  const state = stateAt(timeline, Math.max(moment.at, moment.stopAt), timeline.instanceOf(moment.at) || undefined);
  const view = instanceOf(state, instance);
  const factsOfKind = FACTS_BY_KIND[moment.kind] ?? loggedFacts;
  return {
    node: nodes,
    count: nodes.length,
    several: nodes.length > 1,
    all: state.members.length,
    flexible: timeline.quorums !== null,
    need: quorum(state, event.phase === "accepting" ? 2 : 1),
    // Whether the events were recorded from network traffic, so that the disks are unknown.
    witnessed: timeline.witnessed && !timeline.multi,
    ...factsOfKind({ timeline, moment, event, nodes, instance, state, view }),
  };
}

/** Return the event's own fields, which suffice for the other kinds, such as a reply. @param {Context} context */
function loggedFacts({ event: { value, wanted, outcome, yours } }) {
  return { value, wanted, outcome, yours };
}

/** @param {Context} context */
function proposalFacts({ timeline, moment, event, instance, state, view }) {
  const prepares = sentAfter(timeline, moment.at, "prepare_sent");
  const before = prepares.length > 0 ? view : instanceOf(stateAt(timeline, moment.at - 1, instance), instance);
  return {
    value: event.value,
    ballot: prepares[0]?.ballot,
    to_all: prepares.length >= state.members.length,
    busy: BUSY_PHASES.has(proposersOf(before)[event.node]?.phase),
  };
}

/** Return the facts about a quorum of Promises, and about the Accept that follows it. @param {Context} context */
function quorumFacts({ timeline, moment, event, view }) {
  const promises = { ballot: event.ballot, have: view.ballots[event.ballot]?.promises_heard.length ?? 0 };
  const acceptAt = acceptAfter(timeline, moment.at);
  if (acceptAt === null) return { ...promises, value: null, reported_by: null };
  const { value, reported_by = null } = timeline.narratedLine(acceptAt);
  return { ...promises, value, reported_by, unjustified: timeline.unjustifiedAccepts.has(acceptAt) };
}

/** @param {Context} context */
function chosenFacts({ timeline, moment, view }) {
  const choice = view.chosen.find(({ line }) => timeline.at(line) === moment.at) ?? view.chosen[0];
  if (choice === undefined) return {};
  const isOnDisk = (/** @type {string} */ node) => {
    const accepted = view.acceptors[node]?.disk.accepted;
    return accepted != null && sameValue(accepted.value, choice.value);
  };
  return {
    value: choice.value,
    // A disk that holds the same value from another ballot does not count.
    have: choice.acceptors.length,
    missing_on_disk: !choice.acceptors.every(isOnDisk),
    known: Object.keys(view.learned).length > 0,
  };
}

/** @param {Context} context */
function learnedFacts({ timeline, moment, event, state, view }) {
  return {
    value: event.value,
    have: event.acceptors?.length,
    to_all: sentAfter(timeline, moment.at, "learn_sent").length >= Math.max(state.members.length - 1, 1),
    again: view.chosen[0] !== undefined && event.ballot !== view.chosen[0].ballot,
  };
}

/** @param {Context} context */
function timeoutFacts({ event, view }) {
  return { have: event.have?.length, gives_up: proposersOf(view)[event.node]?.phase === "idle" };
}

/** @param {Context} context */
function retryFacts({ timeline, moment, nodes, view }) {
  const { count, first, last, end } = /** @type {Repeats} */ (moment.repeats);
  return {
    times: texts.times(count),
    ballots: texts.ballots(String(messageAt(timeline, first).ballot), String(messageAt(timeline, last).ballot)),
    timed_out: timeline.eventOf(end) === "timeout_fired" && nodes.includes(timeline.nodeOf(end)),
    gives_up: nodes.every((node) => proposersOf(view)[node]?.phase === "idle"),
  };
}

/** @param {Context} context */
function rejectionFacts({ moment, event }) {
  return { ballot: event.ballot, promised: event.promised, rejections: moment.repeats?.count.toLocaleString("en") };
}

/** @param {Context} context */
function crashFacts({ timeline, moment, event, nodes, state }) {
  return {
    ended_by: state.nodes[nodes[0]]?.ended_by,
    disk_failed: event.reason != null && DISK_FAILED.test(event.reason),
    was_writing: !timeline.multi && wasWriting(timeline.core, nodes[0], moment.at),
  };
}

/** @param {Context} context */
function diskFacts({ timeline, moment, event, nodes }) {
  return { disk: diskCondition(timeline, nodes[0], moment.at), error: event.error };
}

/** @param {Context} context */
function resumeFacts({ timeline, moment, nodes }) {
  return { running: stateAt(timeline, moment.at - 1).nodes[nodes[0]]?.change === "resuming" };
}

/** @param {Context} context */
function partitionFacts({ event }) {
  return { one_way: event.fault === "cut one way" };
}

/** @param {Context} context */
function healFacts(context) {
  const { timeline, state } = context;
  const unhealedCount = state.cuts.length + (state.changing?.healing.length ?? 0);
  return { ...partitionFacts(context), partly: timeline.faults !== null && unhealedCount > 0 };
}

/** @param {Context} context */
function delayFacts({ timeline, moment, event }) {
  return { source: event.source, message: words.messageName(messageAt(timeline, moment.at)) };
}

/** @param {Context} context */
function violationFacts({ timeline, moment, view }) {
  const violation = timeline.verdict?.violations.find(({ at }) => at === moment.at);
  const hasTwoChosen = view.chosen.length > 1;
  return { rule: violation?.rule ?? (hasTwoChosen ? "agreement" : null), two_chosen: hasTwoChosen };
}

/** Return the message that an event sends or receives. @param {Timeline} timeline @param {number} at */
function messageAt(timeline, at) {
  return timeline.flight(timeline.flightAt[at]);
}

/**
 * Return the events with a name that a node logs because of an event: before its next input in that instance.
 * @param {Timeline} timeline @param {number} cause @param {"prepare_sent" | "learn_sent"} name
 */
function sentAfter(timeline, cause, name) {
  const sent = [];
  for (let at = cause + 1; at < Math.min(timeline.length, cause + MAX_MESSAGE_SEARCH); at += 1) {
    if (timeline.nodeOf(at) !== timeline.nodeOf(cause)) continue;
    const event = timeline.eventOf(at);
    if (event === "node_started") break;
    if (timeline.instanceOf(at) !== timeline.instanceOf(cause)) continue;
    if (event.endsWith("_received") || event === "timeout_fired") break;
    if (event === name) sent.push(timeline.line(at));
  }
  return sent;
}

/**
 * Return the event at which a proposer sends its first Accept shortly after a quorum of Promises, or null.
 * @param {Timeline} timeline @param {number} quorumAt
 */
function acceptAfter(timeline, quorumAt) {
  for (let at = quorumAt + 1; at < Math.min(timeline.length, quorumAt + NEARBY_EVENT_COUNT); at += 1) {
    const isSameProposer =
      timeline.nodeOf(at) === timeline.nodeOf(quorumAt) && timeline.instanceOf(at) === timeline.instanceOf(quorumAt);
    if (isSameProposer && timeline.eventOf(at) === "accept_sent") return at;
  }
  return null;
}
