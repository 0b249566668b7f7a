// Reports what the web UI derives from the state before a live run. Reads {ask, before, lines} as JSON from
// standard input.
import { readFileSync } from "node:fs";
import { buildTimeline } from "../../../../web/log/timeline.js";
import { styleOf } from "../../../../web/log/values.js";
import { columnsAt, rowsAt } from "../../../../web/multi/cells.js";
import { MultiLog } from "../../../../web/multi/log.js";

const catalogue = JSON.parse(readFileSync(new URL("../../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const { ask, before, lines, values } = JSON.parse(readFileSync(0, "utf-8"));
const members = ["n1", "n2", "n3"];

const pairsOf = (store) =>
  store && Object.fromEntries([...store.model.entries.values()].map(({ name, value }) => [name, value]));

const ANSWERS = {
  colours() {
    const timeline = buildTimeline(catalogue, { lines, meta: { members, before }, verdict: null });
    return values.map((value) => styleOf(timeline.values, value).index);
  },
  async saved() {
    // lit-html and the stage's modules look at the browser when they are loaded.
    globalThis.document ??= { createTreeWalker: () => ({}) };
    globalThis.matchMedia ??= () => ({ matches: false });
    const { openLines } = await import("../../../../web/multi/open.js");
    const files = new Map([["run.json", JSON.stringify({ members, before })]]);
    try {
      const { log } = (await openLines(catalogue, { lines, torn: false }, files, "run")).timeline.multi.run;
      return { store: pairsOf(log.stores.at("n1", 0)) };
    } catch (error) {
      return { error: error.message };
    }
  },
  log() {
    const log = new MultiLog();
    if (before) log.startFrom(before, members.length);
    for (const line of lines) log.add(line);
    const selected = log.route.slotAt(log.length);
    const { columns } = columnsAt(log, members, log.length, { selected, count: 3, start: 0 });
    const { chosen, rows } = rowsAt(log, members, log.length, columns);
    return {
      selected,
      grid: [chosen, ...rows.map(({ cells }) => cells)].map((cells) => cells.map(({ state }) => state)),
      ring: log.earlierStateOf(selected),
      store: pairsOf(log.stores.at("n1", log.length)),
      earlierStore: pairsOf(log.stores.earlierAheadOf("n1", log.length)),
      isBehindDisk: log.stores.isBehindDisk("n1", log.length),
    };
  },
};
process.stdout.write(JSON.stringify(await ANSWERS[ask]()));
