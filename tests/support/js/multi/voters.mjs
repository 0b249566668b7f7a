// Plays a Multi-Paxos log that changes its voters, and reports each key moment. Reads {text, verdict, before} as JSON
// from standard input.
import { readFileSync } from "node:fs";
import { clusterAt } from "../../../../web/command/cluster.js";
import { openFiles } from "../../../../web/log/files.js";
import { quorum, votersOf } from "../../../../web/log/quorums.js";
import { slotName } from "../../../../web/log/slots.js";
import { captionOf } from "../../../../web/ring/key_moments/captions.js";
import { eventMomentsOf } from "../../../../web/ring/key_moments/index.js";

// lit-html and the stage's modules look at the browser when they are loaded.
globalThis.document ??= { createTreeWalker: () => ({}) };
globalThis.matchMedia ??= () => ({ matches: false });
const { startRun } = await import("../../../../web/multi/growing.js");

const catalogue = JSON.parse(readFileSync(new URL("../../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const { text, verdict, before } = JSON.parse(readFileSync(0, "utf-8"));
const { lines } = openFiles(catalogue, new Map([["events.jsonl", text]]), "run");
const last = startRun(catalogue, lines, { before, members: lines[0].members }, { verdict });
const { run } = last.multi;
const { route, replicas, slots } = run.log;

const moments = [...new Set(route.stops.map(({ slot }) => slot))].flatMap((slot) => {
  const timeline = run.openNow(slot);
  const { multi } = timeline;
  const app = { timeline, instance: 0, mode: "replay" };
  const played = eventMomentsOf(app).filter(({ at }) => route.slotAt(multi.positionAt(at)) === slot);
  return played.map((moment) => ({
    position: multi.positionAt(moment.at),
    slot: multi.name,
    kind: moment.kind,
    caption: captionOf(app, moment).parts.map((part) => part.value ?? part).join(""),
    requests: multi.requestsAt(moment.at, true).map(({ asked }) => asked),
    voters: votersOf(timeline),
    quorum: quorum(timeline, 2),
    counted: multi.disjointCounts.filter(({ cursor }) => cursor <= moment.at).map(({ acceptors }) => acceptors),
  }));
});
const chosen = slots.map((slot) => [
  slotName(slot),
  {
    grid: replicas.chosenAt(slot, Infinity).map((batch) => replicas.batchesOf(slot)[batch].name),
    ring: run.openNow(slot).chosen.map(({ value }) => value),
  },
]);
const answer = {
  moments: moments.sort((first, second) => first.position - second.position),
  chosen: Object.fromEntries(chosen),
  causes: replicas.epochStarts.map(({ epoch }) => replicas.causeOfEpoch(epoch)),
  checks: slots.filter((slot) => replicas.isCheck(slot)).map(slotName),
  shown: votersOf(last),
  now: clusterAt(last, Infinity),
};
process.stdout.write(JSON.stringify(answer));
