// The texts around the tour and the lessons. Their captions are in lessons/,
// and the texts of the broken variants are in variant_words.js.

import { words as base } from "../words.js";
import { challenges } from "../lessons/challenge/words.js";
import { lessons } from "../lessons/lesson_words.js";
import { intro } from "../lessons/intro_words.js";
import { multiLessons } from "../lessons/multi_words.js";
import { variantWords } from "./variant_words.js";
import { write } from "./write_words.js";

const { joined } = base;

export const words = {
  joined,
  tour: intro,
  lessons: { ...lessons, ...multiLessons },
  challenges,
  write,
  ...variantWords,

  // Controls and labels
  tourTitle: "The tour",
  tourIntro: "Paxos in ten minutes. The tour starts from the consensus problem, and adds one idea in each step.",
  commonQuestions: "Common questions",
  lessonsTitle: "Lessons",
  lessonsIntro: "Each lesson covers one idea of Paxos. Predict what happens, watch the run, then try it yourself in the sandbox.",
  lesson: "Lesson",
  singleLessons: "Paxos: choosing one value",
  multiLessons: "Multi-Paxos: a replicated log",
  /** @param {number} beat @param {number} count */
  beat: (beat, count) => `${beat} of ${count}`,
  progress: "Steps of the tour",
  /** @param {number} step @param {string} title */
  goToStep: (step, title) => `${step}. ${title}`,
  back: "Back",
  next: "Next",
  allRules: "All rules",
  /** @param {string} title */
  nextStep: (title) => `Next: ${title}`,
  /** @param {string} title */
  nextLesson: (title) => `Lesson: ${title}`,
  leave: "Close",
  leaveTour: "Leave the tour",
  leaveLesson: "Close the lesson",
  leaveTitle: "Close (Esc)",
  brokenSoFar: "Violated so far:",
  agreement: "at most one value is chosen or learned",
  results: { answered: "question answered", shown: "solution shown", solved: "✓ solved" },
  startCourse: "Start with the tour",
  /** @param {string} title */
  continueAt: (title) => `Continue: ${title}`,
  resetProgress: "Reset progress",
  confirmReset: "Forget all answers, results and code",
  afterLessons: "After the lessons",
  examTitle: "Can this happen?",
  examStep: "Type the acceptor states of an exam question, and see whether Paxos can reach them.",
  repairStep: "open a broken variant, edit its Python code, and let the checkers test your fix.",
  repairCommand: "This needs Pyodide: run `make pyodide` in a clone of the project, and then `make web`.",
  liveTitle: "Go on to a live cluster",
  liveStep: "inject the same faults into real processes.",
  liveCommand: "This site has no server for that: run `make web` in a clone of the project.",
  predict: "Predict",
  right: "Your answer is correct.",
  wrong: "Your answer is incorrect.",
  chosenAnswer: "you said this",
  rightAnswer: "the answer",
  toAnswers: "See all choices",
  show: "Show me the answer",
  askAgain: "Ask again",
  paper: "Paxos Made Simple,",
  /** @param {string} term */
  inThePaper: (term) => `In “Paxos Made Simple”: ${term}`,
  challenge: "Your turn",
  openSandbox: "Start the challenge",
  openWhole: "See the whole run",
  seeChange: "See the change in the code",
  sandboxLater: "The sandbox could not be opened. Try again in a moment.",
  /** @param {string} story */
  noMoment: (story) => `The run “${story}” does not contain this moment, because another version of the lab recorded it. The caption still applies.`,
  table: {
    title: "Does n2's accepted proposal survive?",
    where: "stored",
    faults: ["crash", "power loss"],
    maySpeak: "may n2 reply?",
    marks: { kept: ["kept", "lost"], speak: ["yes", "not yet"] },
    /** @type {{where: string, kept: boolean[], speak: boolean, here?: string}[]} */
    rows: [
      { where: "in memory only", kept: [false, false], speak: false, here: "n2 replied here" },
      { where: "written, not synced", kept: [true, false], speak: false },
      { where: "synced to disk", kept: [true, true], speak: true },
    ],
  },
};
