// Builds an index incrementally from the bytes of a log. Used by tests and by the worker that
// indexes a long log.

/** @import {Catalogue, Line} from "./types.d.ts" */

import { LogError, parsed, refuseOverLimit } from "./files.js";
import { Indexer } from "./indexer.js";
import { LINE_BYTES, LineLimits } from "./limits.js";
import { TooLarge } from "./draft.js";
import { problem } from "./lines.js";
import { encodeColumns } from "./columns.js";
import { words } from "../words.js";
import { logWords } from "./words.js";

const NEWLINE = 10;
const BLANK = 32;

export class LogReader {
  /**
   * @param {Catalogue} catalogue @param {string} name of the file @param {string[]} members
   * @param {((line: Line, size: number) => void) | null} [add] takes each valid event and its size in bytes, instead of the indexer
   */
  constructor(catalogue, name, members, add = null) {
    this.name = name;
    this.add = add;
    /** The number of valid events so far. */
    this.count = 0;
    this.indexer = new Indexer(catalogue, members);
    /** The number of the last line read. */
    this.number = 0;
    /** The bytes of blank lines since the last event. They are added to the size of the next event. */
    this.blank = 0;
    /** The bytes after the last newline so far. @type {Uint8Array} */
    this.rest = new Uint8Array(0);
    this.limits = new LineLimits();
    this.strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  }

  /** @param {Uint8Array} bytes */
  take(bytes) {
    const end = bytes.lastIndexOf(NEWLINE) + 1;
    if (end > 0) this.#lines(joined(this.rest, bytes.subarray(0, end)));
    this.rest = end > 0 ? bytes.slice(end) : joined(this.rest, bytes);
    if (this.rest.length > LINE_BYTES) refuseOverLimit(logWords.limits.long(LINE_BYTES), this.name, this.number + 1);
  }

  /** Index a buffer of complete lines. @param {Uint8Array} bytes */
  #lines(bytes) {
    const text = this.#decoded(bytes);
    // In ASCII, byte offsets equal character offsets, so lines can be sliced from the decoded text,
    // which is faster.
    const isAscii = text?.length === bytes.length;
    for (let from = 0; from < bytes.length; ) {
      const to = isAscii ? text.indexOf("\n", from) : bytes.indexOf(NEWLINE, from);
      const wrong = this.#line(isAscii ? text.slice(from, to) : this.#decoded(bytes.subarray(from, to)), to + 1 - from);
      if (wrong !== null) throw new LogError(words.badLine(this.name, this.number, wrong, this.count === 0));
      from = to + 1;
    }
  }

  /** @param {Uint8Array} bytes @returns {string | null} null if the bytes are not valid UTF-8 */
  #decoded(bytes) {
    try {
      return this.strict.decode(bytes);
    } catch {
      return null;
    }
  }

  /** @param {string | null} row @param {number} size in bytes @returns {string | null} an error message if the line is invalid and was not indexed */
  #line(row, size) {
    this.number += 1;
    if (row !== null) refuseOverLimit(this.limits.exceeded(row), this.name, this.number);
    const line = row === null || row.trim() === "" ? undefined : parsed(row);
    if (line === undefined) {
      this.blank += size;
      return row?.trim() === "" ? null : words.notJson;
    }
    const wrong = problem(this.indexer.catalogue, line);
    if (wrong !== null) return wrong;
    try {
      this.add?.(line, size + this.blank);
      const isShared = this.add === null && this.indexer.add(line, size + this.blank);
      if (isShared) for (const byte of new TextEncoder().encode(`${row}\n`)) this.indexer.tables.sharedText.push({ byte });
    } catch (error) {
      if (error instanceof TooLarge) throw new LogError(words.badLine(this.name, this.number, error.message, false));
      // Individually valid events can still contradict each other.
      throw new LogError(logWords.contradicts(this.name, this.number));
    }
    this.blank = 0;
    this.count += 1;
    return null;
  }

  /** Read the text after the last newline. @returns {string | null} an error message if it is a truncated line */
  finish() {
    return this.rest.some((byte) => byte > BLANK) ? this.#line(this.#decoded(this.rest), this.rest.length) : null;
  }

  /**
   * Finish reading, and return the serialized index.
   * @param {number} size of the file in bytes
   * @returns {ArrayBuffer}
   */
  end(size) {
    // Every complete line ends with a newline, so invalid text after the last one is a truncated
    // line.
    const wrong = this.finish();
    const torn = wrong !== null;
    const { tables, clocks, events, nodes, ballots, values, quorums, members, nodeSpans, walls, steps } = this.indexer;
    if (tables.lines.count === 0) throw new LogError(torn ? words.badLine(this.name, 1, wrong, true) : words.emptyLog(this.name));
    clocks.settle();
    return encodeColumns(tables, { size, torn, events, nodes, ballots, values, quorums, members, nodeSpans, walls, steps });
  }
}

/** @param {Uint8Array} one @param {Uint8Array} other */
function joined(one, other) {
  if (one.length === 0) return other;
  const both = new Uint8Array(one.length + other.length);
  both.set(one);
  both.set(other, one.length);
  return both;
}
