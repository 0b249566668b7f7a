// The lessons on single-decree Paxos. Each asks a question, shows
// one principle at work, shows what fails without it, and ends with a sandbox
// challenge. Their texts are in lesson_words.js.

/** @import {Step} from "./guides.js" */

const FIVE = ["n1", "n2", "n3", "n4", "n5"];

/** Shows the state of all five nodes, without the messages in flight. */
const ACCEPTORS_ONLY = { focus: FIVE, messages: [], timeouts: false };

/** The two disjoint quorums of the variant `half-quorum`. @type {[string[], string[]]} */
const HALVES = [["n1", "n2"], ["n3", "n4"]];

/** The phase 2 quorum that chose apple, and the phase 1 quorum that misses it. @type {[string[], string[]]} */
const DISJOINT = [["n1", "n2"], ["n3", "n4", "n5"]];

/** @type {Step[]} */
export const SINGLE_LESSONS = [
  {
    id: "two-phases",
    beats: [
      {
        story: "basic",
        at: { event: "propose_received", node: "n1" },
        focus: FIVE,
        question: { answers: 3, right: 1, then: { at: { point: "chosen" } } },
      },
      { story: "basic", at: { event: "value_learned", node: "n1" } },
      { story: "broken--skips-phase-1-by-hand", at: { point: "violation" } },
      {
        story: "broken--skips-phase-1-by-hand",
        at: { point: "chosen", nth: 2 },
        offersChallenge: true,
      },
    ],
  },
  {
    id: "one-value",
    beats: [
      {
        story: "competing",
        instance: "two",
        at: { event: "accept_sent", instance: "two", node: "n5" },
        focus: FIVE,
        window: [{ event: "propose_received", instance: "two", node: "n1" }, { point: "chosen", instance: "two" }],
        question: {
          answers: 3,
          right: 2,
          then: { at: { event: "nack_received", instance: "two", node: "n1", hopeless: true } },
        },
      },
      {
        story: "competing",
        instance: "two",
        at: { event: "propose_answered", instance: "two", node: "n1" },
        window: [{ event: "propose_received", instance: "two", node: "n1" }, { event: "propose_answered", instance: "two", node: "n1" }],
      },
      {
        story: "broken--accept-below-promise",
        at: { point: "chosen", nth: 2 },
      },
      {
        story: "broken--accept-below-promise",
        at: { point: "chosen", nth: 2 },
        offersChallenge: true,
      },
    ],
  },
  {
    id: "binding",
    beats: [
      {
        story: "convergence",
        at: [{ event: "propose_received", node: "n5" }, { event: "promise_received", node: "n5", "accepted.value": ["apple", "pear"], nth: 2 }],
        window: [{ event: "accepted_sent", node: "n1" }, { event: "accept_sent", node: "n5" }],
        question: { answers: 3, right: 1, then: { at: { event: "accept_sent", node: "n5", wanted: "cherry" } } },
      },
      {
        story: "late-proposer",
        at: { event: "accept_sent", node: "n5", wanted: "pear" },
        window: [{ event: "propose_received", node: "n5" }, { event: "value_learned", node: "n5" }],
      },
      {
        story: "broken--promise-omits-accepted",
        at: { event: "accept_sent", node: "n5", value: "pear" },
        window: [{ event: "propose_received", node: "n5" }, { point: "chosen", nth: 2 }],
      },
      { story: "broken--promise-omits-accepted", at: { point: "chosen", nth: 2 } },
      {
        story: "majority-not-chosen",
        at: { event: "accepted_received", node: "n4" },
        ...ACCEPTORS_ONLY,
        question: { answers: 3, right: 2, then: { at: { event: "accept_sent", node: "n5" } } },
      },
      {
        story: "majority-not-chosen",
        at: { point: "chosen" },
        ...ACCEPTORS_ONLY,
        offersChallenge: true,
      },
    ],
  },
  {
    id: "majorities",
    beats: [
      {
        story: "bridge",
        at: { event: "propose_received", node: "n5" },
        majorities: [["n1", "n2", "n3"], ["n3", "n4", "n5"]],
        focus: FIVE,
        question: {
          answers: 3,
          right: 1,
          then: { at: { event: "accept_sent", node: "n5", wanted: "pear" } },
        },
      },
      { story: "crash-minority", at: { point: "chosen" }, focus: FIVE },
      { story: "broken--half-quorum-by-hand", at: { point: "violation" }, majorities: HALVES, focus: HALVES.flat() },
      {
        story: "broken--half-quorum-by-hand",
        at: { event: "value_learned", value: "pear" },
        majorities: HALVES,
        focus: HALVES.flat(),
        offersChallenge: true,
      },
    ],
  },
  {
    id: "minority",
    beats: [
      {
        story: "partition",
        at: { event: "propose_received", node: "n5" },
        focus: FIVE,
        question: {
          answers: 3,
          right: 1,
          then: { at: { event: "timeout_fired", node: "n5", timer: "patience" } },
        },
      },
      { story: "partition", at: { event: "propose_answered", node: "n5" } },
      { story: "broken--small-quorum", at: { event: "value_learned", node: "n1" } },
      {
        story: "broken--small-quorum",
        at: { point: "chosen" },
        offersChallenge: true,
      },
    ],
  },
  {
    id: "persistence",
    beats: [
      {
        story: "crash-after-promise",
        instance: "synced",
        at: { event: "node_exited", of: "n3" },
        disk: "n3",
        focus: ["n1", "n3"],
        window: [{ event: "propose_received", instance: "synced", node: "n5" }, { event: "nack_sent", instance: "synced", node: "n3" }],
        question: {
          answers: 3,
          right: 0,
          then: { at: { event: "nack_sent", instance: "synced", node: "n3", to: "n1" } },
        },
      },
      {
        story: "restart-all",
        disk: "n5",
        at: { event: "accept_sent", node: "n5", wanted: "pear" },
        window: [{ event: "fault_applied", fault: "kill" }, { event: "accept_sent", node: "n5" }],
      },
      {
        story: "broken--reply-before-write-by-hand",
        at: { event: "fault_applied", fault: "power_loss" },
        figure: "durable",
      },
      {
        story: "broken--reply-before-write-by-hand",
        at: { point: "chosen", nth: 2 },
        disk: "n2",
        offersChallenge: true,
      },
    ],
  },
  {
    id: "numbers",
    beats: [
      {
        story: "crash-proposer",
        // The ring would give away the new ballot as soon as the request arrives.
        at: [{ event: "fault_applied", fault: "kill" }, { event: "state_recovered", node: "n1" }],
        focus: FIVE,
        window: [{ event: "propose_received", node: "n1" }, { event: "accept_sent", node: "n1", wanted: "pear" }],
        question: {
          answers: 3,
          right: 2,
          then: { at: { event: "accept_sent", node: "n1", wanted: "pear" } },
        },
      },
      { story: "broken--number-reused-by-hand", at: { point: "violation" } },
      {
        story: "broken--number-reused-by-hand",
        at: { point: "chosen", nth: 2 },
        offersChallenge: true,
      },
    ],
  },
  {
    id: "schemes",
    beats: [
      {
        story: "ranges",
        instance: "starved",
        at: { event: "fault_applied", fault: "kill" },
        focus: FIVE,
        window: [{ event: "propose_received", instance: "starved" }, { event: "propose_answered", instance: "starved", node: "n4" }],
        question: {
          answers: 3,
          right: 2,
          then: { at: { event: "propose_answered", instance: "starved", node: "n4" } },
        },
      },
      {
        story: "tour",
        instance: "fruit",
        at: { event: "prepare_sent", instance: "fruit", ballot: "4.n4" },
        window: [{ event: "propose_received", instance: "fruit", value: "cherry" }, { event: "accept_sent", instance: "fruit", ballot: "4.n4" }],
      },
      {
        story: "ranges",
        instance: "starved",
        at: { event: "value_learned", instance: "starved", node: "n5" },
        window: [{ event: "propose_answered", instance: "starved", node: "n4" }, { event: "value_learned", instance: "starved", nth: -1 }],
        offersChallenge: true,
      },
    ],
  },
  {
    id: "retries",
    beats: [
      {
        story: "duel",
        at: { event: "nack_received", hopeless: true, nth: 2 },
        window: [{ event: "propose_received", node: "n1" }, { event: "nack_received", hopeless: true, nth: 4 }],
        question: {
          answers: 3,
          right: 2,
          then: {
            at: { event: "nack_received", hopeless: true, nth: 10 },
            window: [{ event: "propose_received", node: "n1" }, { event: "settings_changed" }],
          },
        },
      },
      {
        story: "duel",
        at: { point: "chosen" },
        window: [{ event: "timeout_fired", node: "n1", timer: "retry", nth: -1 }, { point: "all_learned" }],
      },
      {
        story: "crash-majority--never-retries",
        at: { event: "propose_completed", outcome: "unknown" },
        offersChallenge: true,
      },
    ],
  },
  {
    id: "degradation",
    beats: [
      {
        story: "crash-minority",
        at: { event: "propose_received" },
        focus: FIVE,
        question: { answers: 3, right: 1, then: { at: { point: "chosen" } } },
      },
      { story: "crash-majority", at: { event: "timeout_fired", node: "n1", timer: "patience" } },
      {
        story: "crash-majority",
        at: { point: "chosen" },
        offersChallenge: true,
      },
    ],
  },
  {
    id: "flexible",
    beats: [
      {
        story: "flexible-quorums",
        at: { event: "fault_applied", fault: "kill", nth: 3 },
        focus: FIVE,
        timeouts: false,
        question: { answers: 3, right: 1, then: { at: { event: "value_learned", node: "n1" } } },
      },
      { story: "flexible-quorums", at: { event: "timeout_fired", node: "n2", timer: "patience" }, focus: FIVE },
      { story: "disjoint-quorums", at: { event: "accept_sent", node: "n5" }, majorities: DISJOINT, ...ACCEPTORS_ONLY },
      { story: "disjoint-quorums", at: { point: "chosen", nth: 2 }, offersChallenge: true },
    ],
  },
];
