// The sandbox's state: the engine's status and the branches of the current run. Every cursor in
// this state is a position in the whole log; see recipe/positions.js.

/** @import {App} from "./app.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Step} from "./command.js" */

import { eventCount, positionOf } from "../recipe/positions.js";
import { isSeeking } from "./playback.js";

/**
 * @typedef {object} Recipe the inputs from which the engine computes a run, deterministically
 * @property {1} v
 * @property {string} [release] the release that wrote a Multi-Paxos recipe
 * @property {string} [title]
 * @property {number} seed
 * @property {number} nodes
 * @property {"single" | "multi"} [protocol] by default that of the scenario, or else single
 * @property {number[]} [quorums] the sizes of phase 1 and phase 2; by default those of the scenario, or else majorities
 * @property {string | null} variant
 * @property {boolean} manual
 * @property {string | null} scenario
 * @property {Record<string, any>} settings
 * @property {{after: number, do: Step, say?: string}[]} commands
 */

/**
 * @typedef {object} Branch the original run, or a fork of it
 * @property {number} id
 * @property {string} name
 * @property {number | null} parent
 * @property {number} at the event after which it was forked; -1 for the original run
 * @property {number} divergence the first event whose bytes differ from the parent's; -1 for none
 * @property {Recipe} recipe
 * @property {Timeline} timeline for Multi-Paxos, that of any one slot
 * @property {string} text its log
 * @property {any} meta
 * @property {any[]} held the pending messages and timers
 * @property {string} stopped why the run ended
 * @property {{name: string, verb: string, text: string}[]} faults the network faults that are active at its end
 * @property {number[]} given for each command, the number of events when it was given
 * @property {number[]} stood for each command, the number of leading events that it cannot have changed
 * @property {number[]} finished for each command, the number of events when it had been carried out
 * @property {number} closing the number of final events that only close the log
 * @property {string} scenarioWhy why the recipe cannot be exported as a scenario; empty if it can
 * @property {any} scenario the recipe as a scenario
 */

/**
 * @typedef {object} Turn the latest fork
 * @property {number} branch the id of the new branch
 * @property {number} cursor the event at which the command takes effect
 * @property {number} from the id of the parent branch
 * @property {number} given the cursor in the parent when the command was given
 */

/** @typedef {{branches: Branch[], current: number, challenge: boolean, cursor: number}} EarlierRun a run as the user left it */

/** @typedef {Pick<Branch, "id" | "name" | "parent" | "at" | "recipe">} SavedBranch what is needed to compute a branch again */

/**
 * @typedef {object} SavedRun a run from before a reload, which has not been computed again yet
 * @property {true} isSaved
 * @property {SavedBranch[]} branches
 * @property {number} current
 * @property {boolean} challenge
 * @property {number} cursor
 * @property {string} [slot] the name of the Multi-Paxos slot that was shown
 */

/**
 * @typedef {object} DeletedBranch
 * @property {Branch} branch
 * @property {Pick<Branch, "id" | "at">[]} children the branches that were forked from it, and where
 */

/** Each branch keeps a complete log in memory. */
export const MAX_BRANCHES = 12;
/** Each earlier run keeps the logs of its branches in memory. */
export const MAX_EARLIER_RUNS = 10;

export const NO_QUESTION = {
  question: "",
  /** @type {any} */ answer: null, // the result of `reach` in paxos/sandbox/api.py
  error: "",
  /** @type {boolean | null} */ guess: null, // whether the user predicted that the state is possible
  isRevealed: false,
};
/** @typedef {typeof NO_QUESTION & {draft: string}} Reach the state of "Can this happen?"; `draft` is the text in its form */

