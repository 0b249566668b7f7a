// The tour: it starts from the consensus problem and adds one idea in each step.
// Its captions are in intro_words.js, under the same step IDs.
// Links and stored progress name a step and a beat by position, so add a beat only at the end of its step.

/** @import {Beat, Scene} from "../learn/scenes.js" */
/** @import {Moment, Pattern} from "../log/moments.js" */
/** @import {Step} from "./guides.js" */

/** Paxos without phase 1. The first steps use it to try the simpler ideas. */
const SIMPLIFIED = "broken--intro-without-phase-1";
const CORRECT = "intro";
const BROKEN = "intro--ignore-accepted";

const FIRST_THREE = ["n1", "n2", "n3"];
const LAST_THREE = ["n3", "n4", "n5"];
const ALL = ["n1", "n2", "n3", "n4", "n5"];
/** @type {[string[], string[]]} */
const BOTH = [FIRST_THREE, LAST_THREE];

/**
 * Return a function that makes the beats of one instance of a story.
 * @param {string} story @param {string} instance
 * @param {Pattern} from @param {Pattern} to the part that the space-time view shows
 * @param {Partial<Beat>} [common] fields of every beat
 * @returns {(at: Pattern, focus: string[], more?: Partial<Beat>) => Beat}
 */
function beatsOf(story, instance, from, to, common = {}) {
  // A fault belongs to no instance.
  const within = (/** @type {Moment} */ moment) => ("fault" in moment ? moment : { ...moment, instance });
  return (at, focus, { question, ...more } = {}) => ({
    ...{ story, instance, at: within(at), window: [within(from), within(to)], focus },
    timeouts: false,
    // A rule appears only where the captions have taught all that it says.
    algorithm: false,
    ...common,
    ...more,
    ...(question && { question: { ...question, then: { ...question.then, at: within(question.then?.at ?? at) } } }),
  });
}

/**
 * Return the fields of a beat that asks a question.
 * @param {number} right the index of the right answer, of three
 * @param {Partial<Scene>} then the scene that reveals it
 */
function asks(right, then) {
  return { question: { answers: 3, right, then } };
}

const request = (/** @type {string} */ node) => ({ event: "propose_received", node });
const reply = (/** @type {string} */ node) => ({ event: "propose_answered", node });
const CHOSEN = { point: "chosen" };
const CHOSEN_AGAIN = { point: "chosen", nth: 2 };
const CRASH = { event: "fault_applied", fault: "kill" };
const N5_ACCEPT = { event: "accept_sent", node: "n5" };
const N1_BACKS_OFF = { event: "timer_set", node: "n1", timer: "retry", nth: 2 };
const N5_QUORUM = { event: "promise_received", node: "n5", nth: 3 };

const NO_MESSAGES = { messages: [] };
const N5_ACCEPTS = { messages: [{ kind: "accept", source: "n5" }] };
const N5_ACCEPT_TO_N3 = { messages: [{ kind: "accept", source: "n5", to: "n3" }] };

const simplified = beatsOf(SIMPLIFIED, "fruit", request("n1"), reply("n5"), {
  simplified: true,
  hides: ["promises"],
  ...NO_MESSAGES,
});
const phases = beatsOf(CORRECT, "late", request("n1"), reply("n1"));
const late = beatsOf(CORRECT, "late", request("n5"), reply("n5"));
const reports = beatsOf(CORRECT, "reports", request("n3"), N5_ACCEPT, NO_MESSAGES);
const crash = beatsOf(CORRECT, "crash", { event: "accept_sent" }, { event: "state_recovered" }, NO_MESSAGES);
const partition = beatsOf(CORRECT, "partition", request("n1"), reply("n1"));
const duel = beatsOf(CORRECT, "duel", { event: "accept_sent" }, CHOSEN);
const broken = beatsOf(BROKEN, "late", request("n5"), reply("n5"));

/** @type {Step[]} */
export const INTRO = [
  {
    id: "problem",
    beats: [
      simplified(request("n1"), ALL, { hides: ["promises", "roles", "results"] }),
      simplified(request("n5"), ALL, { hides: ["promises", "roles"] }),
    ],
  },
  {
    id: "one-acceptor",
    beats: [
      simplified(N5_ACCEPT, ["n1", "n3"], { decider: "n3", messages: [{ source: "n1", to: "n3" }] }),
      simplified({ event: "accepted_sent", node: "n3" }, ["n1", "n3"], {
        decider: "n3",
        messages: [{ source: "n3" }],
        ...asks(2, { at: CRASH, focus: ALL, ...NO_MESSAGES }),
      }),
    ],
  },
  {
    id: "majority",
    beats: [
      simplified(CHOSEN, FIRST_THREE),
      simplified({ event: "value_learned", node: "n1" }, FIRST_THREE),
      simplified(reply("n1"), ALL, { majorities: BOTH }),
    ],
  },
  {
    id: "ballots",
    beats: [
      simplified({ event: "accepted_sent", node: "n4" }, ALL),
      simplified({ event: "accepted_received", node: "n5", nth: 2 }, LAST_THREE, {
        ...N5_ACCEPT_TO_N3,
        ...asks(1, { at: CHOSEN_AGAIN, focus: ALL, majorities: BOTH }),
      }),
    ],
  },
  {
    id: "phases",
    beats: [
      phases({ event: "prepare_sent" }, FIRST_THREE, { hides: ["promises"] }),
      phases({ event: "promise_sent", nth: 3 }, FIRST_THREE),
      phases({ event: "accept_sent" }, FIRST_THREE),
      phases(CHOSEN, FIRST_THREE),
    ],
  },
  {
    id: "late-proposer",
    beats: [
      late({ event: "prepare_sent", node: "n5" }, LAST_THREE),
      late(N5_QUORUM, LAST_THREE, asks(1, { at: N5_ACCEPT, focus: ALL, majorities: BOTH, ...N5_ACCEPT_TO_N3 })),
      late(reply("n5"), LAST_THREE, NO_MESSAGES),
    ],
  },
  {
    id: "two-reports",
    beats: [
      reports({ event: "accepted_received", node: "n3" }, ["n1", "n3", "n5"]),
      reports(N5_QUORUM, ["n1", "n3", "n5"], asks(1, { at: N5_ACCEPT, focus: ALL, algorithm: "2a", ...N5_ACCEPTS })),
    ],
  },
  {
    id: "disk",
    beats: [
      crash(reply("n1"), FIRST_THREE),
      crash(CRASH, LAST_THREE, asks(2, { at: { event: "state_recovered", node: "n3" }, focus: ["n3"] })),
    ],
  },
  {
    id: "partition",
    beats: [
      partition({ event: "promise_received", node: "n1", nth: 2 }, ALL, asks(0, { at: CHOSEN })),
      partition(reply("n1"), ALL),
    ],
  },
  {
    id: "duelling",
    beats: [
      duel(N5_ACCEPT, ALL),
      duel({ event: "nack_received", node: "n1", hopeless: true }, ALL),
      duel({ ...N5_ACCEPT, ballot: "3.n5" }, ALL, asks(1, { at: N1_BACKS_OFF })),
      duel(CHOSEN, ALL, NO_MESSAGES),
      duel(N1_BACKS_OFF, ALL, { saysHeld: true, ...N5_ACCEPTS }),
    ],
  },
  {
    id: "break-a-rule",
    beats: [
      broken(N5_ACCEPT, LAST_THREE, { algorithm: "2a" }),
      broken(CHOSEN_AGAIN, ALL, {
        majorities: BOTH,
        offersChallenge: true,
      }),
    ],
  },
];
