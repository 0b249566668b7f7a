// The value that the next proposal offers. It is always new to the run, so that
// two proposals conflict without any typing.

/** @import {App} from "../state/app.js" */

import { valueKey } from "../log/lines.js";
import { command as texts } from "./words.js";

/**
 * Return a value that is neither in the run's log nor in a command that is still pending.
 * @param {Pick<App, "timeline" | "command">} app
 */
export function nextValue({ timeline, command }) {
  const pending = command.sent.filter(({ state }) => state === "pending").map(({ step }) => step.propose?.value);
  const isNew = (/** @type {string} */ value) => !timeline?.values.has(valueKey(value)) && !pending.includes(value);
  const named = texts.sampleValues.split(" ").find(isNew);
  if (named !== undefined) return named;
  let number = (timeline?.values.size ?? 0) + 1;
  while (!isNew(texts.numberedValue(number))) number += 1;
  return texts.numberedValue(number);
}
