// A replacement for the Pyodide worker that sends each request to the lab's server.
// It exchanges the same messages as worker.js, so engine.js can use either.

import { ENGINE_WORDS as WORDS } from "./engine-words.js";

const NEWLINE = 10;
/** The request ran out of time or memory, so the tab should not repeat it. */
const OVER_LIMIT = new Set([504, 507]);

export class ServerWorker {
  /** @type {((event: any) => void) | null} */
  onmessage = null;
  /** Never called: a failed request is reported as an answer. @type {((event: any) => void) | null} */
  onerror = null;
  #stop = new AbortController();

  /** @param {{id: number, request: string}} message */
  postMessage({ id, request }) {
    const { signal } = this.#stop;
    void compute(request, signal)
      .catch(() => failure(WORDS.noServer))
      .then((reply) => signal.aborted || this.onmessage?.({ data: { id, ...reply } }));
  }

  /** Abort the request in progress. The server then kills the process that computes it. */
  terminate() {
    this.#stop.abort();
  }
}

/**
 * Send one request. The response is a line of JSON, followed by the log of a run.
 * @param {string} body @param {AbortSignal} signal
 */
async function compute(body, signal) {
  const response = await fetch(new URL("../sandbox/compute", import.meta.url), {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body,
    signal,
  });
  if (!response.ok) {
    const refusal = await response.json().catch(() => null);
    return failure(refusal?.sentence ?? WORDS.serverFailed(response.status), !OVER_LIMIT.has(response.status));
  }
  const bytes = new Uint8Array(await response.arrayBuffer());
  const end = bytes.indexOf(NEWLINE);
  if (end < 0) return failure(WORDS.serverFailed(response.status));
  return { answer: new TextDecoder().decode(bytes.subarray(0, end)), lines: bytes.slice(end + 1).buffer };
}

/** @param {string} error */
function failure(error, isUnavailable = true) {
  return { answer: JSON.stringify({ ok: false, error, isUnavailable }), lines: new ArrayBuffer(0) };
}
