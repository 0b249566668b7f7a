// The entry point for Multi-Paxos runs. `loadMulti` in open/protocol.js imports it on demand.

export { grown, showVerdict, startRun } from "./growing.js";
export { openFile, openLines } from "./open.js";
export { parseSlot, slotFrom, viewAt } from "./sandbox.js";
export { slotShown } from "./picker.js";
