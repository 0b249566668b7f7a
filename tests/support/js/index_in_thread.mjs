// Replaces the worker that indexes a long log, so that Node.js can open one. Import it for this effect.
import { LogReader } from "../../../web/log/reading.js";

globalThis.window = globalThis;
// This is the origin of a file URL.
globalThis.location = { origin: "null" };
globalThis.Worker = class {
  async postMessage({ blob, name, catalogue, members }) {
    const reader = new LogReader(catalogue, name, members);
    reader.take(await blob.bytes());
    this.onmessage({ data: { columns: reader.end(blob.size) } });
  }

  terminate() {}
};
