// The error messages of the sandbox's engine.

export const ENGINE_WORDS = {
  noWorker: "The browser cannot start a web worker. If you opened the page as a file, serve it with a web server instead.",
  noWasm: "The sandbox needs WebAssembly, which this browser or the page's content security policy does not allow.",
  /** @param {string} file @param {string} why */
  notLoaded: (file, why) => `The sandbox cannot start, because ${file} could not be loaded (${why}).`,
  /** @param {string} why */
  notStarted: (why) => `Python did not start in this tab: ${why}`,
  /** @param {string} why */
  broke: (why) => `The sandbox crashed and was restarted: ${why}`,
  cancelled: "Cancelled.",
  /** @param {number} seconds */
  tooSlow: (seconds) =>
    `Stopped, because one check took more than ${seconds} seconds. Look for a call that never returns, such as sum() of an endless iterator. If there is none, the computer may be busy: try again.`,
  /** @param {number} seconds */
  tooBusy: (seconds) =>
    `Stopped, because one check took more than ${seconds} seconds. The computer is probably busy: close other programs, and try again.`,
  noClose: "edited code may not close the worker",
  noServer: "The server that computes the sandbox is not responding. Check that it is still running, and try again.",
  /** @param {number} status */
  serverFailed: (status) => `The server could not compute the request (HTTP status ${status}). See its terminal for details.`,
};
