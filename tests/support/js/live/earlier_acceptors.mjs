// Reports n1's acceptor state in instance 1 after each event, including the state from before the run.
import { readFileSync } from "node:fs";
import { withEarlierState } from "../../../../web/log/earlier_state.js";
import { buildTimeline, stateAt } from "../../../../web/log/timeline.js";

const catalogue = JSON.parse(readFileSync(new URL("../../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const lines = JSON.parse(readFileSync(0, "utf-8"));
const timeline = buildTimeline(catalogue, { lines, meta: { members: ["n1"] }, verdict: null });
const states = lines.map((_, at) => withEarlierState(timeline, stateAt(timeline, at), 1).instances[1].acceptors.n1);
process.stdout.write(JSON.stringify(states));
