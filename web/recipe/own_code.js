// Runs in which the nodes use a user's own code instead of the lab's.

/** @import {App} from "../state/app.js" */
/** @import {Recipe} from "../state/sandbox.js" */

/** The code of each exercise of "Write Paxos", by name. @typedef {Record<string, string>} Answers */
/** @typedef {{name: string, text: string, empty: string[]}} OwnFile `empty` lists the methods for which the lab's code ran */

/** The variant that marks such a run. Without the code, every engine refuses it. */
export const OWN_CLASSES = "own-classes";

/** A symbol is copied into every fork of a recipe, but JSON cannot hold it. So no link or request to the server has it. */
const ANSWERS = Symbol("answers");
const NAME_LIMIT_CHARS = 80;

/** @param {Recipe} recipe @param {Answers | undefined} answers @returns {Recipe} */
export const withAnswers = (recipe, answers) =>
  recipe.variant === OWN_CLASSES ? Object.assign({}, recipe, { [ANSWERS]: answers }) : recipe;

/** @param {Recipe | null | undefined} recipe @returns {Answers | undefined} */
export const answersOf = (recipe) => /** @type {any} */ (recipe)?.[ANSWERS];

/** Return the file that a run has recorded. It is untrusted, and only ever displayed. @param {any} meta @returns {OwnFile | null} */
export function ownFile(meta) {
  const { name, text, empty } = meta?.classes ?? {};
  if (typeof name !== "string" || typeof text !== "string") return null;
  const methods = Array.isArray(empty) ? empty.filter((one) => typeof one === "string") : [];
  return { name: name.slice(0, NAME_LIMIT_CHARS), text, empty: methods };
}

/** @param {Pick<App, "timeline" | "meta">} app */
export function runsOwnCode({ timeline, meta }) {
  return ownFile(meta) !== null || [meta?.variant, timeline?.run?.variant].includes(OWN_CLASSES);
}
