// Short names and colours for batches of commands, such as `fruit=apple +3` and `no-op`.

/** @import {Value} from "../log/types.d.ts" */
/** @import {ValueStyles} from "../log/values.js" */

import { briefText, isCheck, isPulse, isUpkeep, shortData, votersLabel } from "../log/commands.js";
import { parsed } from "../log/files.js";
import { isOfKind, valueKey } from "../log/lines.js";
import { printable } from "../log/narration.js";
import { VALUE_COLOURS, ValueColours, shortText, valueText } from "../log/values.js";
import { hexColour } from "../spacetime/palette.js";
import { operationWords } from "./operations/words.js";
import { multiWords as words } from "./words.js";

const MAX_KEY_CHARS = 16;
const MAX_VALUE_CHARS = 16;
const MAX_BRIEF_CHARS = 40;

/**
 * Whether a command is a read with which a step tests the cluster: `READ_KEY` or `VOTERS_READ_KEY` in
 * paxos/runner/multi/replace_interface.py.
 * @param {{op: string, key: string}} command
 */
const isInternal = (command) => isCheck(command) || (command.op === "get" && command.key === "paxos-lab/replace");

/** Cut out the middle of a long text, because related keys and values often differ only at their end. @param {Value} value @param {number} maxChars */
function withBothEnds(value, maxChars) {
  const letters = [...valueText(value)];
  if (letters.length <= maxChars || typeof value !== "string") return shortText(value, maxChars);
  const half = Math.floor(maxChars / 2);
  return `${letters.slice(0, half).join("")}…${letters.slice(half + 1 - maxChars).join("")}`;
}

/** @param {{op: string, key: string, value?: Value}} command */
function commandName(command) {
  const { op, key, value } = command;
  if (isInternal(command)) return words.internalRead;
  if (isPulse(command)) return words.pulse;
  if (op === "voters") return shortText(votersLabel(valueText(value ?? "")), MAX_BRIEF_CHARS);
  const brief = briefText(command, shortData(MAX_KEY_CHARS));
  if (brief !== null) return shortText(brief, MAX_BRIEF_CHARS);
  // etcd's clients send a zero byte for the lowest key.
  if (op === "range" && key === "\0") return operationWords.wholeRange;
  const subject =
    withBothEnds(key, MAX_KEY_CHARS) +
    (value === undefined || op === "admit" ? "" : `=${withBothEnds(value, MAX_VALUE_CHARS)}`);
  return op === "put" ? subject : `${shortText(op)} ${subject}`;
}

/**
 * Name a batch after its first command from a client, and count the others.
 * @param {{op: string, key: string, value?: Value}[]} commands
 */
export function batchName(commands) {
  if (commands.length === 0) return words.noOp;
  const named = commands.find((command) => !isInternal(command) && !isUpkeep(command)) ?? commands[0];
  const first = printable(commandName(named));
  return commands.length === 1 ? first : `${first} +${commands.length - 1}`;
}

/**
 * @typedef {{key: string, name: string, isDecoded: boolean, isUpkeep: boolean, isCheck: boolean, isChange: boolean, namedEpochs: unknown[]}} Batch `isDecoded`: whether its commands are known; `isUpkeep`: whether all are renewals or pulses; `isCheck`: whether all are reads of `add` or `remove`; `isChange`: whether one names new voters; `namedEpochs`: the epochs for which its `admit` and `voters` commands were issued
 */

/**
 * Return the index of a value among the batches of one slot, and add the value if it is new.
 * Different batches get different names, because the web UI compares values by their text.
 * @param {Batch[]} batches @param {Value} value
 * @param {unknown} [listed] the commands of a `slot_opened` event; other events log a long batch as a digest
 */
export function batchIndex(batches, value, listed) {
  const key = valueKey(value);
  const known = batches.findIndex((batch) => batch.key === key);
  if (known >= 0 && (batches[known].isDecoded || listed === undefined)) return known;
  const commands = /** @type {any} */ (listed ?? (typeof value === "string" ? parsed(value) : null));
  const isDecoded = isOfKind("commands", commands);
  const base = isDecoded ? batchName(commands) : valueText(value);
  let name = base;
  // The number comes first, because the grid cuts a long name off at the end.
  for (let number = 2; batches.some((batch) => batch.name === name && batch.key !== key); number += 1)
    name = `(${number}) ${base}`;
  const index = known >= 0 ? known : batches.length;
  const isChange = isDecoded && commands.some((/** @type {{op: string}} */ { op }) => op === "voters");
  /** @type {{op: string, expected?: unknown}[]} */
  const decoded = isDecoded ? commands : [];
  const namedEpochs = decoded.filter(({ op }) => op === "admit" || op === "voters").map(({ expected }) => expected);
  const areAll = (/** @type {typeof isCheck} */ test) => isDecoded && commands.length > 0 && commands.every(test);
  batches[index] = {
    key,
    name,
    isDecoded,
    isUpkeep: areAll(isUpkeep),
    isCheck: areAll(isCheck),
    isChange,
    namedEpochs,
  };
  return index;
}

/**
 * The index of the grey of a no-op, a renewal or a pulse. Higher indexes are for slots with more batches than the
 * palette has colours.
 */
export const NO_OP_COLOUR = VALUE_COLOURS.length;

/**
 * Return the colour with this index. Beyond the palette, the golden angle keeps the hues apart.
 * @param {number} index
 */
export function colourAt(index) {
  if (index <= NO_OP_COLOUR) return VALUE_COLOURS[index] ?? "#B4BCC8";
  const hue = index * 137.508 + 20;
  // A pastel shade: each of red, green and blue is strongest at its own hue.
  return hexColour([0, 120, 240].map((own) => 0.76 + 0.19 * Math.cos(((hue - own) * Math.PI) / 180)));
}

/**
 * Return the style of each batch of one slot, by the key of its name. No two get the same colour.
 * @param {Batch[]} batches @returns {ValueStyles}
 */
export function batchStyles(batches) {
  // A write has the colour of its value, so fruit=apple and fruit=pear differ as apple and pear do.
  const colours = new ValueColours((name) => name.slice(name.indexOf("=") + 1));
  colours.add([...batches.map(({ name }) => name).filter((name) => name !== words.noOp), words.noOp]);
  return new Map(
    [...colours.styles].map(([key, style], rank) => {
      const index =
        style.text === words.noOp || (batches.length === 1 && (batches[0].isUpkeep || batches[0].isCheck))
          ? NO_OP_COLOUR
          : rank < NO_OP_COLOUR
            ? style.index
            : rank + 1;
      return [key, { ...style, index, colour: colourAt(index) }];
    }),
  );
}
