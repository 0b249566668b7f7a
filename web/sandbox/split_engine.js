// The engine of a server that has Pyodide. The server computes runs, because that needs no download. Pyodide starts
// with the first other request, and also takes over the runs if the server is busy. A server that has stopped cannot
// supply Pyodide, so then only a tab that has already loaded it can go on.

/** @import {Engine} from "./engine.js" */

/** @param {Engine} server @param {Engine} tab not started yet */
export function splitEngine(server, tab) {
  let hasServer = true;
  return {
    /** @param {import("../state/sandbox.js").Recipe} recipe */
    async run(recipe) {
      try {
        return await (hasServer ? server : tab).run(recipe);
      } catch (error) {
        if (!(/** @type {{isUnavailable?: boolean}} */ (error).isUnavailable)) throw error;
        // An answer from Pyodide has this field. If Pyodide could not start, the server's error says more.
        const result = await tab.run(recipe).catch((own) => Promise.reject("isUnavailable" in own ? own : error));
        hasServer = false;
        return result;
      }
    },
    whatif: tab.whatif.bind(tab),
    judge: tab.judge.bind(tab),
    repair: tab.repair.bind(tab),
    exercise: tab.exercise.bind(tab),
    answers: tab.answers.bind(tab),
    variants: tab.variants.bind(tab),
    cancel: tab.cancel.bind(tab),
  };
}
