// The entry point for Multi-Paxos runs. `loadMulti` in open/protocol.js imports it on demand.

export { grown, showVerdict, startRun } from "./growing.js";
export { openFile, openLines } from "./open.js";
export { parseSlot, slotFrom, viewAt } from "./sandbox.js";
export { slotShown } from "./picker.js";

for (const path of ["./multi.css", "./operations/operations.css", "./lesson.css"]) {
  const link = document.createElement("link");
  link.rel = "stylesheet";
  link.href = new URL(path, import.meta.url).href;
  document.head.append(link);
}
