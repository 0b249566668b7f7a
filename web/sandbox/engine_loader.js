// Starts the sandbox's engine in the background when it is first needed, and reports its
// progress. `sandbox.json` says whether there is Pyodide, and names an `engine` only if there is a server.

/** @import {Sandbox} from "../state/sandbox.js" */

import { getJson, savesData } from "../log/loader.js";
import { sentenceOf } from "../state/actions.js";
import { Engine } from "./engine.js";
import { splitEngine } from "./split_engine.js";

/**
 * The approximate start and length of each stage, as fractions of the start-up.
 * @type {Record<string, [number, number]>}
 */
const PARTS = { pyodide: [0, 0.85], core: [0.85, 0.05], python: [0.9, 0.1], ready: [1, 0] };

/** @param {(part: Partial<Sandbox>) => void} set */
export function makeEngine(set) {
  /** @type {Promise<any> | null} */
  let starting = null;
  let needsPreload = document.documentElement.hasAttribute("data-static");
  /** The size of Pyodide, if a published site states it. A server that compresses sends a smaller Content-Length, or none. */
  let downloadBytes = 0;

  /** Fetch `sandbox.json`, and record which engine is available or why there is none. */
  async function offered() {
    const offer = await getJson("sandbox.json");
    if (offer.available) set({ runsOn: offer.engine === "server" ? "server" : "pyodide" });
    else set({ engine: "missing", stage: offer.why, runsOn: null });
    return offer;
  }

  async function start() {
    const {
      available,
      why,
      engine,
      download_bytes = 0,
    } = await offered().catch((error) => {
      fail(error);
      throw error;
    });
    if (!available) throw new Error(why);
    downloadBytes = download_bytes;
    set({ engine: "starting", progress: 0, stage: engine === undefined ? "pyodide" : "python" });
    if (engine === undefined) return Engine.start(progress);
    const server = await Engine.onServer(why, progress);
    return engine === "server" ? server : splitEngine(server, new Engine(() => {}));
  }

  /** Show the error. The next request starts a new engine. @param {unknown} error */
  function fail(error) {
    starting = null;
    set({ engine: "failed", stage: sentenceOf(error) });
  }

  /** @param {import("./engine.js").Progress} seen */
  function progress({ stage, loaded, total, error }) {
    // An engine can also fail later, when it replaces its worker.
    if (stage === "failed") return fail(error);
    const [begin, part] = PARTS[stage] ?? [0, 0];
    const size = downloadBytes || total;
    const done = size > 0 ? Math.min(loaded / size, 1) : 0;
    set({ engine: stage === "ready" ? "ready" : "starting", stage, progress: begin + part * done });
  }

  /** @returns {Promise<any>} rejects with an Error whose message is meant for the user */
  function engine() {
    starting ??= start().catch((error) => {
      // Allow a retry, because the server may be back by then.
      starting = null;
      throw error;
    });
    return starting;
  }

  /** On a static site, start Pyodide before it is needed. After a failure, the first request tries again. */
  function preload() {
    if (needsPreload && !savesData()) engine().catch(() => {});
    needsPreload = false;
  }

  return { offered, engine, preload };
}
