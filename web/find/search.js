// Finds the messages of a run that a query describes.

/** @import {App} from "../state/app.js" */
/** @import {Timeline, Flight} from "../log/timeline.js" */
/** @import {Proposal, Value} from "../log/types.d.ts" */
/** @import {Op, Query, Shape, Term, Wrong} from "./query.js" */

import { compareBallots, sameValue } from "../log/lines.js";
import { addTo, remembering } from "../log/lists.js";
import { ANSWERED_BY } from "../log/messages.js";
import { valueText } from "../log/values.js";
import { firstAt } from "../spacetime/layout.js";
import { FIELDS, parseQuery } from "./query.js";

/** @typedef {Record<string, any>} Bound the values of the variables */
/**
 * @typedef {object} Found
 * @property {Wrong | null} error
 * @property {number[][]} hits the matches, each with the flight indexes of one to three messages
 * @property {Uint8Array | null} mask per event, 1 if a matching message starts or ends there; null without a query
 * @property {boolean} stopped whether the search gave up before the end
 */

/** A search stops after examining this many messages, which takes about a second. */
const LOOKS_MOST = 2_000_000;
/** A slower search is not repeated for every new event of a live run. */
const SLOW_MS = 6;
const AGAIN_MS = 1000;

/** @type {Found} */
const NOTHING = { error: null, hits: [], mask: null, stopped: false };
/** @type {{timeline: Timeline | null, text: string, found: Found, made: number, took: number}} */
let last = { timeline: null, text: "", found: NOTHING, made: 0, took: 0 };

/**
 * Run a query. The last result is cached.
 * @param {Timeline} timeline @param {string} text
 * @returns {Found}
 */
export function matches(timeline, text) {
  const began = performance.now();
  if (last.text === text) {
    if (last.timeline === timeline) return last.found;
    // A live run has a new timeline after each batch, so reuse the previous result briefly.
    if (last.took > SLOW_MS && began - last.made < AGAIN_MS && sameRun(last.timeline, timeline)) return last.found;
  }
  const { query, error } = parseQuery(text);
  const found = query === null ? { ...NOTHING, error } : searched(timeline, query);
  last = { timeline, text, found, made: began, took: performance.now() - began };
  return found;
}

/** @param {Timeline | null} one @param {Timeline} other */
function sameRun(one, other) {
  return one !== null && one.catalogue === other.catalogue && one.length <= other.length && one.ms[0] === other.ms[0];
}

/**
 * Return, per event, whether it belongs to a match; null without a query.
 * @param {Pick<App, "timeline" | "find">} app @returns {Uint8Array | null}
 */
export function findMask({ timeline, find }) {
  return timeline === null || !find?.text ? null : matches(timeline, find.text).mask;
}

/** @param {Timeline} timeline @param {Query} query @returns {Found} */
function searched(timeline, query) {
  const search = new Search(timeline, query);
  /** @type {number[][]} */
  const hits = [];
  for (let place = 0; place < timeline.flightCount && search.looks < LOOKS_MOST; place += 1) {
    const hit = search.from(0, place, {});
    if (hit !== null) hits.push(hit);
  }
  const mask = new Uint8Array(timeline.length);
  for (const place of new Set(hits.flat())) {
    const flight = timeline.flight(place);
    mask[flight.sent] = 1;
    if (flight.fate !== "open" && flight.ended < mask.length) mask[flight.ended] = 1;
  }
  return { error: null, hits, mask, stopped: search.looks >= LOOKS_MOST };
}

class Search {
  /** @param {Timeline} timeline @param {Query} query */
  constructor(timeline, query) {
    this.timeline = timeline;
    this.query = query;
    this.looks = 0;
  }

  /**
   * Match the rest of the query, starting at a message.
   * @param {number} step the shape's index @param {number} place the message's index @param {Bound} bound
   * @returns {number[] | null}
   */
  from(step, place, bound) {
    this.looks += 1;
    const now = this.fits(this.query.shapes[step], place, bound);
    if (now === null) return null;
    if (step === this.query.shapes.length - 1) return [place];
    for (const next of this.followers(this.query.links[step], place)) {
      if (this.looks >= LOOKS_MOST) return null;
      const rest = this.from(step + 1, next, now);
      if (rest !== null) return [place, ...rest];
    }
    return null;
  }

