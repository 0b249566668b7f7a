// Runs the checker, in the sandbox's engine, on a log that was opened without a verdict.

/** @import {Acts} from "../state/actions.js" */
/** @import {SandboxStore} from "./store.js" */

import { withVerdict, withWhy } from "../log/timeline.js";
import { loadMulti } from "../open/protocol.js";
import { sentenceOf } from "../state/actions.js";
import { sandbox as texts } from "./words.js";

/**
 * @param {object} dependencies
 * @param {SandboxStore} dependencies.store
 * @param {Acts["engine"]} dependencies.engine
 * @param {Acts["trouble"]} dependencies.showError
 */
export function makeChecker({ store, engine, showError }) {
  const { get, update, set } = store;

  /** Check the current log, and show the verdict. */
  async function check() {
    const { timeline, meta } = get();
    if (timeline === null) return;
    set({ busy: texts.judging });
    try {
      const slotView = timeline.multi;
      const logText = timeline.core.merged ?? (await (slotView?.run.log.blob() ?? timeline).text());
      const { verdict, why } = await (await engine()).judge(logText, meta);
      if (slotView !== null) {
        const { showVerdict } = await loadMulti();
        return await showVerdict({ get, update, trouble: showError }, slotView.run, verdict, why);
      }
      // Ignore the verdict if another run is shown by now.
      update((app) =>
        app.timeline === timeline ? { ...app, timeline: withWhy(withVerdict(timeline, verdict), why) } : app,
      );
    } catch (error) {
      showError(sentenceOf(error));
    } finally {
      set({ busy: null });
    }
  }

  /** Check a newly opened log that has no verdict. That may start Pyodide, so do it only after use of the sandbox. */
  function checkIfReady() {
    const { sandbox, timeline } = get();
    if (sandbox.engine === "ready" && timeline !== null && timeline.verdict === null) void check();
  }

  return { check, checkIfReady };
}
