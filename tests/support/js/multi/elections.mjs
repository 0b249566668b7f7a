// Reports the cause of each election. Reads a list of events as JSON from standard input.
import { readFileSync } from "node:fs";
import { Elections } from "../../../../web/multi/elections.js";

const elections = new Elections();
for (const [at, line] of JSON.parse(readFileSync(0, "utf-8")).entries()) elections.add(line, at);
process.stdout.write(JSON.stringify([...elections.causes.values()]));
