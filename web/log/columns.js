// Columnar storage for the index of a run: growable typed arrays with one entry per event, message
// or time span. Drawing a frame reads only the visible entries. The index of a long run is
// serialized into one buffer, whose arrays are used directly, without parsing.
//
// Its layout: an 8-byte magic string; the length of a JSON header as a 32-bit integer; a 32-bit
// zero; the header, padded with spaces to a multiple of 8 bytes; then the arrays, each aligned to 8
// bytes. All numbers are little-endian. The header lists each array's name, type, length and offset
// from the end of the header. It also holds small data, such as names, values and partitions.

const MAGIC = "PXLCOL01";
/** The end position of a span that has not ended in this log. */
export const OPEN = 0x7fffffff;
/** The number of messages per block. Drawing skips a block whose messages have all ended. */
export const BLOCK = 64;

export const FATES = /** @type {const} */ (["received", "walled", "dropped", "failed", "died", "open"]);
export const LEVELS = /** @type {const} */ (["story", "detail", "quiet"]);
export const ENDS = /** @type {const} */ (["open", "refused", "chosen"]);
/** The marks for events on a node's lane. The first four are drawn as text only, without a symbol. */
export const SHAPES = /** @type {const} */ ([
  "none", "begins", "pushes", "yields", "dot", "wish", "answer", "accept", "promise", "accept-disk", "promise-disk", "round",
  "learn", "timer", "stuck", "refuse", "start", "restart",
]);
export const FIRST_SIGN = 4;
export const POINTS = /** @type {const} */ ([
  "propose", "quorum", "adopt", "chosen", "learned", "all_learned", "kill", "restart", "pause", "resume", "partition", "heal", "violation",
]);

/** @typedef {"u8" | "i32" | "u32" | "f64"} NumberType */

const ARRAYS = { u8: Uint8Array, i32: Int32Array, u32: Uint32Array, f64: Float64Array };

/**
 * The tables and their column types, in file order. In a column, -1 means none.
 * @type {Record<string, Record<string, NumberType>>}
 */
export const TABLES = {
  // One entry per event. `size` is in bytes, including the newline. `head` is the first event of
  // the same broadcast. `flight` is the message that the event sends, receives or loses. `value` is
  // the value shown on its mark. `instance` is 0 for none.
  lines: {
    ms: "f64", size: "u32", seq: "i32", incarnation: "i32", instance: "i32", head: "i32", flight: "i32", value: "i32",
    cause: "i32", event: "u8", node: "u8", rank: "u8", shape: "u8",
  },
  // One entry per message, in the order in which they were sent.
  flights: {
    sent: "i32", ended: "i32", instance: "i32", ballot: "i32", value: "i32", acceptedBallot: "i32", acceptedValue: "i32",
    promised: "i32", hold: "i32", kind: "u8", source: "u8", to: "u8", fate: "u8",
  },
  // `lost` has the position of every message loss. `late` has the messages that arrived after they
  // were counted as lost or had already arrived, with the position at which that had happened.
  lost: { at: "i32" },
  late: { flight: "i32", at: "i32" },
  holds: { flight: "i32", from: "i32", to: "i32", next: "i32", node: "u8" },
  learned: { instance: "i32", value: "i32", from: "i32", to: "i32", node: "u8" },
  chosen: { instance: "i32", ballot: "i32", value: "i32", quorum: "i32", at: "i32" },
  ballots: { instance: "i32", ballot: "i32", from: "i32", to: "i32", quorumAt: "i32", proposer: "u8", end: "u8" },
  points: { at: "i32", instance: "i32", kind: "u8" },
  // The events that affect every instance, and their JSON text.
  shared: { at: "i32" },
  sharedText: { byte: "u8" },
};

/** Map each name to its index. @param {readonly string[]} names @returns {Record<string, number>} */
export function codesOf(names) {
  return Object.fromEntries(names.map((name, code) => [name, code]));
}

/** Arrays double up to this capacity. Larger ones grow by a quarter, to waste less memory. */
const DOUBLED = 262_144;

/** Return the next capacity of a growing array. @param {number} capacity @returns {number} */
export function nextCapacity(capacity) {
  return Math.max(256, capacity < DOUBLED ? capacity * 2 : Math.ceil(capacity * 1.25));
}

