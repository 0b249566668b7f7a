// Starts the sandbox's engine in the background when it is first needed, and reports its
// progress. `sandbox.json` says whether there is Pyodide, and names an `engine` only if there is a server.

/** @import {Sandbox} from "../state/sandbox.js" */

import { sentenceOf } from "../state/actions.js";
import { splitEngine } from "./split_engine.js";
import { sandbox as texts } from "./words.js";

/**
 * The approximate start and length of each stage, as fractions of the start-up.
 * @type {Record<string, [number, number]>}
 */
const PARTS = { pyodide: [0, 0.5], core: [0.5, 0.05], python: [0.55, 0.45], ready: [1, 0] };

/** @param {(part: Partial<Sandbox>) => void} set */
export function makeEngine(set) {
  /** @type {Promise<any> | null} */
  let starting = null;
  let needsPreload = document.documentElement.hasAttribute("data-static");

  /** Fetch `sandbox.json`, and record which engine is available or why there is none. */
  async function offered() {
    const response = await fetch("sandbox.json").catch(() => null);
    const offer = response?.ok ? await response.json() : { available: false, why: texts.missing };
    if (offer.available) set({ runsOn: offer.engine === "server" ? "server" : "pyodide" });
    else set({ engine: "missing", stage: offer.why, runsOn: null });
    return offer;
  }

  async function start() {
    const { available, why, engine } = await offered();
    if (!available) throw new Error(why);
    set({ engine: "starting", progress: 0, stage: engine === undefined ? "pyodide" : "python" });
    try {
      const { Engine } = await import("./engine.js");
      if (engine === undefined) return await Engine.start(progress);
      const server = await Engine.onServer(why, progress);
      return engine === "server" ? server : splitEngine(server, new Engine(() => {}));
    } catch (error) {
      set({ engine: "failed", stage: sentenceOf(error) });
      throw error;
    }
  }

  /** @param {{stage: string, loaded?: number, total?: number}} seen */
  function progress({ stage, loaded = 0, total = 0 }) {
    const [begin, part] = PARTS[stage] ?? [0, 0];
    const done = total > 0 ? Math.min(loaded / total, 1) : 0;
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
    if (needsPreload) engine().catch(() => {});
    needsPreload = false;
  }

  return { offered, engine, preload };
}
