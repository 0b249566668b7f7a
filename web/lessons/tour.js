// The original tour, which #tour=… links open: six steps over scenarios/tour.yaml,
// ending with one rule broken. Its captions are in tour_words.js. The tour that the
// navigation starts is in intro.js.

/** @import {Beat} from "../learn/scenes.js" */
/** @import {Moment} from "../log/moments.js" */

/** @typedef {{id: string, beats: Beat[]}} Step */

const RUN = "tour";
const BROKEN = "tour--ignore-accepted";

const FRUIT = { story: RUN, instance: "fruit" };

/** The ballots of the run, in order. */
const [APPLE, PEAR, APPLE_AGAIN, PEAR_AGAIN, CHERRY] = ["1.n1", "1.n5", "2.n1", "3.n5", "4.n4"];

/** @type {[Moment, Moment]} */
const ALONE = [
  { event: "propose_received", instance: "first" },
  { point: "all_learned", instance: "first" },
];
/** @type {[Moment, Moment]} */
const DUEL = [
  { event: "propose_received", instance: "fruit", node: "n1" },
  { point: "chosen", instance: "fruit" },
];
/** @type {[Moment, Moment]} */
const REPORTED = [
  { event: "accept_sent", instance: "fruit", ballot: APPLE_AGAIN },
  { event: "accept_sent", instance: "fruit", ballot: PEAR_AGAIN },
];
/** @type {[Moment, Moment]} */
const PARTITION = [
  { event: "prepare_sent", instance: "fruit", ballot: PEAR_AGAIN },
  { event: "propose_answered", instance: "fruit", node: "n5" },
];
/** @type {[Moment, Moment]} */
const LATE = [
  { event: "propose_received", instance: "fruit", value: "cherry" },
  { event: "propose_answered", instance: "fruit", node: "n4" },
];

/** @type {Step[]} */
export const TOUR = [
  {
    id: "alone",
    beats: [
      {
        story: RUN,
        instance: "first",
        at: { event: "propose_received", instance: "first", value: "lemon" },
        window: ALONE,
      },
      {
        story: RUN,
        instance: "first",
        at: { point: "quorum", instance: "first" },
        window: ALONE,
      },
      {
        story: RUN,
        instance: "first",
        at: { point: "chosen", instance: "first" },
        window: ALONE,
      },
      {
        story: RUN,
        instance: "first",
        at: { point: "all_learned", instance: "first" },
        window: ALONE,
      },
    ],
  },
  {
    id: "duel",
    beats: [
      { ...FRUIT, at: { event: "accept_sent", instance: "fruit", ballot: APPLE }, window: DUEL },
      { ...FRUIT, at: { event: "accept_sent", instance: "fruit", ballot: PEAR }, window: DUEL },
      {
        ...FRUIT,
        at: { event: "nack_received", instance: "fruit", node: "n1", ballot: APPLE, hopeless: true },
        window: DUEL,
      },
      { ...FRUIT, at: { point: "chosen", instance: "fruit" }, window: DUEL },
    ],
  },
  {
    id: "must-push",
    beats: [
      {
        ...FRUIT,
        // This Promise completes the quorum. n3's, which reports apple, came just before.
        at: { event: "promise_received", instance: "fruit", node: "n5", source: "n4", ballot: PEAR_AGAIN },
        window: REPORTED,
        question: {
          answers: 3,
          right: 1,
          then: { at: { event: "accept_sent", instance: "fruit", node: "n5", value: "apple", wanted: "pear" } },
        },
      },
    ],
  },
  {
    id: "wall",
    beats: [
      { ...FRUIT, at: { event: "fault_applied", fault: "partition" }, window: PARTITION },
      { ...FRUIT, at: { event: "fault_applied", fault: "kill" }, window: PARTITION },
      {
        ...FRUIT,
        at: { event: "accepted_received", instance: "fruit", node: "n5", ballot: PEAR_AGAIN, nth: 2 },
        window: PARTITION,
      },
      { ...FRUIT, at: { event: "state_recovered", instance: "fruit", node: "n3" }, window: PARTITION },
      { ...FRUIT, at: { event: "value_learned", instance: "fruit", node: "n5" }, window: PARTITION },
    ],
  },
  {
    id: "late",
    beats: [
      {
        ...FRUIT,
        at: { event: "prepare_sent", instance: "fruit", ballot: CHERRY },
        window: LATE,
        question: {
          answers: 3,
          right: 2,
          then: { at: { event: "propose_answered", instance: "fruit", node: "n4" } },
        },
      },
    ],
  },
  {
    id: "break",
    beats: [
      {
        story: BROKEN,
        instance: "fruit",
        at: { event: "accept_sent", instance: "fruit", node: "n5", value: "pear", ballot: PEAR_AGAIN },
        window: [
          { event: "accept_sent", instance: "fruit", ballot: APPLE_AGAIN },
          { event: "accept_sent", instance: "fruit", ballot: PEAR_AGAIN },
        ],
      },
      {
        story: BROKEN,
        instance: "fruit",
        at: { point: "chosen", instance: "fruit", nth: 2 },
        majorities: [
          ["n1", "n2", "n3"],
          ["n3", "n4", "n5"],
        ],
        window: [{ event: "accept_sent", instance: "fruit", ballot: APPLE_AGAIN }, { event: "value_learned", instance: "fruit" }],
        open: { story: BROKEN },
      },
    ],
  },
];
