// The lessons on Multi-Paxos. A scene names the slot that the ring shows, and its moment is an event
// of the run's real log. The texts are in words.js. tests/unit/web/multi/test_multi_lessons.py
// checks each caption against the run.

/** @import {Scene} from "../scenes.js" */
/** @import {Step} from "../tour.js" */

import { activities } from "./words.js";

const LOG = "multi-log";
const CRASH = "multi-leader-crash";
const OLD_LEADER = "multi-old-leader";
const LOCK = "multi-lock";
const SHORT_PROMISE = "broken-multi--promise-one-slot";
const LOCAL_READS = "broken-multi--leader-reads-alone";

const ALL = ["n1", "n2", "n3"];

/** Build a challenge's recipe, in which the client requests and faults follow each other. @param {any[]} steps @param {any} [part] */
function recipe(steps, part = {}) {
  // A position past the end of the log means that the step waits until the cluster is idle.
  const commands = steps.map((step) => ({ after: 9_999, do: step }));
  return { v: 1, seed: 7, nodes: 3, protocol: "multi", variant: null, manual: false, scenario: null, settings: {}, limits: { lines: 20_000, ms: 3_000 }, commands, ...part };
}

/** @param {string} key @param {string} value */
const putAtN1 = (key, value) => ({ put: { key, value, at: "n1" } });

/** Settings under which a gap stays open while the student thinks. */
const NO_RETRIES = { election_timeout_ms: 120_000, resend_interval_ms: 60_000 };

/** The last message of a broadcast. @param {string} kind @param {string} node @param {number} slot */
const sent = (kind, node, slot) => ({ event: `multi_${kind}_sent`, node, slot, to: "n3" });

/** @param {string} node @param {number} slot */
const applied = (node, slot) => ({ event: "slot_applied", node, slot });

/** Ask a question with three answers. The algorithm panel would give the answer away. @param {number} right @param {Partial<Scene>} then */
const asking = (right, then) => ({ algorithm: false, question: { answers: 3, right, then } });

/** The lesson on reads shows the clients' operations in place of the algorithm panel, whose rules do not cover reads. */
const CLIENTS = { operations: true, algorithm: false, focus: ALL };

/** A scene of the lesson on locks, with what A and B are doing. @param {number} slot @param {Scene["at"]} at @param {string} A @param {string} B @returns {Scene} */
const locking = (slot, at, A, B, showsTokens = false) => ({ story: LOCK, slot, at, algorithm: false, focus: ALL, lock: { key: "account", data: "balance", clients: { A, B }, showsTokens } });

/** @param {number} operation */
const called = (operation) => ({ event: "command_invoked", operation });

/** @param {number} slot */
const answered = (slot) => ({ event: "commands_answered", slot });

/** @param {string} holder @param {number} ttlS */
const lockAtN1 = (holder, ttlS) => ({ lock: { key: "account", holder, ttl_s: ttlS, at: "n1" } });

const { idle, adds, paused, wrote150, writes110, wrote110, refused } = activities;

