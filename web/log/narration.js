// Describes log events in sentences, using the templates of the event catalogue. This is the
// JavaScript port of paxos/events/narration.py; tests check that both produce the same sentences.

/** @import {Line, Catalogue} from "./types.d.ts" */

import { slotName, withSlotNames } from "./slots.js";
import { binarySize, leaseText, txnText } from "./commands.js";
import { equal, nodeKey } from "./lines.js";
import { logWords } from "./words.js";

const HOLE = /\{([a-z_.]+)\}/g;
// Values are untrusted, so they are always quoted. Otherwise a value could be mistaken for part of
// the narration.
const QUOTED = new Set(["value", "wanted", "key"]);
const SLOTS = new Set(["slot", "last"]);
const TEXTS_WITH_SLOTS = new Set(["reason", "evidence", "failure"]);
const UNPRINTABLE = /\p{C}|(?! )\p{Z}/gu;
// A log is untrusted input, so bound the time that a regular expression can take.
const MAX_REWORDED_CHARS = 300;
const LONG_VALUE_BYTES = 256;

/**
 * Return an event's level of detail: that of its sentence template if it has one, or else that of
 * its event type.
 * @param {Catalogue} catalogue @param {Line} line
 */
export function levelOf(catalogue, line) {
  return choiceFor(catalogue, line).level ?? catalogue.events[line.event].level;
}

/**
 * Describe an event in one sentence of plain text.
 * @param {Catalogue} catalogue @param {Line} line @returns {string}
 */
export function narrate(catalogue, line) {
  return choiceFor(catalogue, line).text.replace(HOLE, (_, path) => plain(catalogue, path, show(path, at(line, path))));
}

/**
 * Return the catalogue's display wording for a logged text, or else the text itself.
 * @param {Catalogue} catalogue @param {string} path @param {string} text
 */
export function plain(catalogue, path, text) {
  if (TEXTS_WITH_SLOTS.has(path)) text = withSlotNames(text);
  const entries = catalogue.plain.fields[path];
  if (entries === undefined || [...text].length > MAX_REWORDED_CHARS) return text;
  for (const { logged, shown } of entries) {
    const match = new RegExp(`^(?:${logged})$`, "u").exec(text);
    if (match !== null) return shown.replace(/\{(\d)\}/g, (_, group) => match[Number(group)]);
  }
  return text;
}

/** @param {Catalogue} catalogue @param {Line} line */
function choiceFor(catalogue, line) {
  for (const choice of catalogue.events[line.event].say) {
    if (Object.entries(choice.when ?? {}).every(([path, want]) => fits(at(line, path), want))) return choice;
  }
  throw new Error(`${line.event} has no sentence without a condition`);
}

/**
 * Format a field for a sentence. `path` determines whether the field is a value, which is quoted.
 * @param {string} path @param {any} field @returns {string}
 */
export function show(path, field) {
  const isQuoted = QUOTED.has(path.slice(path.lastIndexOf(".") + 1)) || (path === "expected" && typeof field !== "number");
  if (isQuoted && field !== null) {
    if (typeof field === "object" && "base64" in field) return logWords.binary(binarySize(field));
    if (typeof field === "object") return logWords.longValue(field.bytes, field.sha256.slice(0, 8));
    // Escape quotes, so that the value cannot end its own quotation.
    return `'${printable(field.replace(/[\\']/g, "\\$&"))}'`;
  }
  if (field === null) return logWords.nothing;
  if (path === "txn") return printable(txnText(field, commandValue, " = "));
  if (Array.isArray(field)) {
    if (path === "commands" || path === "results") return batch(path, field);
    if (field.length === 0) return logWords.nobody;
    const names = field.map(String);
    return names.length === 1 ? names[0] : logWords.both(names.slice(0, -1).join(", "), names[names.length - 1]);
  }
  return SLOTS.has(path) && typeof field === "number" ? slotName(field) : printable(String(field));
}

/**
 * Describe the first of a list of Multi-Paxos commands or results, and count the others.
 * @param {string} path @param {any[]} entries @returns {string}
 */
function batch(path, entries) {
  if (entries.length === 0) return logWords.nothing;
  const first = entries[0];
  const text = path === "results" ? logWords.result(show("status", first.status), first.revision, first.repeated === true) : commandText(first);
  return entries.length === 1 ? text : logWords.andMore(text, entries.length - 1);
}

/** @param {any} command */
function commandText(command) {
  if ("txn" in command) return show("txn", command.txn);
  const onLease = leaseText(command);
  if (onLease !== null) return printable(onLease);
  return `${show("op", command.op)} ${show("key", command.key)}${"value" in command ? ` = ${commandValue(command.value)}` : ""}`;
}

/** Quote a command's value, or give only its size if it is long. @param {any} value @returns {string} */
function commandValue(value) {
  const size = typeof value === "string" ? new TextEncoder().encode(value).length : 0;
  return size > LONG_VALUE_BYTES ? logWords.sizedValue(size) : show("value", value);
}

/**
 * Replace unprintable characters, including line breaks.
 * @param {string} text
 */
export function printable(text) {
  return text.replace(UNPRINTABLE, "\uFFFD");
}

/**
 * Describe events, with one sentence for all the adjacent events of a broadcast (such as five
 * `prepare_sent`).
 * @param {Catalogue} catalogue
 * @param {Line[]} lines
 * @returns {{first: number, count: number, text: string}[]} indices into `lines`
 */
export function bundled(catalogue, lines) {
  /** @type {{first: number, count: number, text: string}[]} */
  const bundles = [];
  let first = 0;
  for (let next = 1; next <= lines.length; next += 1) {
    if (next < lines.length && sameFanOut(catalogue, lines[next - 1], lines[next])) continue;
    bundles.push({ first, count: next - first, text: sentence(catalogue, lines.slice(first, next)) });
    first = next;
  }
  return bundles;
}

/**
 * Describe in one sentence a group of events that differ only in the peer.
 * @param {Catalogue} catalogue @param {Line[]} run
 */
export function sentence(catalogue, run) {
  if (run.length === 1) return narrate(catalogue, run[0]);
  const field = /** @type {string} */ (catalogue.events[run[0].event].bundle);
  return narrate(catalogue, { ...run[0], [field]: run.map((line) => line[field]) });
}

/**
 * Return whether two adjacent events belong to the same broadcast.
 * @param {Catalogue} catalogue @param {Line} one @param {Line} other
 */
export function sameFanOut(catalogue, one, other) {
  const field = catalogue.events[one.event].bundle;
  if (field === undefined || one.event !== other.event) return false;
  // A broadcast goes to the nodes in ascending order, so a repeated or lower node starts a new one.
  if (nodeKey(one[field]) >= nodeKey(other[field])) return false;
  // `message` is the ID of an individual message, so it differs within a broadcast too.
  const own = new Set([field, "seq", "at_ns", "message"]);
  const names = new Set([...Object.keys(one), ...Object.keys(other)]);
  for (const name of names) {
    if (own.has(name)) continue;
    if (Object.hasOwn(one, name) !== Object.hasOwn(other, name) || !equal(one[name], other[name])) return false;
  }
  return true;
}

/** @param {any} line @param {string} path */
function at(line, path) {
  for (const name of path.split(".")) {
    if (typeof line !== "object" || line === null || !Object.hasOwn(line, name)) return null;
    line = line[name];
  }
  return line;
}

/** @param {any} field @param {any} want */
function fits(field, want) {
  if (want === "*") return field !== null;
  return want instanceof Object ? JSON.stringify(field) === JSON.stringify(want) : field === want;
}
