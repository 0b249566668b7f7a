// The sandbox's engine: a promise-based client of the Pyodide worker or the lab's server.
//
// A worker answers requests one at a time and in order, so the page never blocks. Only JSON
// and bytes are exchanged, never proxies. A request is cancelled by terminating the worker and
// starting another. A failed start is retried at once, and again on the next request.

import { LoadError, pyodideUrl, retried } from "../log/loader.js";
import { workerAt } from "../log/trusted.js";
import { ENGINE_WORDS as WORDS } from "./engine-words.js";
import { ServerWorker } from "./server-worker.js";

/**
 * @typedef {{stage: "pyodide" | "core" | "python" | "ready" | "failed", loaded: number, total: number, error?: unknown}} Progress
 *   Start-up progress. `loaded` and `total` are in bytes; `total` is 0 if unknown.
 * @typedef {{id: number, request: string, taints: boolean, hasPassed: boolean, onCheck?: (check: string) => void, resolve: (result: any) => void, reject: (error: unknown) => void}} Pending
 *   A pending request, as JSON. If `taints` is set, the worker is replaced afterwards. `hasPassed` says whether its
 *   edited code has passed a check before.
 */

/** A failed request. Its `message` is meant for the user. */
class EngineError extends Error {
  /** @param {string} sentence @param {boolean} [cancelled] */
  constructor(sentence, cancelled = false) {
    super(sentence);
    this.name = "EngineError";
    this.cancelled = cancelled;
  }
}

/** The time limit of one check of edited code. Python ends an endless loop sooner, but cannot interrupt a built-in. */
const CHECK_LIMIT_S = 30;
/** The limit for code that has passed the tests. Such code hardly ever hangs, and a busy computer needs the time. */
const PASSED_LIMIT_S = 300;

/**
 * While the page holds Pyodide's module, Chromium gives its optimized machine code to each new worker
 * instead of compiling it again. A module has no state, so edited code cannot affect the next worker.
 *
 * @type {{module?: WebAssembly.Module}}
 */
const compiled = {};

/** Start a Pyodide worker, and wait until it is ready. @param {(progress: Progress) => void} onProgress @returns {Promise<Worker>} */
async function started(onProgress) {
  const address = new URL("../sandbox/worker.js", import.meta.url);
  const pyodide = pyodideUrl();
  if (pyodide !== null) address.searchParams.set("pyodide", pyodide);
  /** @type {Worker} */
  let worker;
  try {
    worker = workerAt(address);
  } catch {
    throw new EngineError(WORDS.noWorker);
  }
  const { kind, sentence } = await new Promise((ended) => {
    worker.onmessage = ({ data }) => {
      if (data.kind === "progress") onProgress(data);
      else if (data.kind === "compiled") compiled.module = data.module;
      else ended(data);
    };
    worker.onerror = (event) => {
      event.preventDefault();
      ended({ kind: "failed", sentence: WORDS.notLoaded("sandbox/worker.js", event.message ?? "") });
    };
  });
  if (kind === "ready") return worker;
  worker.terminate();
  // A worker cannot always tell why it failed, so every failure gets another try.
  throw new LoadError(sentence, "lost");
}

export class Engine {
  /** Null while no worker is ready. @type {Worker | ServerWorker | null} */
  #worker = null;
  #isStarting = false;
  #count = 0;
  /** If a worker is ready, the first request is in progress. @type {Pending[]} */
  #queue = [];
  #onProgress;
  /** The timer that ends the current check of edited code. @type {ReturnType<typeof setTimeout> | undefined} */
  #deadline;
  /** If the server is the engine, the reason why edited code cannot run. @type {string | null} */
  #noCode = null;

  /** @param {(progress: Progress) => void} onProgress */
  constructor(onProgress) {
    this.#onProgress = onProgress;
  }

  /**
   * Start an engine that runs Pyodide in a worker.
   *
   * @param {(progress: Progress) => void} [onProgress]
   * @returns {Promise<Engine>} rejects with an Error whose message is meant for the user
   */
  static async start(onProgress = () => {}) {
    const engine = new Engine(onProgress);
    await engine.#begin();
    return engine;
  }

