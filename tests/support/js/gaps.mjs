// Reports the web UI's notice about missing events for each log. Reads the texts of the logs as
// JSON from standard input.
import { readFileSync } from "node:fs";
import { openTexts } from "../../../web/open/log.js";

const catalogue = JSON.parse(readFileSync(new URL("../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const texts = JSON.parse(readFileSync(0, "utf-8"));
process.stdout.write(JSON.stringify(texts.map((text) => openTexts(catalogue, new Map([["events.jsonl", text]]), "run").notice)));
