// Short names for batches of commands, such as `fruit=apple +3` and `no-op`.

/** @import {Line, Value} from "../log/types.d.ts" */

import { parsed } from "../log/files.js";
import { isOfKind, valueKey } from "../log/lines.js";
import { shortText, valueText } from "../log/values.js";
import { multiWords as words } from "./words.js";

const MAX_KEY_CHARS = 16;
const MAX_VALUE_CHARS = 16;

/** Name a batch after its first command, and count the others. @param {{op: string, key: string, value?: Value}[]} commands */
export function batchName(commands) {
  if (commands.length === 0) return words.noOp;
  const [{ op, key, value }] = commands;
  const subject = shortText(key, MAX_KEY_CHARS) + (value === undefined || op === "admit" ? "" : `=${shortText(value, MAX_VALUE_CHARS)}`);
  const first = op === "put" ? subject : `${shortText(op)} ${subject}`;
  return commands.length === 1 ? first : `${first} +${commands.length - 1}`;
}

/**
 * Return a function that names the batches of one slot. Different batches get different names,
 * because the web UI compares values by their text.
 * @param {Line[]} lines the slot's events @returns {(value: Value) => string}
 */
export function batchNamer(lines) {
  // A long batch is logged as a digest. Only `slot_opened` has its commands.
  const opened = new Map(lines.filter(({ event }) => event === "slot_opened").map(({ value, commands }) => [valueKey(value), commands]));
  /** @type {Map<string, string>} */
  const names = new Map();
  return (value) => {
    const known = names.get(valueKey(value));
    if (known !== undefined) return known;
    const commands = opened.get(valueKey(value)) ?? (typeof value === "string" ? parsed(value) : null);
    const base = isOfKind("commands", commands) ? batchName(commands) : valueText(value);
    const taken = new Set(names.values());
    let name = base;
    // The number comes first, because the ring cuts a long name off at the end.
    for (let number = 2; taken.has(name); number += 1) name = `(${number}) ${base}`;
    names.set(valueKey(value), name);
    return name;
  };
}