export const SANDBOX_FIRST = {
  /** @type {Reach} */ reach: { ...NO_QUESTION, draft: "" },
  /** @type {"off" | "starting" | "ready" | "missing" | "failed"} */ engine: "off",
  /** @type {"pyodide" | "server" | null} */ runsOn: null, // null until known, or if there is no engine; only Pyodide runs edited code
  progress: 0, // from 0 to 1, while it starts
  stage: "", // the engine's start-up stage, or why it cannot start
  /** @type {string | null} */ busy: null, // what the engine is computing
  /** @type {Branch[]} */ branches: [],
  /** @type {DeletedBranch[]} */ deleted: [], // the current run's branches that the user can restore, the latest first
  current: -1, // the id of the branch that is shown; -1 for none
  challenge: false, // whether the first challenge is shown
  /** @type {"hint" | "solution" | null} */ help: null, // what a challenge's card shows below its goal
  /** @type {{branch: Branch, count: number, steps: Step[] | null | undefined} | null} */ advice: null, // the steps that reach the goal after `count` commands; null if none is known, and undefined during the search
  allControlsIn: "", // the challenge in which the user has asked for all controls
  making: false, // whether the form for a new run is open
  /** @type {Recipe | null} */ opening: null, // the recipe of the run that is being computed
  /** @type {(EarlierRun | SavedRun)[]} */ earlier: [], // the runs that the user can return to, the latest first
  /** @type {Recipe | null} */ needsAnswers: null, // a link's recipe that was made with its author's own code
  /** @type {{message: string, recipe: Recipe} | null} */ answersError: null, // why the student's answers failed to run
  /** @type {(() => void) | null} */ stopAnswers: null, // set while the student's answers are running
  /** @type {Record<string, string>} */ form: {},
  /** @type {{log: Timeline["core"], bounds: Record<string, number>, at: number, branch: number, answer: any} | null} */ whatif: null,
  /** @type {number | null} */ naming: null, // the branch that is being renamed
  /** @type {Turn | null} */ turn: null, // the latest fork, while the cursor is still at its command
  /** @type {{branch: number, cursor: number} | null} */ rest: null, // a cursor that counts as the end, because no event after the last command is worth a stop
};
/** @typedef {typeof SANDBOX_FIRST} Sandbox */

/**
 * Whether the details view is playing the result of a command, so that the next command is queued at the end of the run.
 * On the stage, a command always applies to the moment that is shown.
 * @param {App} app
 */
export function goesOn(app) {
  return app.mode === "sandbox" && app.details && isSeeking(app);
}

/** Whether a command would now be appended to the end of the run. @param {App} app */
export function atEnd(app) {
  const branch = currentBranch(app.sandbox);
  return branch !== null && (goesOn(app) || inRest(app) || positionOf(app) + 1 >= eventCount(branch.timeline) - branch.closing);
}

/** Whether the cursor is at the last command, and no later event is worth a stop. @param {App} app */
export function inRest(app) {
  const { rest, current } = app.sandbox;
  return rest !== null && rest.branch === current && rest.cursor === positionOf(app);
}

/** Whether a command would now join the latest fork. @param {App} app */
export function inTurn(app) {
  const { turn, current } = app.sandbox;
  return turn !== null && turn.branch === current && turn.cursor === positionOf(app);
}

/** @param {Sandbox} now @returns {Branch | null} */
export function currentBranch(now) {
  return now.branches.find((branch) => branch.id === now.current) ?? null;
}

/** Return the current branch, or null outside the sandbox. @param {App} app */
export const shownBranch = (app) => (app.mode === "sandbox" ? currentBranch(app.sandbox) : null);

/**
 * Return the index of the first event in which two logs differ, or -1 if they are equal.
 * @param {string} one @param {string} other
 */
export function divergence(one, other) {
  if (one === other) return -1;
  const least = Math.min(one.length, other.length);
  let [at, line] = [0, 0];
  while (at < least && one.charCodeAt(at) === other.charCodeAt(at)) {
    if (one.charCodeAt(at) === 10) line += 1;
    at += 1;
  }
  return line;
}

/** Count the leading events that two logs share, up to `most`. @param {string} one @param {string} other @param {number} most */
export function sharedLines(one, other, most) {
  const first = divergence(one, other);
  return first < 0 ? most : Math.min(first, most);
}

/** Whether a run has commands or branches. @param {{branches: SavedBranch[]}} run */
export function hasWork({ branches }) {
  return branches.length > 1 || branches.some((one) => one.recipe.commands.length > 0);
}

/**
 * Start a new run. The previous run is kept if it has commands or branches.
 * @param {Sandbox} now @param {Branch} branch @param {number} cursor the cursor in the previous run @returns {Sandbox}
 */
export function replaced(now, branch, cursor) {
  const { branches, current, challenge } = now;
  const earlier = hasWork(now) ? [{ branches, current, challenge, cursor }, ...now.earlier].slice(0, MAX_EARLIER_RUNS) : now.earlier;
  return { ...now, branches: [branch], current: branch.id, whatif: null, naming: null, deleted: [], earlier };
}

