// Reports the clients' operations and the stores that the web UI derives from a Multi-Paxos log. Reads
// {ask, text, verdict, ...} as JSON from standard input.
import { readFileSync } from "node:fs";

// lit-html and the stage's modules look at the browser when they are loaded.
globalThis.document ??= { createTreeWalker: () => ({}) };
globalThis.matchMedia ??= () => ({ matches: false });
const { MultiLog } = await import("../../../../web/multi/log.js");
const { MultiRun } = await import("../../../../web/multi/run.js");
const { conflictAt } = await import("../../../../web/multi/operations/conflicts.js");
const { operationsAround, placed } = await import("../../../../web/multi/operations/layout.js");
const { callLabel, clientLabel, described, resultLabel } = await import("../../../../web/multi/operations/labels.js");
const { lockAt } = await import("../../../../web/multi/operations/lock.js");

const catalogue = JSON.parse(readFileSync(new URL("../../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const request = JSON.parse(readFileSync(0, "utf-8"));
const run = new MultiRun(catalogue, new MultiLog(), null);
for (const row of request.text.split("\n")) if (row !== "") run.log.add(JSON.parse(row));
run.judge(request.verdict, null);
const { history, stores } = run.log;

const label = (operation) => `${callLabel(operation)} ${resultLabel(operation)}`;

const ANSWERS = {
  operations: () => history.operations.map((one) => ({ ...one, row: one.row.index, client: clientLabel(one.row), label: label(one), text: described(one, true) })),
  stores: () =>
    request.moments.map(([node, position]) => {
      const model = stores.at(node, position)?.model;
      return model && { isPartial: model.isPartial, entries: Object.fromEntries([...model.entries.values()].map(({ name, value }) => [name, value])) };
    }),
  models: () =>
    request.moments.map(([node, position]) => {
      const { isLost, revision, entries, leases } = stores.at(node, position).model;
      const rows = [...entries.values()].map(({ name, value, created, version, lease }) => [name, [value.slice(0, 39), created, version, lease]]);
      return isLost ? null : { revision, entries: Object.fromEntries(rows), leases: Object.fromEntries([...leases].map(([id, { ttlS, stamp }]) => [id, [ttlS, stamp]])) };
    }),
  locks: () => request.scenes.map(([position, scene]) => lockAt(run.log, position, scene)),
  conflicts: () =>
    request.positions.map((position) => {
      const conflict = conflictAt(run, position);
      return conflict && { sentence: conflict.sentence, labels: conflict.operations.map(label), operations: conflict.operations.map((one) => ({ ...one, row: null })) };
    }),
  bars() {
    const operations = operationsAround(history, request.position);
    const { x } = placed(operations, request.position, () => 10);
    return operations.map(({ start, end }) => ({ start, end, left: x(start), right: x(end) }));
  },
};
process.stdout.write(JSON.stringify(ANSWERS[request.ask]()));
