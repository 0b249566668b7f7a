// Decides which nodes and messages the caption is about. The ring dims the other nodes and
// collapses the other messages into a count.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {InstanceView} from "../log/types.d.ts" */
/** @import {Message} from "./messages.js" */

import { sceneOf } from "../state/learn.js";
import { sameValue } from "../log/lines.js";
import { proposersOf } from "./proposers.js";
import { captionOf } from "./key_moments/captions.js";
import { keyMomentAt } from "./key_moments/index.js";

/**
 * @typedef {object} Attention
 * @property {(message: Message) => boolean} mentions
 * @property {(shown: Message[]) => string[] | null} nodes the nodes that stay bright beside these messages; null for all
 */

/** Captions of these key moments are about the whole cluster. */
const GENERAL_KINDS = new Set(["start", "step", "partition", "heal", "changing", "all_learned", "violation"]);
const NODE_FAULTS = new Set(["kill", "stop", "power_loss", "pause"]);

/**
 * @param {App} app
 * @param {InstanceView} view
 * @param {boolean} moving whether the ring is being animated
 * @returns {Attention}
 */
export function attentionOf(app, view, moving) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const beat = sceneOf(app)?.scene;
  const { focus, messages } = beat ?? {};
  if (focus !== undefined && messages !== undefined && !moving) {
    const mentions = (/** @type {Message} */ { flight }) =>
      messages.some(
        ({ kind = flight.kind, source = flight.source, to = flight.to }) =>
          kind === flight.kind && source === flight.source && to === flight.to,
      );
    return { nodes: () => focus, mentions };
  }
  if (focus !== undefined) {
    const count = (/** @type {Message} */ { flight }) =>
      Number(focus.includes(flight.source)) + Number(focus.includes(flight.to));
    return {
      nodes: () => focus,
      mentions: (message) =>
        message.held ? count(message) >= Math.min(focus.length, 2) && count(message) > 0 : moving || count(message) > 0,
    };
  }
  const moment = keyMomentAt(app, app.cursor);
  // A beat and the details describe the event at the cursor; the stage describes the last key moment.
  const byEvent = beat !== undefined || app.details;
  const at = byEvent ? app.cursor : moment.at;
  if (at === null || at < 0) return { nodes: () => null, mentions: () => true };
  const line = timeline.line(at);
  const named = byEvent
    ? []
    : captionOf(app, moment).parts.flatMap((part) => (typeof part === "string" ? (part.match(/\bn\d+\b/g) ?? []) : []));
  const faulty = NODE_FAULTS.has(line.fault) && Array.isArray(line.targets) ? line.targets : [];
  const subjects = [line.of ?? line.node, ...faulty, ...named].filter((node) => timeline.lanes.includes(node));
  const ballot = line.ballot ?? line.accepted?.ballot ?? proposersOf(view)[line.node]?.ballot;
  const isGeneral = subjects.length === 0 || ((!byEvent || moment.at === at) && GENERAL_KINDS.has(moment.kind));
  // While the user runs the cluster or steps through events, every node matters.
  const showsAll =
    moving || isGeneral || (beat === undefined && (app.details || app.mode === "live" || app.mode === "sandbox"));
  // A client request has no messages yet, and is about to involve every acceptor.
  const dims = !showsAll && line.event !== "propose_received";
  return {
    mentions({ flight, held, obsolete, place }) {
      // In the sandbox, held requests wait for the user. Held Learn messages would only hide them.
      if (held && app.mode === "sandbox" && !byEvent) return flight.kind !== "learn";
      if (place === timeline.flightAt[at] || (ballot !== undefined && flight.ballot === ballot && !obsolete))
        return true;
      if (held)
        return beat === undefined && flight.holds.some(({ from }) => from >= (moment.at ?? 0) && from <= app.cursor);
      return showsAll || (!obsolete && (subjects.includes(flight.source) || subjects.includes(flight.to)));
    },
    nodes: (shown) =>
      dims
        ? [
            ...subjects,
            ...participants(view, ballot),
            ...(beat?.majorities?.flat() ?? []),
            ...shown.flatMap(({ flight }) => [flight.source, flight.to]),
          ]
        : null,
  };
}

/**
 * The proposer of a ballot, the acceptors that replied to it, and those that hold its value.
 * @param {InstanceView} view @param {string | undefined} name
 */
function participants({ ballots, acceptors }, name) {
  const ballot = ballots[name ?? ""];
  if (ballot === undefined) return [];
  const holders = Object.keys(acceptors).filter((node) =>
    ballot.accepted.some(({ value }) => sameValue(value, acceptors[node].disk.accepted?.value ?? "")),
  );
  return [
    ballot.proposer,
    ...ballot.promised,
    ...ballot.refused_by,
    ...ballot.accepted.flatMap((tally) => tally.acceptors),
    ...holders,
  ];
}
