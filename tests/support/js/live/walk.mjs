// Seeded random walks through the web UI's state, for tests/unit/web/live/test_playback_walks.py. Reads
// {web, welcome, lines, seeds, stepCount} as JSON from standard input; `web` is the URL of the web UI's
// folder. The live cluster is a recorded log, whose events arrive in random portions.
import { readFileSync } from "node:fs";

const { web, welcome, lines, seeds, stepCount } = JSON.parse(readFileSync(0, "utf-8"));
const catalogue = JSON.parse(readFileSync(new URL("../../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));

// Modules look at the browser when they are loaded. Nothing is drawn here.
globalThis.document ??= { createTreeWalker: () => ({}), createComment: () => ({}), addEventListener() {} };
globalThis.matchMedia ??= () => ({ matches: false });
globalThis.requestAnimationFrame = () => {};
const load = (path) => import(`${web}/${path}`);
const change = await load("state/app.js");
const cursor = await load("state/cursor.js");
const playback = await load("state/playback.js");
const { makeStore } = await load("state/store.js");
const { buildTimeline, stateAt } = await load("log/timeline.js");
const { withEvents } = await load("live/reader.js");
const { commandedInstance, shownInstance, shownKeyMoment } = await load("ring/shown_instance.js");
const multi = await load("multi/index.js");
const { selectSlot } = await load("multi/picker.js");

/** Playback must come to rest within this many ticks. */
const MAX_TICKS = 5000;
const recorded = buildTimeline(catalogue, { lines: welcome, meta: null, verdict: null });

/** The distinct pictures of all walks. */
const frames = new Map();

/** Return a seeded function that draws an integer below its argument. */
function randomBelow(seed) {
  let state = seed + 1;
  return (limit) => {
    state = (state * 48271) % 2147483647;
    return (state >> 4) % limit;
  };
}

async function walk(seed) {
  const below = randomBelow(seed);
  let isMotionReduced = false;
  /** How many events the cluster has logged, and how many the tab has received. */
  let loggedCount = 30;
  let receivedCount = 0;
  const settle = (app) => cursor.keptLive(app, isMotionReduced);
  const { get, update } = makeStore(change.FIRST, () => {}, settle);
  const acts = { get, update, trouble: (message) => Promise.reject(new Error(message)) };

  function openStory() {
    const source = { kind: "story", name: "intro" };
    update((app) => change.opened(app, { timeline: recorded, name: "intro", source, notice: null, meta: null }));
    update((app) => cursor.playedTo(app, 40, false));
  }

  /** Pass on the cluster's new events, as the feed does while Live cluster is shown. */
  function receive() {
    if (get().mode !== "live" || receivedCount === loggedCount) return;
    const fresh = lines.slice(receivedCount, loggedCount);
    receivedCount = loggedCount;
    update((app) => withEvents(app.timeline === null ? playback.wentLive(app) : app, fresh, {}, { catalogue, multi }));
  }

  /** Record which instance or slot the ring, the caption and the commands of Live cluster are about. */
  function look() {
    const app = get();
    if (app.mode !== "live" || app.timeline === null || app.slotWanted !== null) return;
    const view = app.timeline.multi;
    const { at } = shownKeyMoment(app);
    const frame = {
      position: view?.momentAt(app.cursor) ?? app.cursor,
      // In Details, the user selects an event, and with it an instance. In Multi-Paxos, the user may keep a slot.
      isAutomatic: view ? playback.isFollowing(app) && !app.staysInSlot && change.isAtEnd(app) : playback.isFollowing(app) || !app.details,
      ring: view?.slot ?? shownInstance(app),
      caption: at < 0 || view ? null : app.timeline.instanceOf(at) || null,
      command: commandedInstance(app) ?? null,
    };
    frames.set(JSON.stringify(frame), { seed, ...frame });
  }

  /** Advance as the page's timers do: only the stage's animation moves a cursor that follows. */
  async function tick() {
    await get().timeline?.multi?.follow(acts, () => {});
    look();
    const app = get();
    const isAnimated = change.isStaged(app) && !isMotionReduced;
    if (isAnimated && cursor.isAdvancing(app)) update((now) => cursor.reached(now, now.cursor + 1 + below(6)));
    else if (playback.isPlaying(app)) update((now) => cursor.played(now, isMotionReduced));
  }

  const laterEvent = (app) => Math.min(app.cursor + 1 + below(30), app.timeline.length - 1);
  const enterLive = () => update((app) => change.modeChanged(app, "live"));
  const command = () => (loggedCount = Math.min(loggedCount + 1 + below(lines.length >> 2), lines.length));
  const controls = [
    ["Live cluster", enterLive],
    ["Live cluster", enterLive],
    ["Live cluster", enterLive],
    ["Sandbox", () => update((app) => change.modeChanged(app, "sandbox"))],
    ["Tour", openStory],
    ["command", command],
    ["command", command],
    ["command", command],
    ["Back", () => update((app) => change.moved(playback.paused(app), app.cursor - 1 - below(30)))],
    ["Next", () => update((app) => (app.timeline === null ? app : cursor.playedTo(app, laterEvent(app), true)))],
    ["Play or Pause", () => update(cursor.playToggled)],
    ["Go live", () => get().mode === "live" && update(cursor.skippedToNow)],
    ["Go live", () => get().mode === "live" && update(cursor.skippedToNow)],
    ["Details", () => update((app) => ({ ...app, details: !app.details }))],
    ["a node", () => update((app) => change.nodePicked(playback.interrupted(app), "n1"))],
    ["slot 1", () => selectSlot(acts, 1)],
    ["stay in the slot", () => update((app) => ({ ...app, staysInSlot: !app.staysInSlot }))],
    ["reduced motion", () => ((isMotionReduced = !isMotionReduced), update(settle))],
    ["reload", () => ((receivedCount = 0), update(({ details }) => change.modeChanged({ ...change.FIRST, details }, "live")))],
  ];

  /** Let playback come to rest, and describe what the page then shows. */
  async function rest() {
    const isBusy = () => cursor.isAdvancing(get()) || get().slotWanted !== null;
    for (let count = 0; count < MAX_TICKS && isBusy(); count += 1) await tick();
    look();
    const app = get();
    const view = app.timeline.multi;
    const { nodes, cuts } = stateAt(app.timeline, app.cursor);
    return {
      state: app.playback.state,
      loggedCount,
      shownCount: (view?.momentAt(app.cursor) ?? app.cursor) + 1,
      down: Object.keys(nodes).filter((node) => nodes[node].status === "down").sort(),
      isCut: cuts.length > 0,
    };
  }

  openStory();
  const route = [];
  const rests = [];
  for (let step = 0; step < stepCount; step += 1) {
    const [name, use] = controls[below(controls.length)];
    route.push(name);
    await use();
    receive();
    for (let count = below(4); count > 0; count -= 1) await tick();
    if (get().mode === "live" && below(3) === 0) rests.push({ seed, route: [...route], ...(await rest()) });
  }
  return rests;
}

const rests = [];
for (const seed of seeds) rests.push(...(await walk(seed)));
process.stdout.write(JSON.stringify({ rests, frames: [...frames.values()] }));
