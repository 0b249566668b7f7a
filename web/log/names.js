// Maps an event ID (n1/2/417) to the event's position in the log, without storing a string per
// event.

import { withCapacity } from "./columns.js";

/** The number of unused entries that an array may always have. Very sparse `seq` numbers go into a map instead. */
const SPARE = 100_000;

export class Names {
  constructor() {
    /**
     * `places` stores each position plus 1, so that 0 means no event.
     * @type {Map<string, {base: number, places: Int32Array, count: number, rest: Map<number, number>}>}
     */
    this.lists = new Map();
  }

  /**
   * @param {string} start node and incarnation: "n1/2" @param {number} seq @param {number} at
   */
  set(start, seq, at) {
    let list = this.lists.get(start);
    if (list === undefined) {
      // The first `seq` need not be 1, because the node may have started before the run.
      list = { base: seq, places: new Int32Array(64), count: 0, rest: new Map() };
      this.lists.set(start, list);
    }
    const place = seq - list.base;
    if (place < 0 || place > list.count * 4 + SPARE) return void list.rest.set(seq, at);
    if (place >= list.places.length) list.places = withCapacity(list.places, place + 1);
    list.places[place] = at + 1;
    list.count += 1;
  }

  /** @param {string} name @returns {number} the position, or -1 if there is no such event */
  get(name) {
    const cut = name.lastIndexOf("/");
    const list = this.lists.get(name.slice(0, cut));
    if (list === undefined) return -1;
    const seq = Number(name.slice(cut + 1));
    const place = seq - list.base;
    if (place >= 0 && place < list.places.length && list.places[place] > 0) return list.places[place] - 1;
    return list.rest.get(seq) ?? -1;
  }
}
