// Reports what the web UI shows for a run: the order of its events and, for single-decree Paxos, the ring's
// instance and replies. Reads the run's files, by name, as JSON from standard input.
import { readFileSync } from "node:fs";
import { openFiles } from "../../../web/log/files.js";
import { lineId } from "../../../web/log/lines.js";
import { buildTimeline } from "../../../web/log/timeline.js";
import { isMulti } from "../../../web/open/protocol.js";
import { requestsOf } from "../../../web/ring/requests.js";

// lit-html and the stage's modules look at the browser when they are loaded.
globalThis.document ??= { createTreeWalker: () => ({}) };
globalThis.matchMedia ??= () => ({ matches: false });
const { FIRST } = await import("../../../web/state/app.js");
const { shownInstance } = await import("../../../web/ring/shown_instance.js");

const catalogue = JSON.parse(readFileSync(new URL("../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const run = openFiles(catalogue, new Map(Object.entries(JSON.parse(readFileSync(0, "utf-8")))), "run");

function ring() {
  const timeline = buildTimeline(catalogue, run);
  const replyCount = (at) => requestsOf(timeline, at, timeline.instanceOf(at)).filter(({ outcome }) => outcome === "ok").length;
  return {
    instances: run.lines.map((_, cursor) => shownInstance({ ...FIRST, timeline, cursor, details: false })),
    replyCounts: run.lines.map(({ event }, at) => (event === "propose_completed" ? replyCount(at) : null)),
  };
}

process.stdout.write(JSON.stringify({ order: run.lines.map(lineId), ...(run.lines.some(isMulti) ? {} : ring()) }));
