// From the bytes of a log to its index, piece by piece: for the worker that
// indexes a dropped file, and for tests.

/** @import {Catalogue} from "./types.d.ts" */

import { LogError, parsed } from "./files.js";
import { Indexer } from "./indexer.js";
import { TooLarge } from "./draft.js";
import { problem } from "./lines.js";
import { encodeColumns } from "./columns.js";
import { words } from "../words.js";
import { logWords } from "./words.js";

const NEWLINE = 10;
const BLANK = 32;

export class LogReader {
  /** @param {Catalogue} catalogue @param {string} name of the file @param {string[]} members */
  constructor(catalogue, name, members) {
    this.name = name;
    this.indexer = new Indexer(catalogue, members);
    /** Which line of the file was read last. */
    this.number = 0;
    /** How many bytes of blank lines stand before the next one, to which they are counted. */
    this.blank = 0;
    /** What came behind the last newline. @type {Uint8Array} */
    this.rest = new Uint8Array(0);
    this.strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  }

  /** @param {Uint8Array} bytes */
  take(bytes) {
    const end = bytes.lastIndexOf(NEWLINE) + 1;
    if (end > 0) this.#lines(joined(this.rest, bytes.subarray(0, end)));
    this.rest = end > 0 ? bytes.slice(end) : joined(this.rest, bytes);
  }

  /** Whole lines. @param {Uint8Array} bytes */
  #lines(bytes) {
    const text = this.#decoded(bytes);
    // Where every character is a byte, a row is cut out of the text: that is quicker.
    const isAscii = text?.length === bytes.length;
    for (let from = 0; from < bytes.length; ) {
      const to = isAscii ? text.indexOf("\n", from) : bytes.indexOf(NEWLINE, from);
      const wrong = this.#line(isAscii ? text.slice(from, to) : this.#decoded(bytes.subarray(from, to)), to + 1 - from);
      if (wrong !== null) throw new LogError(words.badLine(this.name, this.number, wrong, this.indexer.lines.count === 0));
      from = to + 1;
    }
  }

  /** @param {Uint8Array} bytes @returns {string | null} null when it is no UTF-8 */
  #decoded(bytes) {
    try {
      return this.strict.decode(bytes);
    } catch {
      return null;
    }
  }

  /** @param {string | null} row @param {number} size in bytes @returns {string | null} what is wrong with it; then it is not taken */
  #line(row, size) {
    this.number += 1;
    const line = row === null ? undefined : parsed(row);
    if (line === undefined) {
      this.blank += size;
      return row?.trim() === "" ? null : words.notJson;
    }
    const wrong = problem(this.indexer.catalogue, line);
    if (wrong !== null) return wrong;
    try {
      const isShared = this.indexer.add(line, size + this.blank);
      if (isShared) for (const byte of new TextEncoder().encode(`${row}\n`)) this.indexer.tables.sharedText.push({ byte });
    } catch (error) {
      if (error instanceof TooLarge) throw new LogError(words.badLine(this.name, this.number, error.message, false));
      // Lines that fit the format may still contradict each other.
      throw new LogError(logWords.contradicts(this.name, this.number));
    }
    this.blank = 0;
    return null;
  }

  /**
   * The index of what was read.
   * @param {number} size of the file in bytes @param {string} digest of its samples
   * @returns {ArrayBuffer}
   */
  end(size, digest) {
    // A line ends in a newline: what follows the last one was never finished.
    const wrong = this.rest.some((byte) => byte > BLANK) ? this.#line(this.#decoded(this.rest), this.rest.length) : null;
    const torn = wrong !== null;
    const { tables, clocks, events, nodes, ballots, values, quorums, members, nodeSpans, walls, steps } = this.indexer;
    if (tables.lines.count === 0) throw new LogError(torn ? words.badLine(this.name, 1, wrong, true) : words.emptyLog(this.name));
    clocks.settle();
    return encodeColumns(tables, { size, digest, torn, events, nodes, ballots, values, quorums, members, nodeSpans, walls, steps });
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