  /** Yield the candidates for the next message, nearest first. @param {string} link @param {number} place @returns {Iterable<number>} */
  *followers(link, place) {
    const flight = this.timeline.flight(place);
    if (link === "answered-by") {
      yield* repliesOf(this.timeline).get(place) ?? [];
      return;
    }
    if (link === "leads-to" && flight.fate !== "received") return;
    // Candidates are in the same instance. Except for `then`, the receiver must have sent them.
    const all = placesOf(this.timeline).get(link === "then" ? `${flight.instance}` : `${flight.instance} ${flight.to}`) ?? [];
    for (let next = firstAt(all, place + 1); next < all.length; next += 1) {
      if (link === "then" || this.timeline.flight(all[next]).sent > flight.ended) yield all[next];
    }
  }

  /**
   * Return the variable bindings if a message matches a shape, or else null.
   * @param {Shape} shape @param {number} place @param {Bound} bound @returns {Bound | null}
   */
  fits({ kinds, terms }, place, bound) {
    const flight = this.timeline.flight(place);
    if (kinds.length > 0 && !kinds.includes(flight.kind)) return null;
    let now = bound;
    for (const term of terms) {
      if (term.variable !== null && now[term.variable] === undefined) {
        const first = subjectOf(term.field, flight);
        if (first === null) return null;
        now = { ...now, [term.variable]: first };
      } else if (!this.holds(term, flight, place, now)) return null;
    }
    return now;
  }

  /** @param {Term} term @param {Flight} flight @param {number} place @param {Bound} bound */
  holds(term, flight, place, bound) {
    const { field, op } = term;
    if (FIELDS[field].type === "ballot") return compared(term, subjectOf(field, flight), bound);
    if (FIELDS[field].type === "value") return saysValue(term, subjectOf(field, flight), bound);
    const isSo = (/** @type {any} */ one) => COMPUTED_FIELDS[field]?.(flight, one, place, this) ?? one === subjectOf(field, flight);
    return wanted(term, bound).some(isSo) === (op !== "!=");
  }

  /** @param {number} place @param {string} kind */
  isAnswered(place, kind) {
    const heard = (repliesOf(this.timeline).get(place) ?? []).filter((one) => this.timeline.flight(one).fate === "received");
    if (kind === "none") return heard.length === 0;
    return kind === "any" ? heard.length > 0 : heard.some((one) => this.timeline.flight(one).kind === kind);
  }

  /** Whether an explanation of the message's send or receive event has this kind, rule or word. @param {Flight} flight @param {string} word */
  isExplained(flight, word) {
    const ends = flight.fate === "received" ? [flight.sent, flight.ended] : [flight.sent];
    return ends.some((at) =>
      (this.timeline.why.get(at) ?? []).some((why) => why.kind === word || (word === "wrong" && !why.ok) || why.sentence.toLowerCase().includes(word)),
    );
  }
}

/* --- parts of a message ---------------------------------------------------------------------- */

/**
 * Tests for the fields that are computed, not read from the message.
 * @type {Record<string, (flight: Flight, wanted: string, place: number, search: Search) => boolean>}
 */
const COMPUTED_FIELDS = {
  with: ({ source, to }, node) => node === source || node === to,
  fate: hasFate,
  held: ({ holds }, wanted) => holds.length > 0 === (wanted === "yes"),
  answer: (_flight, kind, place, search) => search.isAnswered(place, kind),
  instance: ({ instance }, name, _place, { timeline }) => String(instance) === name || timeline.instanceNames.get(instance ?? -1) === name,
  rule: (_flight, rule, place, { timeline }) => rulesQuoting(timeline).get(place)?.some((one) => [one, "any"].includes(rule.toLowerCase())) === true,
  why: (flight, word, _place, search) => search.isExplained(flight, word.toLowerCase()),
};

/** For each field, the part of a message that a variable binds to. @type {Record<string, (flight: Flight) => any>} */
const SUBJECTS = {
  from: ({ source }) => source,
  to: ({ to }) => to,
  ballot: ({ ballot }) => ballot,
  promised: ({ promised }) => promised,
  value: ({ value }) => value,
  reports: ({ kind, accepted }) => (kind === "promise" ? /** @type {Proposal | null} */ (accepted)?.value : null),
};

