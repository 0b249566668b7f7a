// The live event stream, which delivers each log event exactly once.
//
// A message's ID is the number of events so far. After a lost connection or a hidden tab, the
// stream resumes from that cursor. Events are passed on once per frame, in causal order.

/** @import {Line} from "../log/types.d.ts" */

import { lineOf } from "../log/lines.js";
import { CausalOrder } from "./order.js";

const EVENTS = "live/events";
/** The maximum number of events per frame, so that catching up does not freeze the page. */
const MOST_PER_FRAME = 3000;
/** The delay before a retry. The browser does not reconnect after an HTTP error. */
const TRY_AGAIN_MS = 1500;

/**
 * @typedef {object} FeedActs
 * @property {() => boolean} isShown whether the page shows the run. If it does not, the feed closes, and keeps its events for `resume`
 * @property {(lines: Line[]) => void} lines called at most once per frame, in order, without gaps or duplicates
 * @property {(state: "off" | "connecting" | "open" | "lost") => void} state
 * @property {(name: "live" | "safety" | "verdict" | "why" | "ended", content: any) => void} onMessage
 * @property {() => void} refused the server rejected the cursor or is not responding; call `resume` or `open` to continue
 */

export class Feed {
  /** @param {FeedActs} act */
  constructor(act) {
    this.act = act;
    /** The number of events received, including those not yet passed on. */
    this.received = 0;
    /** Identifies the run's stream, because a cursor is valid for only one run. */
    this.epoch = "";
    this.route = EVENTS;
    /** @type {EventSource | null} */
    this.source = null;
    /** Unparsed events that wait for the next frame. @type {string[]} */
    this.rows = [];
    this.order = new CausalOrder();
    this.asked = false;
    this.wanted = false;
    /** @type {number | undefined} */
    this.retry = undefined;
    document.addEventListener("visibilitychange", () => this.#onVisibilityChange());
  }

  /** Stream from the first event until `close`. @param {string} [epoch] from `live.json`, or a scenario's ID @param {string} [route] */
  open(epoch = "", route = EVENTS) {
    this.close();
    this.route = route;
    this.epoch = epoch;
    this.received = 0;
    this.rows = [];
    this.order = new CausalOrder();
    this.resume();
  }

  /** Continue from where `close` stopped. */
  resume() {
    this.wanted = true;
    this.#connect();
    this.#scheduleFrame();
  }

  close() {
    this.wanted = false;
    this.#disconnect();
    this.act.state("off");
  }

  /** Disconnect while the tab is hidden, because browsers allow few connections per origin. */
  #onVisibilityChange() {
    if (!this.wanted) return;
    if (!document.hidden) return this.#connect();
    this.#disconnect();
    this.act.state("off");
  }

  #disconnect() {
    window.clearTimeout(this.retry);
    this.source?.close();
    this.source = null;
  }

  #connect() {
    if (this.source !== null || document.hidden) return;
    this.act.state("connecting");
    const source = new EventSource(`${this.route}?after=${this.received}${this.epoch === "" ? "" : `&epoch=${encodeURIComponent(this.epoch)}`}`);
    this.source = source;
    source.addEventListener("open", () => this.act.state("open"));
    source.addEventListener("error", () => this.#failed(source));
    source.addEventListener("lines", (event) => this.#onLines(event));
    for (const name of /** @type {const} */ (["live", "safety", "verdict", "why"])) {
      source.addEventListener(name, (event) => this.act.onMessage(name, JSON.parse(event.data)));
    }
    source.addEventListener("ended", (event) => {
      if (!this.act.isShown()) return this.close();
      const content = JSON.parse(event.data);
      // Pass on the remaining events before reporting the end.
      this.#flush(Infinity);
      this.close();
      this.act.onMessage("ended", content);
    });
  }

  /** @param {EventSource} source */
  #failed(source) {
    if (source !== this.source) return;
    this.act.state("lost");
    // Unless the source is closed, the browser reconnects by itself, from the last ID.
    if (source.readyState !== EventSource.CLOSED) return;
    this.#disconnect();
    this.retry = window.setTimeout(() => {
      if (this.wanted && !document.hidden) this.act.refused();
    }, TRY_AGAIN_MS);
  }

  /** @param {MessageEvent} event */
  #onLines(event) {
    const rows = event.data.split("\n");
    const first = Number(event.lastEventId) - rows.length;
    if (!(first <= this.received)) {
      // Events are missing, so reconnect from the last one received.
      this.#disconnect();
      this.#connect();
      return;
    }
    const fresh = rows.slice(this.received - first);
    this.received += fresh.length;
    for (const row of fresh) this.rows.push(row);
    this.#scheduleFrame();
  }

  #scheduleFrame() {
    if (this.asked || !this.wanted || (this.rows.length === 0 && this.order.waiting.size === 0)) return;
    this.asked = true;
    requestAnimationFrame(() => {
      this.asked = false;
      if (!this.wanted) return;
      if (!this.act.isShown()) return this.close();
      this.#flush(MOST_PER_FRAME);
      this.#scheduleFrame();
    });
  }

  /** @param {number} most */
  #flush(most) {
    const rows = this.rows.splice(0, most);
    // At the end of the run, no missing cause can still arrive.
    const lines = this.order.pass(rows.map(lineOf), most === Infinity ? Infinity : performance.now());
    if (lines.length > 0) this.act.lines(lines);
  }
}
