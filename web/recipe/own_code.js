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

/** Return the name of a run's file, which is known even if its text is withheld. @param {any} meta @returns {string | null} */
export function ownFileName(meta) {
  const name = meta?.classes?.name;
  return typeof name === "string" ? name.slice(0, NAME_LIMIT_CHARS) : null;
}

/** Return the file that a run has recorded. It is untrusted, and only ever displayed. @param {any} meta @returns {OwnFile | null} */
export function ownFile(meta) {
  const name = ownFileName(meta);
  const { text, empty } = meta?.classes ?? {};
  if (name === null || typeof text !== "string") return null;
  const methods = Array.isArray(empty) ? empty.filter((one) => typeof one === "string") : [];
  return { name, text, empty: methods };
}

/** Complete a description from the event stream, which never has the file's text. @param {any} streamed @param {any} known */
export function withKnownSource(streamed, known) {
  const isSameFile = streamed.classes && streamed.classes.sha256 === known?.classes?.sha256;
  return isSameFile ? { ...streamed, classes: known.classes } : streamed;
}

/** @param {Pick<App, "timeline" | "meta">} app */
export function runsOwnCode({ timeline, meta }) {
  return ownFileName(meta) !== null || [meta?.variant, timeline?.run?.variant].includes(OWN_CLASSES);
}
