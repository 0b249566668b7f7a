// Reports what the disk panel shows for each node at the end of a log. Reads {text, isMulti} as JSON
// from standard input.
import { readFileSync } from "node:fs";
import { sourceOf } from "../../../web/disk/events.js";
import { causeOf, diskAt } from "../../../web/disk/records.js";
import { diskChanges } from "../../../web/log/disk_conditions.js";
import { openFiles } from "../../../web/log/files.js";
import { buildTimeline } from "../../../web/log/timeline.js";

// lit-html and the stage's modules look at the browser when they are loaded.
globalThis.document ??= { createTreeWalker: () => ({}) };
globalThis.matchMedia ??= () => ({ matches: false });
const { openLines } = await import("../../../web/multi/open.js");

const catalogue = JSON.parse(readFileSync(new URL("../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const request = JSON.parse(readFileSync(0, "utf-8"));
const files = new Map([["events.jsonl", request.text]]);
const read = openFiles(catalogue, files, "run");

async function lastSlot() {
  const { run } = (await openLines(catalogue, read, files, "run")).timeline.multi;
  return run.open(run.log.route.slotAt(Infinity));
}
const timeline = request.isMulti ? await lastSlot() : buildTimeline(catalogue, read);
const source = sourceOf(timeline);

function shown(node) {
  const pages = [];
  do pages.unshift(diskAt(timeline, node, timeline.length - 1, pages.length));
  while (pages[0].hasEarlier);
  const rows = pages.flatMap((page) => page.rows).map((row) => ({
    ...row,
    text: row.parts.map((part) => (typeof part === "string" ? part : `'${part.value}'`)).join(""),
    line: source.lineAt(row.at),
    cause: source.lineAt(causeOf(timeline, row)),
  }));
  const conditions = diskChanges(timeline).filter((one) => one.node === node).map((one) => one.condition);
  return { rows, conditions, isPartial: pages[0].beginning === "unknown", pageCount: pages.length, mayHaveMore: pages[0].mayHaveMore };
}
process.stdout.write(JSON.stringify(Object.fromEntries(timeline.members.map((node) => [node, shown(node)]))));
