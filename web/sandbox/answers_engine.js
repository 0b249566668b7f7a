// Runs the student's answers, in a Pyodide worker of their own and never on the server. The code may modify anything
// in that worker, so the worker computes nothing else, and is replaced when the answers change.

/** @import {Recipe, Sandbox} from "../state/sandbox.js" */

import { equal } from "../log/lines.js";
import { LoadError } from "../log/loader.js";
import { answersOf } from "../recipe/own_code.js";
import { sentenceOf } from "../state/actions.js";
import { Engine } from "./engine.js";

/** @param {(part: Partial<Sandbox>) => void} set */
export function makeAnswersEngine(set) {
  /** @type {{engine: Engine, sources: unknown} | null} */
  let current = null;
  let pendingCount = 0;

  /** @param {"run_answers" | "whatif_answers"} verb @param {{recipe: Recipe}} request */
  async function ask(verb, request) {
    const sources = answersOf(request.recipe);
    current ??= { engine: new Engine(() => {}), sources };
    const { engine } = current;
    if (!equal(current.sources, sources)) engine.reset();
    current.sources = sources;
    pendingCount += 1;
    set({ stopAnswers: () => engine.reset(), answersError: null });
    try {
      return await engine.onAnswers({ ...request, do: verb, sources });
    } catch (error) {
      const { cancelled } = /** @type {{cancelled?: boolean}} */ (error);
      if (!cancelled && !(error instanceof LoadError))
        set({ answersError: { message: sentenceOf(error), recipe: request.recipe } });
      throw error;
    } finally {
      pendingCount -= 1;
      if (pendingCount === 0) set({ stopAnswers: null });
    }
  }

  return {
    run: (/** @type {Recipe} */ recipe) => ask("run_answers", { recipe }),
    whatif: (/** @type {{recipe: Recipe}} */ request) => ask("whatif_answers", request),
    cancel: () => current?.engine.cancel(),
  };
}
