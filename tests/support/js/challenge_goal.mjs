// Reports where a run reaches a challenge's goal or a dead end, and the card's comment at its end.
// Reads the challenge's ID and the sandbox's result as JSON from standard input.
import { readFileSync } from "node:fs";
import { CHALLENGES, wrongMove } from "../../../web/state/challenges.js";
import { stalledRequest } from "../../../web/lessons/challenge/stalls.js";
import { openTexts } from "../../../web/open/log.js";
import { openFiles } from "../../../web/log/files.js";

// lit-html and the stage's modules look at the browser when they are loaded.
globalThis.document ??= { createTreeWalker: () => ({}) };
globalThis.matchMedia ??= () => ({ matches: false });
const { openLines } = await import("../../../web/multi/open.js");

const { id, result } = JSON.parse(readFileSync(0, "utf-8"));
const catalogue = JSON.parse(readFileSync(new URL("../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const files = new Map([["events.jsonl", result.lines]]);
for (const part of ["run", "verdict"]) files.set(`${part}.json`, JSON.stringify(result[part]));
const { timeline } = CHALLENGES[id].recipe.protocol === "multi"
  ? await openLines(catalogue, openFiles(catalogue, files, id), files, id)
  : openTexts(catalogue, files, id);
const { recipe, goal, deadEnd } = CHALLENGES[id];
const sandbox = { opening: null, current: 1, branches: [{ id: 1, recipe, timeline }] };
const app = { mode: "sandbox", sandbox, learn: { challenge: id }, cursor: result.line_count - 1 };
const stall = stalledRequest(CHALLENGES[id], timeline, timeline.length - 1, true);
process.stdout.write(
  JSON.stringify({ solved: goal(timeline) >= 0, dead_end: deadEnd?.(timeline) ?? null, wrong: wrongMove(app), stall }),
);
