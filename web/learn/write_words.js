// The texts of "Write Paxos". Those of the single exercises are in paxos/grading/exercises/texts.py.

import { words as base } from "../words.js";

/** @param {number[]} numbers */
const exercises = (numbers) => `${numbers.length === 1 ? "exercise" : "exercises"} ${base.joined(numbers.map(String))}`;

export const write = {
  title: "Write Paxos",
  insight: "Write the rules in Python, in five short exercises. See the call that fails, and the harm that it does.",
  /** @param {number} number @param {string} title */
  heading: (number, title) => `Write Paxos ${number}: ${title}`,
  /** @param {string} key */
  rule: (key) => (/^\d/.test(key) ? `Rule ${key}.` : "The learner's rule."),
  example: "An example of their use:",
  editor: "Your code",
  /** The label of the help button, by how much help is shown. */
  more: ["Hint", "Show the solution", "Hide the help"],
  needsPyodide:
    "Running your code here needs Pyodide (Python in the browser): run `make pyodide`, which needs npm, and reload " +
    "this page. Or use your own editor: `paxos-lab try --skeleton classes mine` writes these exercises to a file.",
  passed: "Passed.",
  /** @param {string} method */
  callFailed: (method) => `This call of ${method} is wrong.`,
  call: { input: "Input", returned: "Returned", required: "Required", printed: "Printed" },
  showRun: "Show a run that fails",
  runLabel: "A violation with your code",
  mistake: "The mistake:",
  aspects: { harm: "The harm", cause: "The mistake" },
  backToCode: "Back to your code",
  lastTitle: "Your file",
  allSolved: "You have written the core of Paxos. The file has your five solutions and the bookkeeping.",
  /** @param {number[]} numbers the exercises that passed with the shown solution */
  allPassed: (numbers) =>
    `The file has five answers that passed, and the bookkeeping. You used the shown solution for ${exercises(numbers)}.`,
  /** @param {number[]} numbers */
  unsolved: (numbers) => `The file has the code with which you passed. Empty in the file: ${exercises(numbers)}.`,
  /** @param {number[]} numbers the exercises that are empty */
  withDrafts: (numbers) =>
    `The file has the code in your editors.${numbers.length === 0 ? "" : ` Empty in the file: ${exercises(numbers)}.`}`,
  /** @param {number[]} numbers */
  included: (numbers) => `Your latest code for ${exercises(numbers)} has not passed, but it is in the file.`,
  /** @param {number[]} numbers the exercises that have never passed */
  leftOut: (numbers) => `Your code for ${exercises(numbers)} has not passed, so the file leaves it out.`,
  /** @param {number[]} numbers the exercises that were edited after they had passed */
  edited: (numbers) => `For ${exercises(numbers)}, the file has the version that passed, without your later edits.`,
  includeDrafts: "Include the code that has not passed",
  /** @param {string} file */
  download: (file) => `Download ${file}`,
  checkedFirst: "Your answers are first checked together.",
  notChecked: "Without Pyodide, your answers cannot be checked together here. The command below does that.",
  /** @param {string} file */
  beforeDownload: (file) => `Preparing the download of ${file}. `,
  /** @param {string} file */
  notSaved: (file) =>
    `${file} was not downloaded, because its check failed or was stopped, or because your code has changed. ` +
    "Open “Your file” in Write Paxos, and press Download again.",
  laterDraft:
    "The mistake is in the code with which you last passed this exercise. The editor has a later draft, " +
    "which replaces that code when it passes.",
  /** @param {number} number */
  goToExercise: (number) => `Go to exercise ${number}`,
  saveAnyway: "Save the file anyway",
  tryIt:
    "With Paxos Lab installed, this command checks it more thoroughly. It then runs it on three real processes, " +
    "with gRPC, disks and crashes:",
  /** @param {string} file */
  command: (file) => `paxos-lab try ${file}`,
  runLab:
    "Once no exercise is empty, run the lab on your file: a partition, the same on five containers, a cluster " +
    "that stays up, and random faults.",
  /** @param {string} file */
  labCommands: (file) =>
    [
      `paxos-lab scenario partition --classes ${file}`,
      `paxos-lab scenario partition --classes ${file} --world docker`,
      `paxos-lab up --classes ${file}`,
      `paxos-lab fuzz --classes ${file}`,
    ].join("\n"),
  inClone: "The same in a clone of the repository",
  /** @param {string} file */
  makeCommands: (file) =>
    [
      `make scenario-partition CLASSES=${file}`,
      `make scenario-partition CLASSES=${file} WORLD=docker`,
      `make up CLASSES=${file}`,
      `make fuzz CLASSES=${file}`,
    ].join("\n"),
  runMine: "Run my Paxos",
  runMineHow: "Opens the sandbox on the code in your editors, whether it has passed or not.",
  /** @param {number} number */
  findRun: (number) => `Exercise ${number} has not passed: look for a run that fails`,
  /** @param {string} line */
  goToLine: (line) => `Go to line ${line}`,
};