/** Return the array, or a longer copy if it cannot hold `count` entries. @template {Uint8Array | Int32Array} T @param {T} array @param {number} count @returns {T} */
export function withCapacity(array, count) {
  if (count <= array.length) return array;
  const wider = new /** @type {any} */ (array.constructor)(Math.max(count, nextCapacity(array.length)));
  wider.set(array);
  return wider;
}

/** An append-only table, stored as one array per column. */
export class Table {
  /** @param {Record<string, NumberType>} types */
  constructor(types) {
    this.count = 0;
    this.capacity = 0;
    /** @type {Record<string, any>} */
    this.columns = {};
    for (const name of Object.keys(types)) this.columns[name] = new ARRAYS[types[name]](0);
  }

  /** Append an entry and return its index. The caller must fill in every column. */
  add() {
    if (this.count === this.capacity) {
      this.capacity = nextCapacity(this.capacity);
      for (const name in this.columns) this.columns[name] = withCapacity(this.columns[name], this.capacity);
    }
    return this.count++;
  }

  /**
   * Append a complete entry and return its index. Too slow to call for every event.
   * @param {Record<string, number>} entry
   */
  push(entry) {
    const place = this.add();
    for (const name in entry) this.columns[name][place] = entry[name];
    return place;
  }

  /** Return the filled part of a column. @param {string} name */
  full(name) {
    return this.columns[name].subarray(0, this.count);
  }
}

/**
 * Serialize an index.
 * @param {Record<string, Table>} tables
 * @param {Record<string, any>} small the data for the JSON header
 * @returns {ArrayBuffer}
 */
export function encodeColumns(tables, small) {
  /** @type {[string, NumberType, number, number][]} */
  const columns = [];
  let end = 0;
  for (const [table, types] of Object.entries(TABLES)) {
    for (const [name, type] of Object.entries(types)) {
      columns.push([`${table}.${name}`, type, tables[table].count, end]);
      end += padded(tables[table].count * ARRAYS[type].BYTES_PER_ELEMENT);
    }
  }
  const text = new TextEncoder().encode(JSON.stringify({ ...small, columns }));
  const begin = 16 + padded(text.length);
  const bytes = new Uint8Array(begin + end);
  bytes.set(new TextEncoder().encode(MAGIC));
  new DataView(bytes.buffer).setUint32(8, padded(text.length), true);
  bytes.fill(0x20, 16, begin);
  bytes.set(text, 16);
  for (const [path, , , offset] of columns) {
    const [table, name] = path.split(".");
    const full = tables[table].full(name);
    bytes.set(new Uint8Array(full.buffer, full.byteOffset, full.byteLength), begin + offset);
  }
  return bytes.buffer;
}

/**
 * Parse an index. The columns are views of the buffer, not copies.
 * @param {ArrayBuffer} buffer
 * @returns {{tables: Record<string, Table>, small: Record<string, any>} | null} null if the buffer is not an index of this version
 */
export function decodeColumns(buffer) {
  if (buffer.byteLength < 16 || new TextDecoder().decode(new Uint8Array(buffer, 0, 8)) !== MAGIC) return null;
  const length = new DataView(buffer).getUint32(8, true);
  if (16 + length > buffer.byteLength) return null;
  const { columns, ...small } = JSON.parse(new TextDecoder().decode(new Uint8Array(buffer, 16, length)));
  /** @type {Record<string, Table>} */
  const tables = {};
  for (const [path, type, count, offset] of columns) {
    const [table, name] = path.split(".");
    if (TABLES[table]?.[name] !== type) return null;
    tables[table] ??= new Table(TABLES[table]);
    const from = 16 + length + offset;
    if (from + count * ARRAYS[/** @type {NumberType} */ (type)].BYTES_PER_ELEMENT > buffer.byteLength) return null;
    tables[table].columns[name] = new ARRAYS[/** @type {NumberType} */ (type)](buffer, from, count);
    tables[table].count = tables[table].capacity = count;
  }
  return Object.keys(TABLES).every((name) => tables[name] !== undefined) ? { tables, small } : null;
}

/** @param {number} length */
function padded(length) {
  return (length + 7) & ~7;
}
