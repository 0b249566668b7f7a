// Loads the two runs of a comparison.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Catalogue} from "../log/types.d.ts" */
/** @import {Branch} from "../state/sandbox.js" */
/** @import {Side} from "../state/compare.js" */

import { MERGED } from "../log/files.js";
import { openDropped, openTexts } from "../open/log.js";
import { partsOf } from "../share/log.js";
import { currentBranch } from "../state/sandbox.js";
import { titleOf } from "../share/names.js";
import { ShareError } from "../utils/pace.js";
import { compareWords as words } from "./words.js";

/** @typedef {{value: string, text: string}} Choice */

/** Both logs, and a table of all their events, must fit in memory. */
export const LINES_MOST = 200_000;

/** Only single-decree runs can be aligned. @param {import("../log/timeline.js").Timeline | null} timeline */
export const canCompare = (timeline) => timeline !== null && !timeline.multi;

/**
 * List the available runs by kind. A choice is `run:NAME`, `story:NAME`, `branch:ID` or `shown:`.
 * @param {App} app @returns {{kind: "own" | "run" | "story" | "branch", choices: Choice[]}[]}
 */
export function choicesOf(app) {
  return [
    { kind: /** @type {const} */ ("own"), choices: !canCompare(app.timeline) ? [] : [{ value: "shown:", text: shownBranch(app)?.name ?? titleOf(app) }] },
    { kind: /** @type {const} */ ("branch"), choices: app.sandbox.branches.filter((one) => canCompare(one.timeline)).map((one) => ({ value: `branch:${one.id}`, text: one.name })) },
    { kind: /** @type {const} */ ("run"), choices: (app.runs ?? []).filter((one) => one.protocol !== "multi").map((one) => ({ value: `run:${one.run}`, text: one.title === "" ? one.run : `${one.title} (${one.run})` })) },
    { kind: /** @type {const} */ ("story"), choices: (app.stories ?? []).filter((one) => one.protocol !== "multi").map((one) => ({ value: `story:${one.name}`, text: one.title === "" ? one.name : `${one.title} (${one.name})` })) },
  ].filter(({ choices }) => choices.length > 0);
}

/** Return a side's name in a choice or a link. @param {Side} side */
export function nameOf({ kind, name }) {
  return `${kind}:${name}`;
}

/** @param {string} choice as `choicesOf` names it @param {Acts} acts @returns {Promise<Side>} */
export async function sideOf(choice, acts) {
  const [kind, name] = [choice.slice(0, choice.indexOf(":")), choice.slice(choice.indexOf(":") + 1)];
  if (kind === "shown") return shownSide(acts);
  if (kind === "branch") {
    const branch = acts.get().sandbox.branches.find(({ id }) => String(id) === name);
    if (branch === undefined) throw new ShareError(words.noBranch);
    return branchSide(branch);
  }
  const served = /** @type {"run" | "story"} */ (kind);
  return side(served, await acts.load(served, name));
}

/** Return the current run as a side. @param {Acts} acts @returns {Promise<Side>} */
export async function shownSide(acts) {
  const app = acts.get();
  const timeline = /** @type {import("../log/timeline.js").Timeline} */ (app.timeline);
  const kind = app.source?.kind ?? "file";
  const name = app.source?.name ?? app.name;
  const branch = shownBranch(app);
  if (branch !== null) return branchSide({ ...branch, timeline });
  if (kind !== "live" || timeline.multi) return side(kind, { timeline, name, meta: app.meta });
  // A live run keeps growing, so compare a snapshot of its log.
  const files = new Map([[MERGED, await timeline.text()], ["run.json", JSON.stringify(app.meta)]]);
  const snapshot = openTexts(timeline.catalogue, files, name);
  return side(kind, snapshot, words.snapshot(titleOf(snapshot), snapshot.timeline.length));
}

/** Return the current sandbox branch. Its name is needed because all branches have the same title. @param {App} app */
function shownBranch(app) {
  return app.source?.kind === "sandbox" ? currentBranch(app.sandbox) : null;
}

/** Return a sandbox branch as a side. @param {Pick<Branch, "name" | "timeline"> & {id?: number}} branch @returns {Promise<Side>} */
export async function branchSide({ id, name, timeline }) {
  return side("branch", { name: String(id ?? name), timeline }, name);
}

/** @param {Catalogue} catalogue @param {File[]} files @returns {Promise<Side>} */
export async function fileSide(catalogue, files) {
  const name = files.map((file) => file.name).join(", ");
  return side("file", await openDropped(catalogue, files, name));
}

/** @param {Side["kind"]} kind @param {Pick<Side, "name" | "timeline"> & {meta?: any}} run @returns {Promise<Side>} */
async function side(kind, { name, timeline, meta }, title = titleOf({ name, timeline, meta })) {
  if (timeline.multi) throw new ShareError(timeline.multi.words.noComparison);
  // Do not read a log that is too long to compare.
  const rows = timeline.length > LINES_MOST ? [] : (await partsOf(timeline)).join("").split("\n").slice(0, -1);
  return { kind, name, title, timeline, rows };
}
