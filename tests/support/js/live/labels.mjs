// Describes each live cluster and names each batch in the JSON on standard input.
import { readFileSync } from "node:fs";
import { describeCluster } from "../../../../web/live/status.js";
import { batchName } from "../../../../web/multi/batches.js";

const { clusters = [], batches = [] } = JSON.parse(readFileSync(0, "utf-8"));
process.stdout.write(JSON.stringify([...clusters.map(describeCluster), ...batches.map(batchName)]));
