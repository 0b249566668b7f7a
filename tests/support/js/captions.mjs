// Reports the captions that Next shows from the start of a run to its end, for either protocol.
// Reads {text, verdict, run} as JSON from standard input.
import { readFileSync } from "node:fs";
import { currentRule } from "../../../web/algorithm/current.js";
import { openFiles } from "../../../web/log/files.js";
import { buildTimeline } from "../../../web/log/timeline.js";
import { captionOf } from "../../../web/ring/key_moments/captions.js";
import { keyMomentsOf } from "../../../web/ring/key_moments/index.js";
import { FIRST } from "../../../web/state/app.js";

// lit-html and the stage's modules look at the browser when they are loaded.
globalThis.document ??= { createTreeWalker: () => ({}) };
globalThis.matchMedia ??= () => ({ matches: false });
const { openLines } = await import("../../../web/multi/open.js");

const catalogue = JSON.parse(readFileSync(new URL("../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const { text, verdict, run: meta } = JSON.parse(readFileSync(0, "utf-8"));
const files = new Map([
  ["events.jsonl", text],
  ["verdict.json", JSON.stringify(verdict)],
  ["run.json", JSON.stringify(meta)],
]);
const read = openFiles(catalogue, files, "run");

function captionsOf(timeline, isShown = () => true) {
  const app = { timeline, instance: 0, mode: "replay" };
  return keyMomentsOf(app)
    .filter(isShown)
    .map((moment) => {
      const parts = captionOf(app, moment).parts.map((part) => (typeof part === "string" ? part : part.value));
      const event = moment.at === null ? null : timeline.nameOf(moment.at);
      const cause = timeline.multi?.run.log.elections.causes.get(timeline.multi.positionAt(moment.at));
      const rule = currentRule({ ...FIRST, ...app, cursor: moment.stopAt })?.rule;
      return { kind: moment.kind, text: parts.join(""), event, cause, rule };
    });
}

/** Follow the route of a Multi-Paxos run through its slots. */
async function alongRoute() {
  const { run } = (await openLines(catalogue, read, files, "run")).timeline.multi;
  const { route } = run.log;
  return route.stops.flatMap((stop) => {
    const timeline = run.openNow(stop.slot);
    return captionsOf(timeline, ({ at }) => route.isInStop(timeline.multi.positionAt(at), stop.at));
  });
}

const isMulti = meta.protocol === "multi";
const captions = isMulti ? await alongRoute() : captionsOf(buildTimeline(catalogue, { lines: read.lines, meta, verdict }));
process.stdout.write(JSON.stringify(captions));
