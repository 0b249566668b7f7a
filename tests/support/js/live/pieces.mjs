// Feeds a log to the web UI in every way, for tests/unit/web/live/test_one_reader.py. Reads {web, files, seeds} as
// JSON from standard input: the URL of the web UI's folder, and the texts of a run's files by name.
import { readFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import "../index_in_thread.mjs";

const request = JSON.parse(readFileSync(0, "utf-8"));
const catalogue = JSON.parse(readFileSync(new URL("../../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));

// Modules look at the browser when they are loaded. Nothing is drawn here, and a style sheet loads at once.
globalThis.document ??= {
  createTreeWalker: () => ({}),
  createComment: () => ({}),
  createElement: () => ({}),
  head: { append: (...links) => links.forEach((link) => queueMicrotask(() => link.onload())) },
};
globalThis.matchMedia ??= () => ({ matches: false });
const load = (path) => import(`${request.web}/${path}`);
const { FIRST, currentInstance } = await load("state/app.js");
const { keptLive } = await load("state/cursor.js");
const { wentLive } = await load("state/playback.js");
const { withEvents } = await load("live/reader.js");
const { openFiles } = await load("log/files.js");
const { stateAt } = await load("log/timeline.js");
const { MEMORY_BYTES, openDropped, openShort } = await load("open/log.js");
const { captionOf } = await load("ring/key_moments/captions.js");
const { keyMomentsOf } = await load("ring/key_moments/index.js");
const { layout } = await load("spacetime/layout.js");
const { columnsAt, rowsAt } = await load("multi/cells.js");
const multi = await load("multi/index.js");

/** How often a tab is compared with a reloaded one before the log ends. */
const RELOAD_COUNT = 3;
/** The reducer's state is compared at every event whose position is a multiple of this. */
const STATE_STRIDE = 16;

const files = new Map(Object.entries(request.files));
const { lines, meta, verdict, why } = openFiles(catalogue, files, "run");
// The stored verdict of a part may predate `covers`, and a live tab has no run.json that would tell it.
const CHECKS = { verdict: meta.previous_part ? { ...verdict, covers: "part" } : verdict, why };

/** Return a seeded function that draws an integer below its argument. */
function randomBelow(seed) {
  let state = seed + 1;
  return (limit) => {
    state = (state * 48271) % 2147483647;
    return (state >> 4) % limit;
  };
}

/** Return what the views take from a timeline. This also fills their caches, as drawing a frame does. */
function viewsOf(timeline) {
  const app = { timeline, instance: 0, mode: "replay" };
  const cursors = Array.from({ length: timeline.length }, (_, at) => at);
  return {
    members: timeline.members,
    lanes: timeline.lanes,
    instances: timeline.instances,
    instanceNames: timeline.instanceNames,
    chosen: timeline.chosen,
    points: timeline.points,
    ballots: timeline.ballots,
    colours: timeline.values,
    partitions: timeline.walls,
    // An empty span is not drawn.
    nodeSpans: Map.groupBy(timeline.nodeSpans.filter(({ from, to }) => from < to), ({ node }) => node),
    events: cursors.map((at) => [timeline.nameOf(at), timeline.inRun[at], timeline.current[at], timeline.ms[at].toFixed(3)]),
    flights: Array.from({ length: timeline.flightCount }, (_, place) => timeline.flight(place)),
    layout: [...layout(timeline, 0, "order").x],
    moments: keyMomentsOf(app),
    captions: keyMomentsOf(app).map((moment) => captionOf(app, moment)),
    states: cursors.filter((at) => at % STATE_STRIDE === 0 || at === timeline.length - 1).map((at) => stateAt(timeline, at)),
    verdict: timeline.verdict,
    why: timeline.why,
  };
}

/** Return what the page shows of a run. Of a Multi-Paxos run, that includes the grid. */
function shownOf(timeline) {
  if (timeline.multi === null) return viewsOf(timeline);
  const { log } = timeline.multi.run;
  const { slot } = timeline.multi;
  const { columns } = columnsAt(log, timeline.members, log.length - 1, { selected: slot, count: 8, start: 0 });
  const grid = rowsAt(log, timeline.members, log.length - 1, columns);
  return { slot, slots: log.slots, route: log.route.stops, grid, ...viewsOf(timeline) };
}

/** Return the state of a tab that has opened Live cluster, and has no events yet. */
function newTab() {
  const info = { run: "run", members: meta.members, world: meta.world };
  return wentLive({ ...FIRST, mode: "live", live: { ...FIRST.live, info } });
}

const fed = (tab, piece, checks) => keptLive(withEvents(tab, piece, checks, { catalogue, multi }), true);
const shownIn = (tab) => ({ cursor: tab.cursor, instance: currentInstance(tab), ...shownOf(tab.timeline) });

const differences = [];

/** Record the first place at which two descriptions differ. */
function compare(way, actual, expected, path = []) {
  if (isDeepStrictEqual(actual, expected)) return;
  const [one, other] = [actual, expected].map((value) => (value instanceof Map ? Object.fromEntries(value) : value));
  const isNested = [one, other].every((value) => typeof value === "object" && value !== null);
  const key = isNested ? Object.keys({ ...one, ...other }).find((name) => !isDeepStrictEqual(one[name], other[name])) : undefined;
  if (key === undefined) differences.push({ way, path, actual: one, expected: other });
  else compare(way, one[key], other[key], [...path, key]);
}

/** Feed the log to a tab in random pieces, and compare it with reloaded tabs. Return the instances that it showed. */
function feedInPieces(seed) {
  const below = randomBelow(seed);
  const largestPiece = [4, 30, lines.length][seed % 3];
  // The checker's results may arrive before the events that they cite.
  const checkedFrom = below(lines.length);
  const reloads = [...Array.from({ length: RELOAD_COUNT }, () => below(lines.length)), lines.length];
  const shown = [];
  let tab = newTab();
  for (let from = 0; from < lines.length; ) {
    const to = Math.min(from + 1 + below(largestPiece), lines.length);
    const checks = to > checkedFrom ? CHECKS : {};
    tab = fed(tab, lines.slice(from, to), checks);
    if (reloads.some((at) => from < at && at <= to)) {
      compare(`seed ${seed}, reloaded after ${to} events`, shownIn(tab), shownIn(fed(newTab(), lines.slice(0, to), checks)));
    } else {
      const app = { timeline: tab.timeline, instance: 0, mode: "replay" };
      for (const moment of keyMomentsOf(app)) captionOf(app, moment);
      stateAt(tab.timeline, tab.cursor);
    }
    shown.push({ eventCount: to, instances: [...tab.timeline.instances] });
    from = to;
  }
  return shown;
}

/** Compare a saved run with a tab that got all its events in one piece. */
async function compareSaved(way, opening, checks) {
  const { timeline } = await opening;
  await timeline.core.store?.want(lines.keys());
  const live = fed(newTab(), lines, checks).timeline;
  if (live.multi === null) return compare(way, shownOf(timeline), shownOf(live));
  for (const slot of live.multi.run.log.slots) {
    compare(`${way}, slot ${slot}`, shownOf(await timeline.multi.run.open(slot)), shownOf(live.multi.run.openNow(slot)));
  }
}

/** Return the run's files, with the log padded until it is too long to be kept in memory. */
function withLongLog() {
  const width = Math.ceil(MEMORY_BYTES / lines.length);
  const log = lines.map((line) => `${JSON.stringify(line).padEnd(width)}\n`).join("");
  return [...files].map(([name, text]) => new File([name === "events.jsonl" ? log : text], name));
}

const shown = request.seeds.flatMap(feedInPieces);
await compareSaved("the run's folder", openShort(catalogue, files, "run"), CHECKS);
await compareSaved("events.jsonl alone", openShort(catalogue, new Map([["events.jsonl", files.get("events.jsonl")]]), "run"), {});
await compareSaved("a long log", openDropped(catalogue, withLongLog(), "run"), CHECKS);
const proposals = lines.flatMap(({ event, instance }, at) => (event === "propose_invoked" ? [{ at, instance }] : []));
process.stdout.write(JSON.stringify({ differences, shown, proposals }));
