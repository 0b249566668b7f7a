// The clients' operations that the ring draws beside a slot.

/** @import {ClientRequest} from "../../ring/requests.js" */
/** @import {SlotView} from "../run.js" */

import { MAX_BATCH_CHARS } from "../../log/values.js";
import { shortenedTo } from "../../ring/shorten.js";
import { callLabel, replyLabel } from "./labels.js";

/** How many of the latest calls are searched for those that have ended. */
const MAX_CALL_COUNT = 64;
const MAX_CHARS = 18;

/**
 * Return the operations that are in progress, and those that have ended in this slot.
 * @param {SlotView} view @param {number} cursor
 * @param {boolean} isExact if false, a reply is shown as soon as the node applies the command's slot
 * @returns {ClientRequest[]}
 */
export function requestsAt(view, cursor, isExact) {
  const { history, replicas, route } = view.run.log;
  const [now, event] = [view.momentAt(cursor), view.events[cursor]?.real];
  const count = history.calledBy(now);
  const latest = history.operations.slice(Math.max(count - MAX_CALL_COUNT, 0), count);
  const requests = [...new Set([...history.inProgressAt(now), ...latest])].flatMap((operation) => {
    const { node, start, arrived, answered, end, slot, isProposed } = operation;
    // A change of the voters is drawn only in its own slot. In `edited-lists` it gets none, and never ends.
    if (operation.op === "voters" && slot !== view.slot) return [];
    const isApplied =
      !isExact && event?.event === "slot_applied" && event.node === node && isProposed && slot === view.slot;
    // A slot has no event for most replies, so a reply counts from when the node sends it.
    const ended = operation.outcome === "ok" && answered >= 0 ? Math.min(answered, isApplied ? now : end) : end;
    const isLost = arrived >= 0 && replicas.nodeAt(node, now).startedAt > arrived;
    const isOver = ended <= now;
    if (isOver && !(isProposed && slot === view.slot) && route.slotAt(ended) !== view.slot) return [];
    const result =
      operation.outcome === "pending" || (answered < 0 && operation.outcome === "unknown") ? "lost" : operation.outcome;
    /** @type {ClientRequest["outcome"]} */
    const outcome = isOver ? result : isLost ? "lost" : "waiting";
    const [asked, reply] = [callLabel(operation, MAX_BATCH_CHARS), replyLabel(operation, MAX_BATCH_CHARS)];
    // Every name in a list of voters matters.
    const maxChars = operation.op === "voters" ? MAX_BATCH_CHARS : MAX_CHARS;
    return [{ node, asked, maxChars, outcome, reply: outcome === "ok" ? reply : null, at: isOver ? ended : start }];
  });
  // The ring draws only each node's latest request.
  const drawn = [
    ...new Map(requests.toSorted((one, other) => one.at - other.at).map((one) => [one.node, one])).values(),
  ];
  const calls = drawn.map(({ asked }) => asked);
  const replies = drawn.flatMap(({ reply }) => reply ?? []);
  return requests.map(({ asked, maxChars, reply, ...request }) => ({
    ...request,
    asked: shortenedTo(asked, calls, maxChars),
    reply: reply === null ? null : shortenedTo(reply, replies, MAX_CHARS),
  }));
}
