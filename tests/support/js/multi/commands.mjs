// Reports what the command controls show at the end of a Multi-Paxos log. Reads {text} as JSON from standard input.
import { readFileSync } from "node:fs";
import { clusterAt } from "../../../../web/command/cluster.js";
import { latestReport } from "../../../../web/command/status.js";
import { openFiles } from "../../../../web/log/files.js";

// lit-html and the stage's modules look at the browser when they are loaded.
globalThis.document ??= { createTreeWalker: () => ({}) };
globalThis.matchMedia ??= () => ({ matches: false });
const { startRun } = await import("../../../../web/multi/growing.js");
const { storeLine } = await import("../../../../web/multi/operations/store.js");

const catalogue = JSON.parse(readFileSync(new URL("../../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const { text } = JSON.parse(readFileSync(0, "utf-8"));
const { lines } = openFiles(catalogue, new Map([["events.jsonl", text]]), "run");
const timeline = startRun(catalogue, lines, { members: lines[0].members }, {});
const selection = { cursor: timeline.length - 1, node: null, operations: { storeNode: null } };
const app = { timeline, mode: "sandbox", playback: { state: "paused" }, ...selection };
const answer = {
  contact: clusterAt(timeline, Infinity).contact,
  report: latestReport(app),
  stores: [app, { ...app, node: "n1" }].map((shown) => storeLine(shown).values?.[0]),
};
process.stdout.write(JSON.stringify(answer));