/**
 * Swap the current run, if there is one, with an earlier one.
 * @param {Sandbox} now @param {EarlierRun | SavedRun} run @param {Branch[]} computed its branches
 * @param {number} cursor the cursor in the current run @returns {Sandbox}
 */
export function broughtBack(now, run, computed, cursor) {
  const { branches, current, challenge } = now;
  const others = now.earlier.filter((one) => one !== run);
  const earlier = branches.length === 0 ? others : [{ branches, current, challenge, cursor }, ...others];
  return { ...now, branches: computed, current: run.current, challenge: run.challenge, whatif: null, naming: null, deleted: [], earlier };
}

/** Delete a branch, and attach its children to its parent. @param {Sandbox} now @param {number} id @returns {Sandbox} */
export function dropped(now, id) {
  const gone = now.branches.find((branch) => branch.id === id);
  const left = now.branches.filter((branch) => branch.id !== id);
  if (gone === undefined || left.length === 0) return now;
  const adopted = (/** @type {Branch} */ child) => ({ ...child, parent: gone.parent, at: Math.min(child.at, gone.at) });
  const branches = left.map((branch) => (branch.parent === id ? measured(adopted(branch), left) : branch));
  return { ...now, branches, current: now.current === id ? (gone.parent ?? branches[0].id) : now.current };
}

/** Delete a branch so that it can be restored. @param {Sandbox} now @param {number} id @returns {Sandbox} */
export function deleted(now, id) {
  const branch = now.branches.find((one) => one.id === id);
  if (branch === undefined || now.branches.length === 1) return now;
  const children = now.branches.filter(({ parent }) => parent === id).map((child) => ({ id: child.id, at: child.at }));
  return { ...dropped(now, id), deleted: [{ branch, children }, ...now.deleted].slice(0, MAX_BRANCHES) };
}

/** Restore the branch that was deleted last, and give it its children back. @param {Sandbox} now @returns {Sandbox} */
export function restored(now) {
  const [{ branch, children }, ...others] = now.deleted;
  // A challenge's Undo may have removed the parent meanwhile.
  const parent = now.branches.some(({ id }) => id === branch.parent) ? branch.parent : null;
  const back = { ...branch, parent, name: unusedName(branch.name, now.branches) };
  const returned = now.branches.map((one) => {
    const child = children.find(({ id }) => id === one.id);
    return child === undefined ? one : { ...one, parent: branch.id, at: child.at };
  });
  // IDs grow, so this keeps each parent before its children, as a saved run requires.
  const all = [...returned, back].sort((one, other) => one.id - other.id);
  return { ...now, branches: all.map((one) => measured(one, all)), deleted: others };
}

/**
 * Give a branch a new run. It keeps its name and parent, which may have changed while the run was computed.
 * @param {Branch[]} branches @param {Branch} computed has the id of the branch @returns {Branch[]}
 */
export function withRun(branches, computed) {
  const { id } = computed;
  const all = branches.map((old) => (old.id === id ? { ...computed, name: old.name, parent: old.parent, at: old.at } : old));
  return all.map((branch) => (branch.id === id || branch.parent === id ? measured(branch, all) : branch));
}

/**
 * Compare a branch with its parent as that is now. The fork cannot come after their first difference.
 * @param {Branch} branch @param {Branch[]} branches @returns {Branch}
 */
export function measured(branch, branches) {
  const parent = branches.find(({ id }) => id === branch.parent);
  const first = parent === undefined ? -1 : divergence(parent.text, branch.text);
  const at = first < 0 ? branch.at : Math.min(branch.at, first - 1);
  return first === branch.divergence && at === branch.at ? branch : { ...branch, at, divergence: first };
}

/** Return the name, with a higher number at its end if a branch has it already. @param {string} name @param {Branch[]} branches */
export function unusedName(name, branches) {
  const [, stem = name, number = "1"] = /^(.*) (\d+)$/.exec(name) ?? [];
  const used = new Set(branches.map((branch) => branch.name));
  let unused = name;
  for (let next = Number(number) + 1; used.has(unused); next += 1) unused = `${stem} ${next}`;
  return unused;
}
