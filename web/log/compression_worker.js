// A web worker that compresses the text of old log events. It keeps no state, so nothing is lost if
// it dies.
//
// Request: {job, text}. Reply: {job, bytes: ArrayBuffer}, or only {job} if compression failed.

import { packed } from "./packing.js";

addEventListener("message", async ({ data: { job, text } }) => {
  try {
    const bytes = await packed(text);
    /** @type {any} */ (globalThis).postMessage({ job, bytes }, [bytes]);
  } catch {
    postMessage({ job });
  }
});
