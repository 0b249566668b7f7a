// Lists the commands that the web UI offers at a position of a sandbox run, and reports its status line there.
// Reads {table, result, position} as JSON from standard input; without a position, the end of the run is used.
import { readFileSync } from "node:fs";
import { simulatedWorld, turnAt } from "../../../../web/command/cluster.js";
import { isOffered, isOptionOffered } from "../../../../web/command/offers.js";
import { latestReport } from "../../../../web/command/status.js";
import { formStep, keyOf } from "../../../../web/command/steps.js";
import { offers, setVerbs } from "../../../../web/command/verbs.js";
import { VOTER_VERBS, voterStep } from "../../../../web/command/voters.js";
import { openFiles } from "../../../../web/log/files.js";
import { buildTimeline } from "../../../../web/log/timeline.js";

// lit-html and the stage's modules look at the browser when they are loaded.
globalThis.document ??= { createTreeWalker: () => ({}) };
globalThis.matchMedia ??= () => ({ matches: false });
const { openLines } = await import("../../../../web/multi/open.js");
const { viewAt } = await import("../../../../web/multi/sandbox.js");

const catalogue = JSON.parse(readFileSync(new URL("../../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const { table, result, position = Infinity } = JSON.parse(readFileSync(0, "utf-8"));
setVerbs(table);
const files = new Map([["events.jsonl", result.lines]]);
const read = openFiles(catalogue, files, "run");
const isMulti = read.lines.some(({ protocol }) => protocol === "multi");
const opened = isMulti ? (await openLines(catalogue, read, files, "run")).timeline : buildTimeline(catalogue, read);
const shown = Math.min(position, result.line_count - 1);
const { timeline, cursor } = opened.multi ? viewAt(opened.multi.run, shown, null) : { timeline: opened, cursor: shown };
const world = simulatedWorld(timeline, turnAt(result, position), false, result.faults);

function stepsOf(verb, node) {
  const { name, button } = verb;
  if (VOTER_VERBS.includes(name)) return [voterStep(name, node, world)];
  if (name === "propose") return [{ propose: { at: node, value: "fig", background: true } }];
  if (["put", "get", "delete", "cas"].includes(name))
    return name === "put" ? [{ put: { at: node, key: "x", value: "1" } }] : [];
  const [input] = button.inputs;
  if (name !== "disk_fault") return [formStep(verb, {}, node, world.members)];
  return input.options
    .filter((option) => isOptionOffered(option, node, world))
    .map((option) => formStep(verb, { [keyOf(input)]: option.name }, node));
}

const steps = world.members.flatMap((node) =>
  offers(world, "node")
    .filter((verb) => isOffered(verb, node, world))
    .flatMap((verb) => stepsOf(verb, node)),
);
const heal = offers(world, "network").find(({ name }) => name === "heal");
if (isOffered(heal, null, world)) steps.push({ heal: "all" });
const report = latestReport({ mode: "sandbox", timeline, cursor, playback: { state: "paused" } });
process.stdout.write(JSON.stringify({ steps, report }));
