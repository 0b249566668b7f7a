// Reports each stop of Next in some runs: its caption, and what the ring shows there. Reads a
// directory of runs and their names as JSON from standard input.
import { readFileSync } from "node:fs";
import { openFiles } from "../../../web/log/files.js";
import { instanceOf } from "../../../web/log/reducer.js";
import { buildTimeline, stateAt } from "../../../web/log/timeline.js";
import { keyMomentsOf } from "../../../web/ring/key_moments/index.js";

// lit-html and the stage's modules look at the browser when they are loaded.
globalThis.document ??= { createTreeWalker: () => ({}) };
globalThis.matchMedia ??= () => ({ matches: false });
const { openLines } = await import("../../../web/multi/open.js");

const catalogue = JSON.parse(readFileSync(new URL("../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const { folder, names } = JSON.parse(readFileSync(0, "utf-8"));

function stopOf(timeline, { kind, stepText, stopAt }) {
  const instance = timeline.current[stopAt];
  const { chosen } = instanceOf(stateAt(timeline, stopAt, instance), instance);
  return {
    kind,
    say: stepText,
    position: timeline.multi?.positionAt(stopAt) ?? stopAt,
    chosen: chosen.map(({ value }) => value),
  };
}

async function stopsOf(name) {
  const file = (one) => [one, readFileSync(`${folder}/${name}/${one}`, "utf-8")];
  const files = new Map(["events.jsonl", "verdict.json", "run.json"].map(file));
  const [meta, verdict] = ["run.json", "verdict.json"].map((one) => JSON.parse(files.get(one)));
  const read = openFiles(catalogue, files, "run");
  if (meta.protocol !== "multi") {
    const timeline = buildTimeline(catalogue, { lines: read.lines, meta, verdict });
    return keyMomentsOf({ timeline, instance: 0 }).map((moment) => stopOf(timeline, moment));
  }
  const { run } = (await openLines(catalogue, read, files, "run")).timeline.multi;
  const { route } = run.log;
  return route.stops.flatMap((stop) => {
    const timeline = run.openNow(stop.slot);
    return keyMomentsOf({ timeline, instance: 0 })
      .filter(({ at }) => route.isInStop(timeline.multi.positionAt(at), stop.at))
      .map((moment) => stopOf(timeline, moment));
  });
}

process.stdout.write(JSON.stringify(await Promise.all(names.map(stopsOf))));