/** @param {string} field @param {Flight} flight @returns {any} null if the message has no such part */
function subjectOf(field, flight) {
  return SUBJECTS[field]?.(flight) ?? null;
}

/** @param {Term} term @param {Bound} bound @returns {any[]} */
function wanted(term, bound) {
  return term.variable === null ? term.values : [bound[term.variable]];
}

/** For each operator, a test of the comparison results. Only equality and inequality take several. @type {Record<Op, (signs: number[]) => boolean>} */
const COMPARED = {
  ":": (signs) => signs.includes(0),
  "!=": (signs) => !signs.includes(0),
  "<": ([sign]) => sign < 0,
  "<=": ([sign]) => sign <= 0,
  ">": ([sign]) => sign > 0,
  ">=": ([sign]) => sign >= 0,
};

/** @param {Term} term @param {string | null} ballot @param {Bound} bound */
function compared(term, ballot, bound) {
  return ballot !== null && COMPARED[term.op](wanted(term, bound).map((one) => Math.sign(compareBallots(ballot, one))));
}

/** @param {Term} term @param {Value | null} value @param {Bound} bound */
function saysValue(term, value, bound) {
  if (term.variable !== null) return value !== null && sameValue(value, bound[term.variable]) === (term.op !== "!=");
  const one = (/** @type {string} */ text) => {
    if (!term.quoted && text === "any") return value !== null;
    if (!term.quoted && text === "none") return value === null;
    return value !== null && valueText(value) === text;
  };
  // `!=apple` matches only messages that have a value, and `!=none` means `any`.
  const named = term.values.some((text) => term.quoted || !["any", "none"].includes(text));
  return term.values.some(one) === (term.op !== "!=") && !(term.op === "!=" && named && value === null);
}

/** @param {Flight} flight @param {string} fate */
function hasFate({ fate: is }, fate) {
  if (fate === "lost") return is !== "received" && is !== "open";
  return is === (fate === "wall" ? "walled" : fate);
}

/** For each message, the rules whose violations cite it. */
const rulesQuoting = remembering((/** @type {Timeline} */ { verdict, flightAt }) => {
  /** @type {Map<number, string[]>} */
  const rules = new Map();
  for (const { rule, events } of verdict?.violations ?? []) {
    for (const { at } of events) if (at >= 0) addTo(rules, flightAt[at], rule.toLowerCase());
  }
  return rules;
});

/* --- requests and replies ------------------------------------------------------------------------ */

/** Message indexes in send order, grouped by instance, and by instance and sender. */
const placesOf = remembering((/** @type {Timeline} */ timeline) => {
  /** @type {Map<string, number[]>} */
  const found = new Map();
  for (let place = 0; place < timeline.flightCount; place += 1) {
    const { instance, source } = timeline.flight(place);
    addTo(found, `${instance}`, place);
    addTo(found, `${instance} ${source}`, place);
  }
  return found;
});

/** Whether a message that was sent after a request is a reply to it. @param {Flight} flight @param {Flight} request */
function isAnswer({ kind, to }, request) {
  return to === request.source && ANSWERED_BY[request.kind]?.includes(kind);
}

/**
 * Map each request to its replies. A node replies to one message before it handles the next of the same
 * instance.
 */
const repliesOf = remembering((/** @type {Timeline} */ timeline) => {
  /** @type {Map<number, number[]>} */
  const found = new Map();
  /** The event at which each node last received a message, by instance. @type {Map<string, number>} */
  const taken = new Map();
  const takenAt = (/** @type {string} */ node, /** @type {number | null} */ instance) => taken.get(`${node} ${instance}`) ?? -1;
  for (let at = 0; at < timeline.length; at += 1) {
    const place = timeline.flightAt[at];
    if (place < 0) continue;
    const flight = timeline.flight(place);
    if (flight.sent === at) {
      // A Status may ask about all instances, but each reply is about one.
      const last = Math.max(takenAt(flight.source, flight.instance), takenAt(flight.source, null));
      const request = last < 0 ? -1 : timeline.flightAt[last];
      if (request >= 0 && isAnswer(flight, timeline.flight(request))) addTo(found, request, place);
    } else if (flight.ended === at && flight.fate === "received") taken.set(`${flight.to} ${flight.instance}`, at);
  }
  return found;
});
