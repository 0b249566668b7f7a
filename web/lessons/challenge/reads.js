// Classifies the reads that a leader has answered alone, by whether their value was outdated.

/** @import {Timeline} from "../../log/timeline.js" */
/** @import {Operation} from "../../multi/operations/history.js" */

/** @param {Timeline} timeline */
export const operationsOf = ({ multi }) => multi?.run.log.history.operations ?? [];

/** Return the key's value after a successful operation; null if it has none. @param {Operation} operation */
export const valueAfter = ({ op, seen, value }) => (op === "get" ? seen : value);

/** List the operations on a read's key in slots that its node had not applied. @param {Timeline} timeline @param {Operation} read */
const missedBy = (timeline, read) =>
  operationsOf(timeline).filter(
    ({ key, slot, start }) => key === read.key && slot > read.slot && start < read.answered,
  );

/** The variant answers a read without proposing it in any slot. @param {Timeline} timeline */
const localReads = (timeline) =>
  operationsOf(timeline).filter(({ op, outcome, isProposed }) => op === "get" && outcome === "ok" && !isProposed);

/** List the reads that returned a value which had been replaced before they arrived. @param {Timeline} timeline */
export const staleReads = (timeline) =>
  localReads(timeline).filter((read) => {
    const done = missedBy(timeline, read).filter(({ status, answered }) => status === "ok" && answered < read.arrived);
    const latest = done.sort((one, other) => one.slot - other.slot).at(-1);
    return latest !== undefined && valueAfter(latest) !== read.seen;
  });

/** List the reads that returned the current value. @param {Timeline} timeline */
export const luckyReads = (timeline) =>
  localReads(timeline).filter((read) => missedBy(timeline, read).every((one) => valueAfter(one) === read.seen));
