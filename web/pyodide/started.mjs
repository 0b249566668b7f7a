// Starts Python, imports the sandbox's core, and saves a snapshot of the memory. A tab that loads the
// snapshot need not start Python itself. `make pyodide` runs this script.
// Usage: node started.mjs CORE OUT, where CORE is core.zip
import { readFile, writeFile } from "node:fs/promises";
import { gzipSync } from "node:zlib";
import { loadPyodide } from "./node_modules/pyodide/pyodide.mjs";

/** Parts of the core, in the order in which they depend on each other. */
const MODULES = ["scenario", "simulator.player", "checker", "variants", "sandbox.border"];

const [core, out] = process.argv.slice(2);
const python = await loadPyodide({ _makeSnapshot: true });
// Python does not accept Node's Buffer, so copy the bytes.
python.unpackArchive(new Uint8Array(await readFile(core)).buffer, "zip");
let snapshot = python.makeMemorySnapshot();
for (const name of MODULES) {
  const heapBytes = python._module.HEAP8.length;
  python.runPython(`import paxos.${name}`);
  // Pyodide cannot restore a snapshot of a heap that has grown. The tab imports the remaining modules.
  if (python._module.HEAP8.length > heapBytes) break;
  snapshot = python.makeMemorySnapshot();
}
await writeFile(out, gzipSync(snapshot));