  /**
   * Start an engine that sends its requests to the lab's server.
   *
   * @param {string} noCode the error message of `repair`, which says how to get Pyodide
   * @param {(progress: Progress) => void} [onProgress]
   */
  static async onServer(noCode, onProgress = () => {}) {
    const engine = new Engine(onProgress);
    engine.#noCode = noCode;
    await engine.#begin();
    return engine;
  }

  /**
   * Run a recipe.
   *
   * @param {import("../state/sandbox.js").Recipe} recipe
   * @returns {Promise<Record<string, any> & {lines: string}>} the result of `run` in paxos/sandbox/running.py
   */
  run(recipe) {
    return this.#ask({ do: "run", recipe });
  }

  /**
   * Run the model checker from an event of a run: `{recipe, at, ...}` or `{jsonl, run, at, ...}`.
   *
   * @param {Record<string, unknown>} request
   * @returns {Promise<any>}
   */
  whatif(request) {
    return this.#ask({ ...request, do: "whatif" });
  }

  /**
   * Check a log that was dropped on the page.
   *
   * @param {string} jsonl
   * @param {object | null} [run] the content of its run.json
   * @returns {Promise<{verdict: any, why: any, line_count: number}>}
   */
  judge(jsonl, run = null) {
    return this.#ask({ do: "judge", jsonl, run });
  }

  /** Find out whether the acceptors can reach a state. @param {string} question */
  reach(question) {
    return this.#ask({ do: "reach", question });
  }

  /** @returns {Promise<{variants: any[]}>} */
  variants() {
    return this.#ask({ do: "variants" });
  }

