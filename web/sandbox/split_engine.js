// The engine of a server that has Pyodide. The server computes runs, because that needs no download. Pyodide starts
// with the first other request, and also takes over the runs if the server is busy. A server that has stopped cannot
// supply Pyodide, so then only a tab that has already loaded it can go on.

/** @import {Engine} from "./engine.js" */

/** @param {Engine} server @param {Engine} tab not started yet */
export function splitEngine(server, tab) {
  let hasServer = true;
  /** @param {(engine: Engine) => Promise<any>} request */
  async function preferServer(request) {
    try {
      return await request(hasServer ? server : tab);
    } catch (error) {
      if (!(/** @type {{isUnavailable?: boolean}} */ (error).isUnavailable)) throw error;
      // An answer from Pyodide has this field. If Pyodide could not start, the server's error says more.
      const result = await request(tab).catch((own) => Promise.reject("isUnavailable" in own ? own : error));
      hasServer = false;
      return result;
    }
  }
  return {
    /** @param {import("../state/sandbox.js").Recipe} recipe */
    run: (recipe) => preferServer((engine) => engine.run(recipe)),
    /** @param {string} question */
    reach: (question) => preferServer((engine) => engine.reach(question)),
    whatif: tab.whatif.bind(tab),
    judge: tab.judge.bind(tab),
    repair: tab.repair.bind(tab),
    exercise: tab.exercise.bind(tab),
    answers: tab.answers.bind(tab),
    variants: tab.variants.bind(tab),
    cancel: tab.cancel.bind(tab),
  };
}
