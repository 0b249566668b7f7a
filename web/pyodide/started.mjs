// Starts Python, imports the sandbox's core, and saves a snapshot of the memory. A tab that loads the
// snapshot need not start Python itself. `make pyodide` runs this script.
// Usage: node started.mjs CORE OUT, where CORE is core.zip. Standard input must be a pipe that stays open.
import { readFile, writeFile } from "node:fs/promises";
import { Worker } from "node:worker_threads";
import { gzipSync } from "node:zlib";
import { loadPyodide } from "./node_modules/pyodide/pyodide.mjs";

// The pipe closes when the parent exits. Another thread watches it, because Python blocks this one for seconds.
const exitWithParent = `
  const { Socket } = require("node:net");
  new Socket({ fd: 0, writable: false }).on("end", () => process.kill(process.pid, "SIGKILL")).resume();
`;
new Worker(exitWithParent, { eval: true }).unref();

const [core, out] = process.argv.slice(2);
const python = await loadPyodide({ _makeSnapshot: true });
// Python does not accept Node's Buffer, so copy the bytes.
python.unpackArchive(new Uint8Array(await readFile(core)).buffer, "zip");
python.runPython("import paxos.sandbox.api");
// The memory has grown by now, so sandbox/worker.js enlarges its own before it restores the snapshot.
await writeFile(out, gzipSync(python.makeMemorySnapshot()));
