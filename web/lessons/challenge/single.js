// The challenges on single-decree Paxos, by the ID of their tour or lesson. A link shows its challenge only if
// its run begins like the challenge's recipe, so a released recipe must stay, at least as `formerRecipe`.

import { proposeStep, releaseStep } from "../../recipe/steps.js";
import { recipe as usualRecipe } from "../../recipe/recipes.js";
import * as deadEnds from "./dead_ends.js";
import * as goals from "./goals.js";
import * as setbacks from "./setbacks.js";

/** The limits of a challenge's run. The virtual time after each command is enough for all of its effects. */
const LIMITS = { lines: 20_000, ms: 3_000 };

/** Build a sandbox recipe from the fields that differ from the defaults. @param {any} part */
const recipe = (part) => usualRecipe({ limits: LIMITS, ...part });

/** No phase times out while the user thinks, and no node starts a ballot without a client request. */
const NO_TIMEOUTS = { patience_ms: 600_000, own_ballots: false };

/** Schedule commands for the start of the run. @param {any[]} steps */
const atStart = (...steps) => steps.map((step) => ({ after: 0, do: step }));

/** Holds all Learn messages, so that a later proposer does not already know the result. */
const HOLD_LEARNS = { hold: { name: "news", kinds: "learn" } };

const APPLE_AT_N1 = { propose: { name: "apple", at: "n1", value: "apple" } };
const TWO_AND_THREE = {
  partition: [
    ["n1", "n2"],
    ["n3", "n4", "n5"],
  ],
};

/** @param {string} node */
const restart = (node) => [{ kill: node }, { start: node }];

/** Release one Accept to each of the five acceptors. @param {string} fault @param {string} sender */
const releaseAccepts = (fault, sender) => releaseStep(fault, "accept", sender, 5);

/** The tour's challenge, which has two IDs in released links. @param {string} scenario the run in such a link */
const afterTour = (scenario) => ({
  recipe: recipe({
    settings: NO_TIMEOUTS,
    commands: atStart(
      HOLD_LEARNS,
      { hold: { name: "far", from: "n1", to: ["n4", "n5"], kinds: "accept" } },
      APPLE_AT_N1,
    ),
  }),
  formerRecipe: usualRecipe({ variant: "ignore-accepted", scenario }),
  goal: goals.adoptedFromLastOf(["n1", "n2", "n3"]),
  solution: [{ kill: "n1" }, { kill: "n2" }, proposeStep("n5", "pear")],
});