  /**
   * Check an edited handler. The source must come from the editor, never from a link, and it is
   * never sent to the server. It may modify anything in its worker, including the checker, so
   * the next request gets a new worker.
   *
   * @param {string} variant
   * @param {string} source
   * @param {AbortSignal} [signal] cancels the request, even if the handler loops forever
   * @param {Pending["onCheck"]} [onCheck] called with the name of each check when it starts
   * @returns {Promise<any>}
   */
  repair(variant, source, signal, onCheck) {
    if (this.#noCode !== null) return Promise.reject(new EngineError(this.#noCode));
    return this.#ask({ do: "repair", variant, source }, true, signal, onCheck);
  }

  /**
   * Check an exercise of "Write Paxos", with the same precautions as `repair`.
   *
   * @param {string} exercise @param {string} source @param {Record<string, string>} solutions the student's, by exercise
   * @param {AbortSignal} [signal] @param {Pending["onCheck"]} [onCheck]
   * @returns {Promise<any>}
   */
  exercise(exercise, source, solutions, signal, onCheck) {
    if (this.#noCode !== null) return Promise.reject(new EngineError(this.#noCode));
    return this.#ask({ do: "exercise", exercise, source, solutions }, true, signal, onCheck);
  }

  /**
   * Check the answers of "Write Paxos" together and build their file, with the same precautions as `repair`.
   *
   * @param {Record<string, string>} sources by exercise
   * @param {{checked: string[], hasPassed: boolean}} known the exercises that need no check of their own, and whether
   *   each answer has passed at some time
   * @param {AbortSignal} [signal] @param {Pending["onCheck"]} [onCheck]
   * @returns {Promise<any>}
   */
  answers(sources, { checked, hasPassed }, signal, onCheck) {
    if (this.#noCode !== null) return Promise.reject(new EngineError(this.#noCode));
    return this.#ask({ do: "answers", sources, checked }, true, signal, onCheck, hasPassed);
  }

  /** Build the file of the exercises without running it. @param {Record<string, string>} sources @returns {Promise<string>} */
  async answersFile(sources) {
    return (await this.#ask({ do: "answers_file", sources })).file;
  }

  /**
   * Send a request that runs the student's answers. The worker is kept, so use this engine for nothing else.
   *
   * @param {Record<string, unknown>} request
   * @returns {Promise<any>}
   */
  onAnswers(request) {
    if (this.#noCode !== null) return Promise.reject(new EngineError(this.#noCode));
    return this.#ask(request);
  }

  /** Cancel all requests, and replace the worker. */
  reset() {
    for (const asked of this.#queue.splice(0)) asked.reject(new EngineError(WORDS.cancelled, true));
    this.#restart();
  }

  /** Cancel the request in progress and restart the worker. Queued requests are kept. */
  cancel() {
    if (this.#queue.length > 0) this.#abort(this.#queue[0]);
  }

  /** Replace the worker. If that fails, all queued requests are rejected. */
  async #begin() {
    clearTimeout(this.#deadline);
    this.#worker?.terminate();
    this.#worker = null;
    this.#isStarting = true;
    try {
      this.#worker = await (this.#noCode === null ? retried(() => started(this.#onProgress)) : new ServerWorker());
    } catch (error) {
      this.#onProgress({ stage: "failed", loaded: 0, total: 0, error });
      for (const asked of this.#queue.splice(0)) asked.reject(error);
      throw error;
    } finally {
      this.#isStarting = false;
    }
    this.#worker.onmessage = (/** @type {MessageEvent} */ { data }) => this.#answered(data);
    this.#worker.onerror = (/** @type {ErrorEvent} */ event) => {
      event.preventDefault();
      this.#queue.shift()?.reject(new EngineError(WORDS.broke(event.message ?? "")));
      this.#restart();
    };
    this.#onProgress({ stage: "ready", loaded: 0, total: 0 });
    this.#sendFirst();
  }

  #restart() {
    // #begin reports a failure to the queued requests, so it can be ignored here.
    if (!this.#isStarting) this.#begin().catch(() => {});
  }

  #sendFirst() {
    const [first] = this.#queue;
    if (first !== undefined) this.#worker?.postMessage({ id: first.id, request: first.request });
    if (first?.taints) this.#limit(first, "");
  }

  /** Start the time limit of a check. Replacing the worker clears it. @param {Pending} asked @param {string} check */
  #limit(asked, check) {
    // The model checker and the fuzzer run only after the tests.
    const hasPassed = asked.hasPassed || ["model", "seeds"].includes(check);
    const seconds = hasPassed ? PASSED_LIMIT_S : CHECK_LIMIT_S;
    const sentence = hasPassed ? WORDS.tooBusy(seconds) : WORDS.tooSlow(seconds);
    clearTimeout(this.#deadline);
    this.#deadline = setTimeout(() => this.#abort(asked, new EngineError(sentence)), seconds * 1000);
  }

  /** @param {{id: number, answer: string, lines: ArrayBuffer, check?: string}} message */
  #answered({ id, answer, lines, check }) {
    const [asked] = this.#queue;
    if (asked === undefined || asked.id !== id) return;
    if (check !== undefined) {
      this.#limit(asked, check);
      return asked.onCheck?.(check);
    }
    this.#queue.shift();
    if (asked.taints) this.#restart();
    else this.#sendFirst();
    const { ok, result, error, isUnavailable, atFault } = JSON.parse(answer);
    if (ok) asked.resolve(lines.byteLength === 0 ? result : { ...result, lines: new TextDecoder().decode(lines) });
    else asked.reject(Object.assign(new EngineError(error), { isUnavailable, atFault }));
  }

  /** @param {Record<string, unknown>} request @param {boolean} [taints] @param {AbortSignal} [signal] @param {Pending["onCheck"]} [onCheck] @param {boolean} [hasPassed] @returns {Promise<any>} */
  #ask(request, taints = false, signal, onCheck, hasPassed = false) {
    return new Promise((resolve, reject) => {
      this.#count += 1;
      const asked = { id: this.#count, request: JSON.stringify(request), taints, hasPassed, onCheck, resolve, reject };
      if (signal?.aborted) return this.#abort(asked);
      signal?.addEventListener("abort", () => this.#abort(asked), { once: true });
      this.#queue.push(asked);
      if (this.#worker === null) this.#restart();
      else if (this.#queue.length === 1) this.#sendFirst();
    });
  }

  /** Cancel one request, whether it is in progress or queued. @param {Pending} asked */
  #abort(asked, error = new EngineError(WORDS.cancelled, true)) {
    if (asked === this.#queue[0]) this.#restart();
    this.#queue = this.#queue.filter((one) => one !== asked);
    asked.reject(error);
  }
}
