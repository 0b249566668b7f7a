// Plays a log event by event, and reports what the ring and the space-time view show at each step.
// Reads a JSON request from standard input: the log's path, and whether to open it as "recorded",
// "live" or "long".
import { readFileSync } from "node:fs";
import { openFiles } from "../../../web/log/files.js";
import { lineId } from "../../../web/log/lines.js";
import { buildTimeline, extended, stateAt } from "../../../web/log/timeline.js";
import { openDropped } from "../../../web/open/log.js";
import { isMulti } from "../../../web/open/protocol.js";
import { geometry } from "../../../web/ring/geometry.js";
import { captionOf } from "../../../web/ring/key_moments/captions.js";
import { keyMomentsOf } from "../../../web/ring/key_moments/index.js";
import { messagesOf } from "../../../web/ring/messages.js";
import { paceOf } from "../../../web/ring/pace.js";
import { partitionsOf } from "../../../web/ring/partitions.js";
import { currentInstance } from "../../../web/state/app.js";
import "./index_in_thread.mjs";

// lit-html needs a document when it loads, and the ring measures its texts on a canvas.
const context = { measureText: ({ length }) => ({ width: length * 7 }) };
globalThis.document = { createTreeWalker: () => ({}), createElement: () => ({ getContext: () => context }) };
globalThis.getComputedStyle = () => ({ fontFamily: "sans-serif" });
const { MultiLog } = await import("../../../web/multi/log.js");
const { openFile } = await import("../../../web/multi/open.js");
const { MultiRun } = await import("../../../web/multi/run.js");
const { nodesOf } = await import("../../../web/ring/nodes.js");

const LOG = "events.jsonl";
const { path, opened } = JSON.parse(readFileSync(0, "utf-8"));
const catalogue = JSON.parse(readFileSync(new URL("../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const text = readFileSync(path, "utf-8");
const { lines } = openFiles(catalogue, new Map([[LOG, text]]), path);

/** Open the log from an index. Blank lines make it long enough for that. */
async function indexed() {
  const bytes = Buffer.from(text + `${" ".repeat(9999)}\n`.repeat(500));
  const { timeline } = await openDropped(catalogue, [new File([bytes], LOG)], path);
  // The phases must not depend on events that are not loaded yet.
  void timeline.walls;
  await timeline.core.store.want(lines.keys());
  return timeline;
}

async function singleDecree() {
  if (opened === "long") return indexed();
  let timeline = buildTimeline(catalogue, { lines: opened === "live" ? lines.slice(0, 1) : lines });
  for (const line of lines.slice(timeline.length)) {
    keyMomentsOf({ timeline, instance: 0 });
    timeline = extended(timeline, [line]);
  }
  return timeline;
}

async function multiRun() {
  if (opened === "long") return (await openFile(catalogue, new File([text], LOG), new Map(), path, () => {})).timeline.multi.run;
  const run = new MultiRun(catalogue, new MultiLog(), null);
  let timeline = null;
  for (const line of lines) {
    run.log.add(line);
    if (opened === "live") timeline = run.openNow(run.log.route.slotAt(Infinity), timeline);
  }
  return run;
}

/** Yield each step of playback: the position in the log, its timeline and its cursor. */
async function* steps() {
  const run = lines.some(isMulti) ? await multiRun() : null;
  let timeline = run === null ? await singleDecree() : null;
  for (const [at, line] of lines.entries()) {
    if (run !== null) {
      const slot = run.log.route.slotAt(at);
      if (timeline?.multi.slot !== slot) timeline = await run.open(slot);
      // A link to the event of another slot sets this moment, which the grid shows.
      timeline.multi.anchor = { at, id: lineId(line) };
    }
    yield [at, timeline, timeline.multi?.cursorAt(at) ?? at];
  }
}

/** The distinct pictures, as JSON. Each maps the links and nodes that have a fault to its look. */
const pictures = new Map();

function pictureOf(partitions, nodes) {
  const links = partitions.flatMap(({ cuts, change }) => cuts.map((link) => [link, change ?? "cut"]));
  const halted = nodes.map(({ name, node, status, change }) => [name ?? node, change ?? status]);
  const key = JSON.stringify(Object.fromEntries([...links, ...halted].filter(([, look]) => look !== "up" && look !== "unseen")));
  if (!pictures.has(key)) pictures.set(key, pictures.size);
  return pictures.get(key);
}

const plain = (parts) => parts.map((part) => part.value ?? part).join("");
const shown = { ring: [], spacetime: [], drawn: {}, outlasting: {}, captions: [] };
let geo = null;
for await (const [at, timeline, cursor] of steps()) {
  const app = { timeline, cursor, instance: 0, mode: "story" };
  const instance = currentInstance(app);
  const state = stateAt(timeline, cursor, instance);
  geo ??= geometry(700, 500, timeline.lanes, null);
  shown.ring.push(pictureOf(partitionsOf(state, geo), nodesOf(state, instance, geo, [], [], () => undefined)));
  if ((timeline.multi?.positionAt(cursor) ?? at) !== at) {
    shown.spacetime.push(null);
    continue;
  }
  const covers = ({ from, to }) => from <= cursor && cursor < to;
  shown.spacetime.push(pictureOf(timeline.walls.filter(covers), timeline.nodeSpans.filter(covers)));
  const ms = paceOf(timeline);
  for (const { flight, outlastsCut } of messagesOf(timeline, cursor, state, instance, { ms, now: ms[cursor] }, () => false)) {
    shown.drawn[flight.id] ??= at;
    if (outlastsCut) shown.outlasting[flight.id] ??= at;
  }
  for (const moment of keyMomentsOf(app).filter((one) => one.at === cursor)) {
    const { parts, label } = captionOf(app, moment);
    shown.captions.push({ at, kind: moment.change ?? moment.kind, text: plain(parts), label: plain(label) });
  }
}
process.stdout.write(JSON.stringify({ ...shown, order: lines.map(lineId), pictures: [...pictures.keys()].map((key) => JSON.parse(key)) }));
