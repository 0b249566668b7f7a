// Opens each set of files as if it were dropped, and reports the verdict that is shown.
import { readFileSync } from "node:fs";

// The Multi-Paxos modules wait for their style sheets.
globalThis.document = {
  createTreeWalker: () => ({}),
  createElement: () => ({}),
  head: { append: (...links) => links.forEach((link) => link.onload()) },
};
globalThis.matchMedia = () => ({ matches: false });
globalThis.window = globalThis;
const { openDropped } = await import("../../../web/open/log.js");

const catalogue = JSON.parse(readFileSync(new URL("../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const files = Object.entries(JSON.parse(readFileSync(0, "utf-8"))).map(([name, text]) => new File([text], name));
const { timeline, notice } = await openDropped(catalogue, files, "run");
process.stdout.write(JSON.stringify({ verdict: timeline.verdict?.verdict ?? null, whyCount: timeline.why.size, notice }));
