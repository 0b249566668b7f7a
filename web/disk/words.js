// The texts of the disk panel. Records are worded as in orchestrator/admin/records/wording.py.

/** @import {Line} from "../log/types.d.ts" */
/** @import {Part} from "../ring/key_moments/captions.js" */

/** @param {number} number @param {string} noun */
const count = (number, noun) => `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;
/** A ballot of n0 stands for no promise. @param {string} [ballot] */
const promise = (ballot) => `promised ${!ballot || ballot.endsWith(".n0") ? "nothing" : ballot}`;

export const diskWords = {
  open: "Open its disk",
  title: (/** @type {string} */ node) => `${node}'s disk`,
  close: "Close",
  read: "Read the real disk",
  readAgain: "Read again",
  follow: "Follow the playback",
  raw: "Raw lines",
  earlier: "Earlier records",
  later: "Later records",
  loading: "Loading…",
  fromLog: "As reported in the event log.",
  beginnings: {
    empty: "",
    unknown: "Earlier records are not in this run.",
    restored: "Records from before the disk was set aside are not listed.",
    checkpoint: "A checkpoint has replaced all earlier records.",
  },
  /** The marks that differ on a disk in these conditions. @type {Record<string, {synced: string}>} */
  statusesOn: { damaged: { synced: "synced before the damage" }, refused: { synced: "synced earlier" } },
  goToCause: "Go to the event that caused this",
  statuses: {
    synced: "✓ synced",
    unsynced: "no sync reported",
    survived: "✓ read at restart",
    lost: "✕ lost",
    inferred: "inferred",
    note: "",
  },
  /** @type {Record<string, string>} */
  changes: {
    lost: "The disk is lost, with all its records.",
    damaged: "The disk is damaged. A correct node refuses to start from it.",
    replaced: "A new, empty disk replaces the old one.",
    restored: "The previous disk is back.",
  },
  allSlots: "all slots: ",
  checkpoint: "checkpoint: ",
  recovered: "The restart recovered ",
  killed: "The process was killed. A kill discards no write, synced or not.",
  unreported:
    "The node ended before it reported a sync, so its last write may have reached the disk. Its next start shows whether it did.",
  refused: (/** @type {string} */ error) => `The node refused to start: ${error}.`,
  powerFailed: "Power loss. The log does not say how much was discarded.",
  instance: (/** @type {number} */ number) => `instance ${number}: `,
  slot: (/** @type {string} */ name) => `slot ${name}: `,
  /** @param {string} value @param {string} name @returns {Part[]} */
  learnedInSlot: (value, name) => ["; learned ", { value }, ` in slot ${name}`],
  chosenUpTo: (/** @type {string} */ name) => `; chosen up to slot ${name}`,
  started: (/** @type {number} */ incarnation) => `started (incarnation ${incarnation})`,
  round: (/** @type {number} */ round) => [`reserved round ${round} for its own ballot`],
  learned: (/** @type {Line} */ { value, ballot }) => ["learned ", { value }, `, chosen at ${ballot}`],
  /** @param {Record<string, any>} state @returns {Part[]} */
  vote({ promised, accepted }) {
    if (!accepted) return [promise(promised)];
    const before = accepted.ballot === promised ? "" : `${promise(promised)}; last `;
    return [`${before}accepted ${accepted.ballot} `, { value: accepted.value }];
  },
  /** @param {Line} line @param {string} slotName */
  replica({ slot, promised, accepted }, slotName) {
    const store = slot ? `the store after slot ${slotName}` : "an empty store";
    return `${store}, ${promise(promised)}, ${count(accepted.length, "accepted slot")}`;
  },
  /** @param {Line[]} lines the last `state_recovered` events @param {number} otherCount @returns {Part[]} */
  recovery(lines, otherCount) {
    const items = lines.map(({ instance, promised, accepted, learned }) => [
      `instance ${instance}: ${promise(promised)}`,
      ...(accepted ? [`, accepted ${accepted.ballot} `, { value: accepted.value }] : []),
      ...(learned ? [", learned ", { value: learned.value }] : []),
    ]);
    if (otherCount > 0) items.unshift([count(otherCount, "earlier instance")]);
    const parts = items.flatMap((item) => ["; ", ...item]).slice(1);
    return [diskWords.recovered, ...(parts.length > 0 ? parts : ["no promise and no value"]), "."];
  },
  /** @param {number} bytes @param {number} names */
  powerLost: (bytes, names) =>
    `Power loss: ${count(bytes, "unsynced byte")}${names ? ` and ${count(names, "directory change")}` : ""} discarded.`,
  /** @param {number} number @param {number} bytes */
  tailCut: (number, bytes) => `Record ${number} was torn, so the restart discarded ${count(bytes, "byte")}.`,
};
