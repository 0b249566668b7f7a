// Reports the captions that the web UI's stage shows for stories, and the state of the picture at
// each caption. Reads a directory of stories and their names as JSON from standard input.
import { readFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { compareBallots } from "../../../web/log/lines.js";
import { instanceOf } from "../../../web/log/reducer.js";
import { buildTimeline, extended, stateAt } from "../../../web/log/timeline.js";
import { FLIGHT_MS, lineAt, paceOf, restMs } from "../../../web/ring/pace.js";
import { captionOf } from "../../../web/ring/key_moments/captions.js";
import { keyMomentIndexAt, keyMomentsOf } from "../../../web/ring/key_moments/index.js";

const { folder, names } = JSON.parse(readFileSync(0, "utf-8"));
const catalogue = JSON.parse(readFileSync(new URL("../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));

function filesOf(name) {
  const file = (one) => readFileSync(`${folder}/${name}/${one}`, "utf-8");
  const lines = file("events.jsonl").trimEnd().split("\n").map((line) => JSON.parse(line));
  return { lines, meta: JSON.parse(file("run.json")), verdict: JSON.parse(file("verdict.json")) };
}

/** Values are put in brackets, because they are untrusted text. */
const text = (parts) => parts.map((part) => (typeof part === "string" ? part : `[${part.value}]`)).join("");

function moment(app, one) {
  const { timeline } = app;
  const caption = captionOf(app, one);
  const instance = timeline.instanceOf(one.at ?? 0) || timeline.current[one.at ?? 0];
  const { acceptors } = instanceOf(stateAt(timeline, one.stopAt, instance), instance);
  const line = one.at === null ? {} : timeline.line(one.at);
  const value = caption.parts.find((part) => typeof part !== "string")?.value;
  return {
    ...one,
    text: text(caption.parts),
    label: text(caption.label),
    why: text(caption.why),
    /** What the picture shows: disks with the value that is told of, and disks that hold the promise. */
    disks: Object.values(acceptors).filter(({ disk }) => disk.accepted?.value === value).length,
    promises: (line.ballot ?? null) === null ? 0 : Object.values(acceptors).filter(({ disk }) => compareBallots(disk.promised, line.ballot) >= 0).length,
  };
}

/** Whether a run that comes line by line, and is looked at all the time, has the same key moments in the end. */
function grows(name) {
  const { lines, meta } = filesOf(name);
  const whole = buildTimeline(catalogue, { lines, meta, verdict: null });
  let timeline = buildTimeline(catalogue, { lines: lines.slice(0, 5), meta, verdict: null });
  for (let at = 5; at < lines.length; at += 1) {
    keyMomentsOf({ timeline, instance: 0 });
    timeline = extended(timeline, [lines[at]]);
  }
  return isDeepStrictEqual(keyMomentsOf({ timeline, instance: 0 }), keyMomentsOf({ timeline: whole, instance: 0 }));
}

function story(name) {
  const timeline = buildTimeline(catalogue, filesOf(name));
  const app = { timeline, instance: 0, mode: "story" };
  const moments = keyMomentsOf(app);
  const ms = paceOf(timeline);
  const flights = Array.from({ length: timeline.flightCount }, (_, place) => timeline.flight(place)).filter(({ fate, source, to, holds }) => fate === "received" && source !== to && holds.length === 0);
  return {
    name,
    moments: moments.map((one) => moment(app, one)),
    found: moments.every((one, place) => keyMomentIndexAt(app, one.stopAt) === place),
    grows: grows(name),
    forwards: ms.every((one, at) => at === 0 || one >= ms[at - 1]),
    shortest: Math.min(...Array.from({ length: flights.length }, (_, place) => ms[flights[place].ended] - ms[flights[place].sent]), Infinity),
    flight: FLIGHT_MS,
    /** Whoever rests at a line stands there, and not at the next. */
    rests: Array.from(ms, (_, at) => at).every((at) => ms[at + 1] === ms[at] || lineAt(ms, restMs(ms, at)) === at),
  };
}

process.stdout.write(JSON.stringify(names.map(story)));
