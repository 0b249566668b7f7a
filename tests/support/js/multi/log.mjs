// Opens a Multi-Paxos log with the web UI's modules, and reports what each slot shows. Reads
// {ask, text, verdict, ...} as JSON from standard input.
import { readFileSync } from "node:fs";
import { currentRule } from "../../../../web/algorithm/current.js";
import { openFiles } from "../../../../web/log/files.js";
import { narrate } from "../../../../web/log/narration.js";
import { stateAt } from "../../../../web/log/timeline.js";
import { captionOf } from "../../../../web/ring/key_moments/captions.js";
import { keyMomentsOf } from "../../../../web/ring/key_moments/index.js";

// lit-html and the stage's modules look at the browser when they are loaded.
globalThis.document ??= { createTreeWalker: () => ({}) };
globalThis.matchMedia ??= () => ({ matches: false });
const { columnsAt, rowsAt } = await import("../../../../web/multi/cells.js");
const { grown, startRun } = await import("../../../../web/multi/growing.js");
const { Replicas } = await import("../../../../web/multi/replicas.js");
const { openFile, openLines } = await import("../../../../web/multi/open.js");
const { project } = await import("../../../../web/multi/project.js");
const { FIRST } = await import("../../../../web/state/app.js");
const { keptLive, reached } = await import("../../../../web/state/cursor.js");
const { wentLive } = await import("../../../../web/state/playback.js");
const { parseSlot, slotName } = await import("../../../../web/log/slots.js");

const catalogue = JSON.parse(readFileSync(new URL("../../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const request = JSON.parse(readFileSync(0, "utf-8"));
const files = new Map([["events.jsonl", request.text]]);
if (request.verdict) files.set("verdict.json", JSON.stringify(request.verdict));
if (request.run) files.set("run.json", JSON.stringify(request.run));

const read = () => openFiles(catalogue, files, "run");
const inMemory = () => openLines(catalogue, read(), files, "run");
const fromFile = () => openFile(catalogue, new File([request.text], "events.jsonl"), files, "run", () => {});

/** Values are put in brackets, because they are untrusted text. */
const text = (parts) => parts.map((part) => (typeof part === "string" ? part : `[${part.value}]`)).join("");

function shown(timeline) {
  const app = { ...FIRST, timeline };
  const captions = keyMomentsOf(app).map((moment) => captionOf(app, moment));
  const cursors = Array.from({ length: timeline.length }, (_, at) => at);
  const [state] = Object.values(stateAt(timeline, timeline.length - 1).instances);
  return {
    captions: captions.map(({ parts }) => text(parts)),
    whys: captions.map(({ why }) => text(why)),
    sentences: cursors.map((at) => narrate(timeline.catalogue, timeline.narratedLine(at))),
    rules: cursors.map((cursor) => currentRule({ ...app, cursor })?.rule ?? null),
    ids: cursors.map((at) => timeline.nameOf(at)),
    positions: cursors.map((at) => timeline.multi.positionAt(at)),
    chosen: state?.chosen.map(({ value }) => value) ?? [],
    violations: (timeline.verdict?.violations ?? []).map(({ rule, at }) => [rule, at < 0 ? null : timeline.nameOf(at)]),
  };
}

async function bySlot(opened, describe) {
  const { run } = (await opened).timeline.multi;
  return Object.fromEntries(await Promise.all(run.log.slots.map(async (slot) => [slotName(slot), await describe(run, slot)])));
}

/** Return the grid at each requested position. By default that is the end, with slot 1 selected. */
async function grids(opened) {
  const { members, multi } = (await opened).timeline;
  const { log } = multi.run;
  return (request.positions ?? [log.length - 1]).map((at) => {
    const { columns } = columnsAt(log, members, at, { selected: request.slot ?? 1, count: request.count ?? 4, start: 0 });
    const { chosen, rows } = rowsAt(log, members, at, columns);
    return { columns, chosen, ...Object.fromEntries(rows.map((row) => [row.node, row])) };
  });
}

const ANSWERS = {
  grids: () => grids(inMemory()),
  gridsOfFile: () => grids(fromFile()),
  route: async () => (await inMemory()).timeline.multi.run.log.route.stops.map(({ slot }) => slotName(slot)),
  /** Follow a run that grows by one event at a time and is played at once, and return the moment shown after each. */
  followed() {
    const { lines } = read();
    let app = wentLive({ ...FIRST, mode: "live", timeline: startRun(catalogue, lines.slice(0, 1), null, {}), cursor: 0 });
    return lines.slice(1).map((line) => {
      app = grown(app, [line], {});
      const { run } = app.timeline.multi;
      for (app = reached(app, Infinity); app.slotWanted !== null; app = reached(app, Infinity)) {
        const timeline = run.openNow(app.slotWanted.slot, null, app.slotWanted.at);
        app = { ...app, timeline, cursor: timeline.multi.cursorAt(app.slotWanted.at), slotWanted: null };
      }
      app = keptLive(app, false);
      return app.timeline.multi.momentAt(app.cursor);
    });
  },
  projected: () => bySlot(inMemory(), async ({ log }, slot) => project(await log.read(log.positionsOf(slot)), slot).filter(Boolean)),
  slots: () => bySlot(inMemory(), async (run, slot) => shown(await run.open(slot))),
  slotsOfFile: () => bySlot(fromFile(), async (run, slot) => shown(await run.open(slot))),
  readCounts: () => bySlot(fromFile(), ({ log }, slot) => log.positionsOf(slot).length),
  notices: async () => [(await inMemory()).notice, (await fromFile()).notice],
  async located() {
    const { timeline, at, notice } = await (await inMemory()).timeline.multi.run.locate(request.moment);
    return { slot: timeline.multi.name, at: timeline.nameOf(at), notice };
  },
  grown() {
    const { lines } = read();
    const { run } = startRun(catalogue, lines.slice(0, 1), null, {}).multi;
    let timeline = null;
    for (const line of lines.slice(1)) {
      run.log.add(line);
      timeline = run.openNow(request.slot, timeline);
      keyMomentsOf({ timeline, instance: 0 });
    }
    return shown(timeline);
  },
  names() {
    const replicas = new Replicas();
    for (const [at, line] of request.events.entries()) replicas.add({ ...line, slot: 1 }, at);
    return request.values.map((value) => replicas.nameOf(1, value));
  },
  scope: async () => (await inMemory()).timeline.multi.scope(),
  slotNames: () => request.names.map(parseSlot).map((slot) => (slot === null ? null : [slot, slotName(slot)])),
};
process.stdout.write(JSON.stringify(await ANSWERS[request.ask]()));