/** @type {Record<string, import("../../state/challenges.js").Definition>} */
export const SINGLE_CHALLENGES = {
  // An empty sandbox offers this one.
  first: {
    recipe: usualRecipe({}),
    goal: goals.agreementAfterPartition,
    deadEnd: deadEnds.chosenBeforeConflict,
    solution: [TWO_AND_THREE, proposeStep("n5", "apple"), proposeStep("n1", "pear"), { heal: "all" }],
  },
  intro: afterTour("intro"),
  tour: afterTour("tour"),
  "two-phases": {
    recipe: recipe({ variant: "skips-phase-1", settings: NO_TIMEOUTS, commands: atStart(HOLD_LEARNS) }),
    goal: goals.twoValuesChosen,
    solution: [proposeStep("n1", "apple"), proposeStep("n5", "pear")],
  },
  "one-value": {
    recipe: recipe({
      variant: "accept-below-promise",
      settings: NO_TIMEOUTS,
      commands: atStart(HOLD_LEARNS, { hold: { name: "accepts", from: "n1", kinds: "accept" } }, APPLE_AT_N1),
    }),
    goal: goals.twoValuesChosen,
    deadEnd: deadEnds.oneValueLeft({ promiseCount: 3, acceptCount: 3, acceptsAnyBallot: true }),
    setback: setbacks.acceptsLost(["n1"]),
    solution: [proposeStep("n5", "pear"), releaseAccepts("accepts", "n1")],
  },
  binding: {
    recipe: recipe({ variant: "ignore-accepted", settings: NO_TIMEOUTS, commands: atStart(HOLD_LEARNS) }),
    goal: goals.twoValuesChosen,
    solution: [proposeStep("n1", "apple"), proposeStep("n5", "pear")],
  },
  majorities: {
    recipe: recipe({
      variant: "half-quorum",
      nodes: 4,
      settings: NO_TIMEOUTS,
      commands: atStart({
        partition: [
          ["n1", "n2"],
          ["n3", "n4"],
        ],
      }),
    }),
    goal: goals.twoValuesLearned,
    quorums: [2, 2],
    deadEnd: deadEnds.oneValueLeft({ promiseCount: 2, acceptCount: 2 }),
    solution: [proposeStep("n1", "apple"), proposeStep("n4", "pear")],
  },
  minority: {
    recipe: recipe({
      variant: "small-quorum",
      settings: NO_TIMEOUTS,
      commands: atStart(
        HOLD_LEARNS,
        { hold: { name: "accepts", from: "n1", to: ["n3", "n4", "n5"], kinds: "accept" } },
        APPLE_AT_N1,
      ),
    }),
    goal: goals.twoValuesLearned,
    quorums: [3, 2],
    deadEnd: deadEnds.oneValueLeft({ promiseCount: 3, acceptCount: 2 }),
    solution: [TWO_AND_THREE, proposeStep("n5", "pear")],
  },
  persistence: {
    recipe: recipe({
      variant: "promise-forgotten",
      settings: NO_TIMEOUTS,
      commands: [
        ...atStart(
          HOLD_LEARNS,
          { hold: { name: "accepts", from: ["n4", "n5"], kinds: "accept" } },
          { propose: { name: "apple", at: "n4", value: "apple" } },
        ),
        { after: 60, do: { propose: { name: "pear", at: "n5", value: "pear" } } },
      ],
    }),
    goal: goals.twoValuesChosen,
    deadEnd: deadEnds.oneValueLeft({ promiseCount: 3, acceptCount: 3 }),
    setback: setbacks.acceptsLost(["n4", "n5"]),
    solution: [
      ...["n1", "n2", "n3"].flatMap(restart),
      releaseAccepts("accepts", "n4"),
      releaseAccepts("accepts", "n5"),
    ],
  },
  numbers: {
    recipe: recipe({
      variant: "number-reused",
      nodes: 3,
      settings: NO_TIMEOUTS,
      commands: atStart({ hold: { name: "accepts", from: "n1", to: ["n1", "n3"], kinds: "accept" } }, APPLE_AT_N1),
    }),
    goal: goals.twoValuesInOneBallot,
    solution: [{ kill: "n2" }, ...restart("n1"), proposeStep("n1", "pear")],
  },
  schemes: {
    recipe: recipe({
      settings: { ...NO_TIMEOUTS, number_scheme: "ranges" },
      commands: [
        ...atStart(
          { hold: { name: "last-accepts", from: "n5", kinds: "accept" } },
          { propose: { name: "kiwi", at: "n5", value: "kiwi" } },
        ),
        { after: 70, do: { kill: "n5" } },
      ],
    }),
    goal: goals.ballotsRunOut,
    solution: [proposeStep("n1", "apple")],
  },
  retries: {
    recipe: recipe({
      settings: { ...NO_TIMEOUTS, backoff: false },
      commands: atStart({ hold: { name: "slow", kinds: "accept" } }),
    }),
    goal: goals.bothPreemptedTwice,
    deadEnd: deadEnds.chosenBeforeDuel,
    solution: [
      proposeStep("n1", "apple"),
      proposeStep("n5", "pear"),
      ...["n1", "n5", "n1", "n5"].map((node) => releaseAccepts("slow", node)),
    ],
  },
  degradation: {
    recipe: recipe({}),
    goal: goals.chosenAfterOutage,
    deadEnd: deadEnds.chosenTooEasily,
    solution: [{ kill: "n3" }, { kill: "n4" }, { kill: "n5" }, proposeStep("n1", "apple"), { start: "n3" }],
  },
  flexible: {
    recipe: recipe({
      quorums: [3, 2],
      settings: NO_TIMEOUTS,
      commands: atStart(HOLD_LEARNS, { hold: { name: "far", from: "n1", to: ["n3", "n4", "n5"], kinds: "accept" } }),
    }),
    goal: goals.twoValuesChosen,
    deadEnd: deadEnds.oneValueLeft({ promiseCount: 3, acceptCount: 2 }),
    solution: [proposeStep("n1", "apple"), TWO_AND_THREE, proposeStep("n5", "pear")],
  },
};
