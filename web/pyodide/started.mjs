// Starts Python, imports the sandbox's core, and writes down the memory that this
// comes to: a tab that is given it need not start Python again (`make pyodide`).
// node started.mjs CORE OUT, where CORE is core.zip
import { readFile, writeFile } from "node:fs/promises";
import { gzipSync } from "node:zlib";
import { loadPyodide } from "./node_modules/pyodide/pyodide.mjs";

const [core, out] = process.argv.slice(2);
const python = await loadPyodide({ _makeSnapshot: true });
// As sandbox/worker.js does it. Node's own kind of bytes is none that Python knows.
python.unpackArchive(new Uint8Array(await readFile(core)).buffer, "zip");
python.runPython("import paxos.sandbox.border");
await writeFile(out, gzipSync(python.makeMemorySnapshot()));
