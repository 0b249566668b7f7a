// Summary statistics of a run, for the comparison table. Pure functions.

/** @import {Timeline} from "../log/timeline.js" */

import { runVerdictOf, standingOf } from "../log/verdict.js";
import { KINDS } from "../log/messages.js";
import { restOf } from "../log/timeline.js";
import { shortText } from "../log/values.js";
import { lostAt } from "../spacetime/message_status.js";
import { words as base } from "../words.js";
import { compareWords as words } from "./words.js";

/**
 * @param {Timeline} timeline
 * @returns {[string, string][]} labels and values, with the same labels in the same order for every run
 */
export function figuresOf(timeline) {
  const count = timeline.length;
  const kinds = new Map();
  let lost = 0;
  for (let place = 0; place < timeline.flightCount; place += 1) {
    const flight = timeline.flight(place);
    kinds.set(flight.kind, (kinds.get(flight.kind) ?? 0) + 1);
    if (lostAt(timeline, flight) < Infinity) lost += 1;
  }
  // The time until a value is chosen is measured from the first client request.
  const request = timeline.points.find(({ kind }) => kind === "propose")?.at ?? -1;
  const choice = timeline.chosen[0];
  const { verdict } = timeline;
  return [
    [words.verdict, verdict === null ? base.noVerdict : `${base.ruleMarks[runVerdictOf(verdict)]} ${base.verdicts[standingOf(verdict)]}`],
    [words.broken, verdict === null ? base.none : [...new Set(verdict.violations.map((one) => one.rule))].join(", ") || base.none],
    [words.chosen, choice === undefined ? words.nothing : chosenText(timeline)],
    [words.timeToChoice, choice === undefined ? base.none : base.ms(timeline.ms[choice.at] - (request < 0 ? 0 : timeline.ms[request]))],
    [words.lasted, base.ms(timeline.ms[restOf(timeline)])],
    [base.events, count.toLocaleString("en")],
    [words.ballots, String(timeline.ballots.length)],
    [words.messages, timeline.flightCount.toLocaleString("en")],
    ...KINDS.map((kind) => /** @type {[string, string]} */ ([words.ofKind(base.kinds[kind]), (kinds.get(kind) ?? 0).toLocaleString("en")])),
    [words.lost, lost.toLocaleString("en")],
  ];
}

/** List the chosen values by instance. If an instance chose two values, both are listed. @param {Timeline} timeline */
function chosenText({ chosen }) {
  const labels = chosen.slice(0, 3).map(({ value, ballot }) => words.chosenAt(shortText(value), ballot));
  return chosen.length > 3 ? `${labels.join("; ")}; ${words.andMore(chosen.length - 3)}` : labels.join("; ");
}
