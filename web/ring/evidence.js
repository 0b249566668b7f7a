// What the ring adds to make an argument: two majorities, and the events that prove a violation.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Line, Value} from "../log/types.d.ts" */
/** @import {Circle, Geometry, Route} from "./geometry.js" */
/** @import {Row} from "./labels.js" */

import { isSimplified } from "../state/challenges.js";
import { sceneOf, showsOnlyHarm, showsOwnRun } from "../state/learn.js";
import { NO_BALLOT, isOfKind } from "../log/lines.js";
import { quorum } from "../log/quorums.js";
import { reworded } from "../log/quorum_wording.js";
import { route } from "./geometry.js";
import { messageRows, valueIn } from "./labels.js";
import { mistakesOf, violationAt, violationLabel, provedBy } from "./proofs.js";
import { ring as texts } from "./ring_words.js";

/**
 * @typedef {{nodes: string[], value: Value | null, rows: Row[], pin: number}} Majority `nodes` are in clockwise order
 */
/**
 * @typedef {{node: string, spot: Circle, rows: Row[], pin: number, routes: Route[], flights: number[], isFault: boolean}} EvidenceItem one event of a proof; `flights` are the messages that it sent
 */

/** @param {App} app @param {Geometry} geo @returns {{majorities: Majority[], evidence: EvidenceItem[]}} */
export function evidenceOf(app, geo) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const violation = violationAt(app);
  // The numbers refer to a list that the tour, a variant's page and a simplified challenge hide.
  const isVariant = app.learn.page === "variant" && !app.details && !showsOwnRun(app);
  const hasNumbers = !(isSimplified(app) || app.learn.page === "tour" || isVariant);
  const proof = (violation === null ? [] : provedBy(timeline, violation)).map((one, index) => ({
    ...one,
    pin: hasNumbers ? index + 1 : 0,
  }));
  /**
   * @param {string[]} names
   * @param {Value | null} value
   * @param {Row[]} title
   * @param {number} pin
   * @returns {Majority}
   */
  const majority = (names, value, title, pin) => {
    const nodes = [...geo.spots.keys()].filter((node) => names.includes(node));
    return {
      nodes,
      value,
      pin,
      rows: [
        ...title,
        { text: reworded(timeline, texts.group(nodes, nodes.length >= quorum(timeline, 2))), minor: title.length > 0 },
      ],
    };
  };
  const chosen = proof.flatMap(({ choice, pin }) =>
    choice === undefined
      ? []
      : [
          majority(
            choice.acceptors,
            choice.value,
            [{ text: texts.chosenAt(valueIn(choice.value, geo), choice.ballot), value: choice.value }],
            pin,
          ),
        ],
  );
  const counted = countedMajorities(timeline, app.cursor, geo);
  if (counted.length > 0) return { majorities: counted, evidence: [] };
  // The rest of this proof is the mistake, which a variant's page shows as the cause.
  if (chosen.length > 0 && isVariant && showsOnlyHarm(app)) return { majorities: chosen, evidence: [] };
  const majorities =
    chosen.length > 0 ? chosen : (sceneOf(app)?.scene.majorities ?? []).map((names) => majority(names, null, [], 0));
  /** @type {EvidenceItem[]} */
  const evidence = [];
  for (const { at, choice, pin, isLegal } of proof) {
    const line = timeline.line(at);
    const node = geo.spots.has(line.node) ? line.node : line.of;
    const spot = geo.spots.get(node);
    if (choice !== undefined || spot === undefined) continue;
    // A restart has no label, and two majorities leave room only for the mistake. The list has all steps.
    if (isLegal && (chosen.length > 0 || line.event === "node_started")) continue;
    // Of an Accept that got a value chosen, only the copies sent to that majority matter.
    const receivers = proof.find((one) => one.choice?.ballot === line.ballot)?.choice?.acceptors ?? timeline.lanes;
    const flights = line.event.endsWith("_sent")
      ? broadcastAt(timeline, at).filter((place) => receivers.includes(timeline.flight(place).to))
      : [];
    const routes = flights.flatMap((place) => {
      const to = geo.spots.get(timeline.flight(place).to);
      return to === undefined || to === spot ? [] : [route(geo, spot, to)];
    });
    const rows = eventRows(timeline, at, line, geo);
    // This message is sent too early. Its report may be true, so it must not be marked as the mistake.
    if (violation?.rule === "R6" && at === violation.at && line.event === "promise_sent") {
      rows.splice(1, rows.length, { text: texts.notOnDisk(null), minor: true });
    }
    const isRepeat =
      flights.length > 0 && evidence.some((other) => other.node === node && other.rows[0]?.text === rows[0].text);
    const repeatNote = isRepeat ? texts.sentAgain : "";
    const note = timeline.unjustifiedAccepts.has(at) ? violationLabel(timeline, at, violation) : repeatNote;
    evidence.push({
      node,
      spot,
      pin,
      routes,
      flights,
      rows: note === "" ? rows : [...rows, { text: note, minor: true }],
      isFault: chosen.length > 0 || (violation !== null && mistakesOf(timeline, violation).includes(at)),
    });
  }
  return { majorities: majorities.filter(({ nodes }) => nodes.length > 0), evidence };
}

/**
 * Return the majorities that two leaders with different voters have counted, once both have learned.
 * @param {Timeline} timeline @param {number} cursor @param {Geometry} geo @returns {Majority[]}
 */
function countedMajorities({ multi, members }, cursor, geo) {
  if (!multi?.disjointCounts.every((count) => count.cursor <= cursor)) return [];
  return multi.disjointCounts.map(({ node, value, acceptors, voters = members }) => ({
    nodes: [...geo.spots.keys()].filter((name) => acceptors.includes(name)),
    value,
    pin: 0,
    rows: [
      { text: multi.words.learnedBy(node, valueIn(value, geo)), value },
      { text: multi.words.counted(acceptors, voters), minor: true },
    ],
  }));
}

/**
 * The messages of the broadcast that an event belongs to.
 * @param {Timeline} timeline @param {number} at @returns {number[]}
 */
function broadcastAt({ head, flightAt, length }, at) {
  const flights = [];
  for (let line = head[at]; line < length && (line <= at || head[line] === head[at]); line += 1) {
    if (head[line] === head[at] && flightAt[line] >= 0) flights.push(flightAt[line]);
  }
  return flights;
}

/**
 * A short label for an event; no rows if only its number can be shown.
 * @param {Timeline} timeline @param {number} at @param {Line} line @param {Geometry} geo @returns {Row[]}
 */
function eventRows(timeline, at, { event, value, accepted, promised }, geo) {
  if (timeline.flightAt[at] >= 0) {
    return [
      ...messageRows(timeline.flight(timeline.flightAt[at]), geo),
      ...(event.endsWith("_received") ? [{ text: texts.received, minor: true }] : []),
    ];
  }
  if (isOfKind("value", value) && event === "value_learned")
    return [{ text: texts.learned(valueIn(value, geo)), value }];
  if (isOfKind("value", value) && event === "propose_answered")
    return [{ text: texts.replied(valueIn(value, geo)), value }];
  if (event !== "state_persisted" && event !== "state_recovered") return [];
  return [
    { text: (promised ?? NO_BALLOT) === NO_BALLOT ? texts.nothingPromised : texts.hasPromised(promised) },
    accepted == null
      ? { text: texts.nothingAccepted, minor: true }
      : { text: texts.hasAccepted(accepted.ballot, valueIn(accepted.value, geo)), value: accepted.value },
  ];
}
