// Reports what the algorithm panel shows for stories. Reads a folder and the story names as JSON from standard input.
import { readFileSync } from "node:fs";
import { currentRule, variantName } from "../../../web/algorithm/current.js";
import { buildTimeline } from "../../../web/log/timeline.js";
import { keyMomentsOf } from "../../../web/ring/key_moments/index.js";
import { FIRST } from "../../../web/state/app.js";

const { folder, names } = JSON.parse(readFileSync(0, "utf-8"));
const catalogue = JSON.parse(readFileSync(new URL("../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));

function story(name) {
  const file = (one) => readFileSync(`${folder}/${name}/${one}`, "utf-8");
  const lines = file("events.jsonl").trimEnd().split("\n").map((line) => JSON.parse(line));
  const timeline = buildTimeline(catalogue, { lines, meta: JSON.parse(file("run.json")), verdict: JSON.parse(file("verdict.json")) });
  const app = { ...FIRST, timeline, details: true };
  const shown = (cursor) => {
    const current = currentRule({ ...app, cursor });
    const text = current?.parts.map((part) => (typeof part === "string" ? part : `[${part.value}]`)).join("").replaceAll("\u00a0", " ");
    return { rule: current?.rule ?? null, node: current?.node ?? null, text: text ?? null };
  };
  const moments = keyMomentsOf(app);
  const stops = new Set(moments.map(({ stopAt }) => stopAt));
  return {
    variant: variantName(app),
    moments: moments.map(({ kind, stopAt }) => ({ kind, ...shown(stopAt) })),
    events: lines.map((line, at) => ({ line, stop: stops.has(at), ...shown(at) })),
  };
}

process.stdout.write(JSON.stringify(Object.fromEntries(names.map((name) => [name, story(name)]))));
