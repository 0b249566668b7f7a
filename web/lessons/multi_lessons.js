// The lessons on Multi-Paxos. A scene names the slot that the ring shows, and its moment is an event
// of the run's real log. The texts are in multi_words.js. tests/unit/web/multi/test_multi_lessons.py
// checks each caption against the run.

/** @import {Beat, Scene} from "../learn/scenes.js" */
/** @import {Step} from "./guides.js" */

import { Epochs } from "../log/epochs.js";
import { activities } from "./multi_words.js";

const LOG = "multi-log";
const CRASH = "multi-leader-crash";
const OLD_LEADER = "multi-old-leader";
const LOCK = "multi-lock";
const SPARES = "multi-spares";
const SHORT_PROMISE = "broken-multi--promise-one-slot";
const LOCAL_READS = "broken-multi--leader-reads-alone";
const EDITED_LISTS = "broken-multi--edited-lists";

const ALL = ["n1", "n2", "n3"];
const FIVE = [...ALL, "n4", "n5"];

/** The last message of a broadcast. @param {string} kind @param {string} node @param {number} slot */
const sent = (kind, node, slot) => ({ event: `multi_${kind}_sent`, node, slot, to: "n3" });

/** @param {string} node @param {number} slot */
const applied = (node, slot) => ({ event: "slot_applied", node, slot });

/**
 * Ask a question with three answers. Their reasons take the place of the algorithm panel.
 * @param {number} right @param {Partial<Scene>} then @returns {Partial<Beat>}
 */
const asking = (right, then) => ({ algorithm: false, question: { answers: 3, right, then } });

/**
 * The lesson on reads shows the clients' operations in place of the algorithm panel, whose rules do not cover
 * reads.
 * @type {Partial<Scene>}
 */
const CLIENTS = { operations: true, algorithm: false, focus: ALL };

/**
 * A scene of the lesson on locks, with what A and B are doing.
 * @param {number} slot @param {Scene["at"]} at @param {string} A @param {string} B @returns {Scene}
 */
const locking = (slot, at, A, B, showsTokens = false) => ({
  story: LOCK,
  slot,
  at,
  algorithm: false,
  focus: ALL,
  lock: { key: "account", data: "balance", clients: { A, B }, showsTokens },
});

/** @param {number} operation */
const called = (operation) => ({ event: "command_invoked", operation });

/** The moment at which a client receives a node's reply. @param {Record<string, unknown>} conditions on the reply */
const replied = (conditions) => [{ event: "commands_answered", ...conditions }, { event: "command_completed" }];

/** @param {number} slot */
const answered = (slot) => replied({ slot });

/** Return the slot that the grid calls `e1:2`, for the arguments 1 and 2. @param {number} epoch @param {number} number */
const slotIn = (epoch, number) => new Epochs().startOf(epoch) + number;

const CHANGE_SLOT = slotIn(1, 2);
const LOCK_SLOT = slotIn(1, 3);
const BOB_ANSWERED = replied({ node: "n3", slot: LOCK_SLOT });

/**
 * The lesson on voters needs a large ring for its five nodes, so it leaves out their rows of the grid.
 * @type {Omit<Beat, "at">}
 */
const GROWING = { story: SPARES, algorithm: false, focus: FIVE, hides: ["replicas"] };
/** @type {Omit<Beat, "at">} */
const EDITING = {
  ...GROWING,
  story: EDITED_LISTS,
  slot: LOCK_SLOT,
  clients: [],
  lists: { n1: ALL, n2: ALL, n3: FIVE, n4: FIVE, n5: FIVE },
  hides: ["replicas", "grid", "rules"],
};

const { idle, adds, paused, wrote150, writes110, wrote110, refused } = activities;

/** @type {Step[]} */
export const MULTI_LESSONS = [
  {
    id: "log",
    beats: [
      { story: LOG, slot: 1, at: { event: "commands_received", node: "n1" }, focus: ALL, hides: ["legend"] },
      { story: LOG, slot: 1, at: { event: "leader_elected" }, focus: ALL, hides: ["legend"] },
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
        offersChallenge: true,
      },
      // The rules mention no-ops, and so would answer a question of the next lesson.
    ].map((beat) => /** @type {Beat} */ ({ ...beat, algorithm: false })),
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
        offersChallenge: true,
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
        hides: ["moments"],
        ...asking(1, { at: replied({ node: "n1", nth: 2 }) }),
      },
      { ...CLIENTS, story: LOCAL_READS, slot: 2, at: replied({ node: "n1", nth: 2 }) },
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
        at: replied({ node: "n1", slot: 3 }),
        offersChallenge: true,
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
      {
        ...locking(21, called(20), writes110, wrote150, true),
        ...asking(1, locking(22, answered(22), refused, wrote150, true)),
      },
      {
        ...locking(23, answered(23), refused, wrote150, true),
        offersChallenge: true,
      },
    ],
  },
  {
    id: "voters",
    beats: [
      { ...GROWING, slot: slotIn(1, 1), at: { event: "slot_applied", slot: slotIn(1, 1), nth: 5 }, clients: [] },
      {
        ...GROWING,
        slot: CHANGE_SLOT,
        at: { event: "commands_received", "commands.0.op": "voters", nth: 2 },
        hides: ["replicas", "voters"],
        ...asking(1, { at: { event: "slot_learned", slot: CHANGE_SLOT } }),
      },
      { ...GROWING, slot: CHANGE_SLOT, at: { event: "epoch_started", epoch: 2, nth: 5 }, clients: [] },
      { ...GROWING, slot: slotIn(2, 1), at: answered(slotIn(2, 1)) },
      { ...GROWING, slot: slotIn(2, 2), at: answered(slotIn(2, 2)) },
      { ...EDITING, at: { event: "commands_received", node: "n5", "commands.0.op": "voters" } },
      {
        ...EDITING,
        at: answered(LOCK_SLOT),
        clients: ["n1"],
        ...asking(2, { at: BOB_ANSWERED, clients: ["n1", "n3"] }),
      },
      { ...EDITING, at: BOB_ANSWERED, offersChallenge: true },
    ],
  },
];