/** @type {Step[]} */
export const MULTI_LESSONS = [
  {
    id: "log",
    beats: [
      { story: LOG, slot: 1, at: { event: "commands_received", node: "n1" }, focus: ALL },
      { story: LOG, slot: 1, at: { event: "leader_elected" }, focus: ALL },
      { story: LOG, slot: 1, at: applied("n3", 1), focus: ALL },
      {
        story: LOG,
        slot: 2,
        at: { event: "commands_received", "commands.0.key": "y" },
        focus: ALL,
        ...asking(2, { at: sent("accept", "n1", 2) }),
      },
      {
        story: LOG,
        slot: 3,
        at: { event: "commands_received", node: "n3" },
        focus: ALL,
        ...asking(1, { at: sent("accept", "n1", 3) }),
      },
      { story: LOG, slot: 3, at: { event: "slot_applied", slot: 3, nth: 3 }, focus: ALL },
      { story: SHORT_PROMISE, slot: 2, at: { event: "message_released" }, focus: ALL },
      {
        story: SHORT_PROMISE,
        slot: 2,
        at: { event: "multi_accepted_sent", node: "n3", slot: 2, to: "n1" },
        algorithm: false,
        open: { recipe: recipe([putAtN1("x", "1")]), story: LOG, isSolved: ({ log }, at) => log.replicas.nodeAt("n2", at).leads !== null },
      },
    ],
  },
  {
    id: "gaps",
    beats: [
      { story: CRASH, slot: 2, at: { event: "multi_persisted", node: "n1", slot: 2 }, focus: ALL },
      {
        story: CRASH,
        slot: 3,
        at: { event: "slot_learned", node: "n1", slot: 3 },
        focus: ALL,
        ...asking(1, { slot: 2, at: { event: "fault_applied", fault: "kill" } }),
      },
      { story: CRASH, slot: 2, at: sent("prepare", "n2", 2) },
      {
        story: CRASH,
        slot: 2,
        at: { event: "leader_elected", node: "n2" },
        focus: ["n2", "n3"],
        ...asking(2, { at: sent("accept", "n2", 2) }),
      },
      { story: CRASH, slot: 3, at: sent("accept", "n2", 3) },
      { story: CRASH, slot: 3, at: applied("n2", 3), focus: ["n2", "n3"] },
      {
        story: CRASH,
        slot: 2,
        at: { event: "fault_undone", fault: "kill" },
        focus: ALL,
        ...asking(0, { at: applied("n1", 2) }),
      },
      {
        story: CRASH,
        slot: 2,
        at: applied("n1", 5),
        focus: ALL,
        algorithm: false,
        open: {
          recipe: recipe([putAtN1("x", "1"), { hold: { name: "slot-2", from: "n1", to: ["n2", "n3"], kinds: "accept", slot: 2 } }, putAtN1("y", "2"), putAtN1("z", "3")], { settings: NO_RETRIES }),
          story: CRASH,
          inputs: { key: "z" },
          isSolved: ({ log: { replicas } }, at) => replicas.chosenAt(2, at).some((batch) => replicas.batchesOf(2)[batch].name === "no-op"),
        },
      },
    ],
  },
  {
    id: "reads",
    beats: [
      { ...CLIENTS, story: LOCAL_READS, slot: 1, at: applied("n3", 1) },
      { ...CLIENTS, story: LOCAL_READS, slot: 2, at: { event: "leader_elected", node: "n2" } },
      {
        ...CLIENTS,
        story: LOCAL_READS,
        slot: 2,
        at: { event: "command_invoked", op: "get" },
        ...asking(1, { at: { event: "commands_answered", node: "n1", nth: 2 } }),
      },
      { ...CLIENTS, story: LOCAL_READS, slot: 2, at: { event: "commands_answered", node: "n1", nth: 2 } },
      {
        ...CLIENTS,
        story: OLD_LEADER,
        slot: 2,
        at: { event: "commands_received", "commands.0.op": "get" },
        ...asking(2, { at: { event: "multi_accepted_received", node: "n1", slot: 2 } }),
      },
      { ...CLIENTS, story: OLD_LEADER, slot: 2, at: applied("n1", 2) },
      {
        ...CLIENTS,
        story: OLD_LEADER,
        slot: 3,
        at: { event: "commands_answered", node: "n1", slot: 3 },
        open: {
          recipe: recipe([putAtN1("fruit", "apple")], { variant: "leader-reads-alone" }),
          story: LOCAL_READS,
          inputs: { key: "fruit", value: "pear" },
          isSolved: ({ findings }, at) => findings.some((one) => one.entry?.rule === "linearizable" && one.at <= at),
        },
      },
    ],
  },
  {
    id: "lock",
    beats: [
      locking(3, answered(3), adds, idle),
      locking(4, answered(4), paused, idle),
      locking(5, applied("n1", 5), paused, idle),
      locking(9, answered(9), paused, wrote150),
      { ...locking(9, called(9), writes110, wrote150), ...asking(2, locking(10, answered(10), wrote110, wrote150)) },
      locking(16, answered(16), paused, idle, true),
      locking(21, answered(21), paused, wrote150, true),
      { ...locking(21, called(20), writes110, wrote150, true), ...asking(1, locking(22, answered(22), refused, wrote150, true)) },
      {
        ...locking(23, answered(23), refused, wrote150, true),
        open: {
          recipe: recipe([putAtN1("balance", "100"), lockAtN1("A", 2), lockAtN1("B", 3600), putAtN1("balance", "150")], { limits: { lines: 20_000, ms: 5_000 } }),
          story: LOCK,
          inputs: { key: "balance", value: "110" },
          isSolved: ({ log }, at) => log.history.operations.some(({ op, key, condition, value, status, end }) => op === "cas" && key === "balance" && condition === "value = 150" && value === "160" && status === "ok" && end <= at),
        },
      },
    ],
  },
];
