// The sandbox's engine: the page's side of the worker, as promises.
//
// Requests are answered one at a time, in their order, by a worker, so that
// the page never waits. JSON and bytes cross the border, no proxies. A request
// that takes too long is cancelled by ending the worker and starting another.
// A start that fails is tried again, at once and with the next request: a browser
// drops what it loads when the machine's networks change, as containers make them.

import { workerAt } from "../log/trusted.js";
import { ENGINE_WORDS as WORDS } from "./engine-words.js";

/**
 * @typedef {{stage: "pyodide" | "core" | "python" | "ready", loaded: number, total: number}} Progress
 *   How far the start is; `loaded` and `total` in bytes, `total` 0 where unknown.
 * @typedef {{id: number, request: string, spends: boolean, resolve: (result: any) => void, reject: (error: unknown) => void}} Asked
 *   A request, in JSON, that waits for its answer; `spends`: the worker is not to be used again after it.
 */

/** What the sandbox says instead of an answer: `message` is a sentence for a person. */
class EngineError extends Error {
  /** @param {string} sentence @param {boolean} [cancelled] */
  constructor(sentence, cancelled = false) {
    super(sentence);
    this.name = "EngineError";
    this.cancelled = cancelled;
  }
}

/** How often a start is tried before it is said to have failed. */
const TRIES = 3;

/** A worker that is ready to be asked. @param {(progress: Progress) => void} onProgress @returns {Promise<Worker>} */
async function started(onProgress, tries = TRIES) {
  /** @type {Worker} */
  let worker;
  try {
    worker = workerAt(new URL("worker.js", import.meta.url));
  } catch {
    throw new EngineError(WORDS.noWorker);
  }
  const { kind, sentence } = await new Promise((ended) => {
    worker.onmessage = ({ data }) => (data.kind === "progress" ? onProgress(data) : ended(data));
    worker.onerror = (event) => {
      event.preventDefault();
      ended({ kind: "failed", sentence: WORDS.notLoaded("sandbox/worker.js", event.message ?? "") });
    };
  });
  if (kind === "ready") return worker;
  worker.terminate();
  if (tries === 1) throw new EngineError(sentence);
  return started(onProgress, tries - 1);
}

export class Engine {
  /** Null while none is ready. @type {Worker | null} */
  #worker = null;
  #isStarting = false;
  #count = 0;
  /** Where a worker is ready, the first is under way. @type {Asked[]} */
  #queue = [];
  #onProgress;

  /** @param {(progress: Progress) => void} onProgress */
  constructor(onProgress) {
    this.#onProgress = onProgress;
  }

  /**
   * Start the worker; done when it can be asked.
   *
   * @param {(progress: Progress) => void} [onProgress]
   * @returns {Promise<Engine>} rejects with an EngineError
   */
  static async start(onProgress = () => {}) {
    const engine = new Engine(onProgress);
    await engine.#begin();
    return engine;
  }

  /**
   * Play a recipe.
   *
   * @param {import("./state.js").Recipe} recipe
   * @returns {Promise<Record<string, any> & {lines: string}>} what paxos/sandbox/running.py tells of its run
   */
  run(recipe) {
    return this.#ask({ do: "run", recipe });
  }

  /**
   * Explore from a line of a run: `{recipe, at, ...}` or `{jsonl, run, at, ...}`.
   *
   * @param {Record<string, unknown>} request
   * @returns {Promise<any>}
   */
  whatif(request) {
    return this.#ask({ ...request, do: "whatif" });
  }

  /**
   * Judge a log that was dropped on the page.
   *
   * @param {string} jsonl
   * @param {object | null} [run] the content of its run.json
   * @returns {Promise<{verdict: any, why: any, line_count: number}>}
   */
  judge(jsonl, run = null) {
    return this.#ask({ do: "judge", jsonl, run });
  }

  /** @returns {Promise<{variants: any[]}>} */
  variants() {
    return this.#ask({ do: "variants" });
  }

  /**
   * Try an edited handler; it is what the person typed, never out of a link.
   * It may have changed anything in its worker, the rules included: whatever
   * is asked next is asked of another one.
   *
   * @param {string} variant
   * @param {string} source
   * @param {AbortSignal} [signal] ends it, even where it never comes to an end
   * @returns {Promise<any>}
   */
  repair(variant, source, signal) {
    return this.#ask({ do: "repair", variant, source }, true, signal);
  }

  /** End the request whose turn it is, and start the worker anew; the others wait for it. */
  cancel() {
    if (this.#queue.length > 0) this.#callOff(this.#queue[0]);
  }

  /** Start a worker in the place of the last one; where that fails, so does all that waits. */
  async #begin() {
    this.#worker?.terminate();
    this.#worker = null;
    this.#isStarting = true;
    try {
      this.#worker = await started(this.#onProgress);
    } catch (error) {
      for (const asked of this.#queue.splice(0)) asked.reject(error);
      throw error;
    } finally {
      this.#isStarting = false;
    }
    this.#worker.onmessage = ({ data }) => this.#answered(data);
    this.#worker.onerror = (event) => {
      event.preventDefault();
      this.#queue.shift()?.reject(new EngineError(WORDS.broke(event.message ?? "")));
      this.#restart();
    };
    this.#onProgress({ stage: "ready", loaded: 0, total: 0 });
    this.#sendFirst();
  }

  #restart() {
    // Whoever waits for an answer is told; nobody waits for the start itself.
    if (!this.#isStarting) this.#begin().catch(() => {});
  }

  #sendFirst() {
    const [first] = this.#queue;
    if (first !== undefined) this.#worker?.postMessage({ id: first.id, request: first.request });
  }

  /** @param {{id: number, answer: string, lines: ArrayBuffer}} message */
  #answered({ id, answer, lines }) {
    const [asked] = this.#queue;
    if (asked === undefined || asked.id !== id) return;
    this.#queue.shift();
    if (asked.spends) this.#restart();
    else this.#sendFirst();
    const { ok, result, error } = JSON.parse(answer);
    if (ok) asked.resolve(lines.byteLength === 0 ? result : { ...result, lines: new TextDecoder().decode(lines) });
    else asked.reject(new EngineError(error));
  }

  /** @param {Record<string, unknown>} request @param {boolean} [spends] @param {AbortSignal} [signal] @returns {Promise<any>} */
  #ask(request, spends = false, signal) {
    return new Promise((resolve, reject) => {
      this.#count += 1;
      const asked = { id: this.#count, request: JSON.stringify(request), spends, resolve, reject };
      if (signal?.aborted) return this.#callOff(asked);
      signal?.addEventListener("abort", () => this.#callOff(asked), { once: true });
      this.#queue.push(asked);
      if (this.#worker === null) this.#restart();
      else if (this.#queue.length === 1) this.#sendFirst();
    });
  }

  /** End one request and no other, whether it is under way or waits. @param {Asked} asked */
  #callOff(asked) {
    if (asked === this.#queue[0]) this.#restart();
    this.#queue = this.#queue.filter((one) => one !== asked);
    asked.reject(new EngineError(WORDS.cancelled, true));
  }
}
