// The texts of the clients' operations and of the store. Keys, values and slots arrive formatted; see labels.js.

const count = (/** @type {number} */ number) => number.toLocaleString("en");
const keys = (/** @type {number} */ number) => `${count(number)} ${number === 1 ? "key" : "keys"}`;

export const operationWords = {
  title: "Client operations",
  none: "No client has called an operation yet.",
  now: "now",
  previous: "Previous operation",
  next: "Next operation",
  legend:
    "A bar runs from call to reply, in the order of events. Striped: pending. Dashed: outcome unknown. Select a bar to go to its slot.",
  onlyConflict: "Only the conflicting operations",
  showConflict: "Show the operations",
  /** @param {number} part @param {number} all */
  shownOf: (part, all) => (part === all ? count(all) : `${count(part)} of ${count(all)}`),
  /** @param {string} node */
  at: (node) => `at ${node}`,
  /** @param {string} node */
  externalRow: (node) => `external, ${node}`,
  externalClient: "An external client",

  wholeRange: "range",
  /** @param {string} key */
  rangeFrom: (key) => `range from ${key}`,
  /** @param {string} node */
  admit: (node) => `admit a disk of ${node}`,
  outcomes: { pending: "pending", unknown: "? unknown", failed: "failed" },
  replies: { ok: "OK", mismatch: "mismatch", found: "found", missing: "not found", comparison: "comparison failed" },
  keys,
  /** @param {number} number */
  leases: (number) => `${count(number)} ${number === 1 ? "lease" : "leases"}`,
  /** @param {string} id */
  granted: (id) => `lease ${id}`,
  /** @param {number} number @param {boolean} hasChecks */
  upkeep: (number, hasChecks) =>
    `${hasChecks ? "Health checks, renewals" : "Renewals"} and pulses, which are not shown: ${count(number)}.`,

  /** @param {string} client @param {string} call @param {string | null} condition @param {string} node */
  calls: (client, call, condition, node) =>
    `${client} calls ${call}${condition === null ? "" : ` if ${condition}`} at ${node}.`,
  waits: "No reply has arrived yet.",
  /** @param {string} reason in brackets, or empty @param {boolean} isWrite */
  unknown: (reason, isWrite) =>
    `The outcome is unknown${reason}.${isWrite ? " The write may or may not take effect." : ""}`,
  /** @param {string} reason in brackets, or empty */
  failed: (reason) => `It failed and had no effect${reason}.`,
  /** @param {string} reply */
  replied: (reply) => `Reply: ${reply}.`,
  /** @param {string} node @param {string} call @param {string} reply */
  answers: (node, call, reply) => `${node} replies to ${call} with ${reply}.`,
  inNoSlot: "It is in no slot.",
  /** @param {string} slot */
  proposedIn: (slot) => `It was proposed in slot ${slot}.`,
  /** @param {string} slot */
  inSlot: (slot) => `It is in slot ${slot}.`,
  /** @param {string} slot */
  answeredAsOf: (slot) => `The node answered from its store as of slot ${slot}.`,

  /** @param {string} letter */
  conflicting: (letter) => `Conflicting operation ${letter}.`,
  /** @param {number} missing */
  notInLog: (missing) =>
    `${count(missing)} earlier ${missing === 1 ? "operation is" : "operations are"} not in this log.`,
  /** @param {string} reason */
  orderUnknown: (reason) => `It is not known whether these operations are linearizable: ${reason}.`,
  /** @param {string} reason */
  notChecked: (reason) => `Linearizability is not established. Not checked: ${reason}.`,

  // Only for the verdicts of release 0.3.0.
  /** @param {string} value @param {string} write */
  staleRead: (value, write) =>
    `Stale read: the get (C) returned ${value}, which A wrote. But ${write} (B) replaced that value, and was acknowledged before the get began.`,
  /** @param {string} node @param {string} read */
  localRead: (node, read) =>
    `${node} answered ${read} from its own store. The read is in no slot, so ${node} cannot know that the result is up to date.`,
  /** @param {string} node @param {string} write */
  ranTwice: (node, write) =>
    `The marked calls sent the same command, which must take effect only once. But ${node} ran ${write} again instead of returning its first result.`,

  store: "Store at",
  key: "Key",
  value: "Value",
  writtenIn: "Written in slot",
  lease: "Lease",
  /** @param {string} id @param {number} ttlS */
  leaseOf: (id, ttlS) => `${id} (${count(ttlS)} s)`,
  lost: "The store cannot be shown from here on, because the web UI cannot compute it from this log.",
  unknownValue: "unknown",
  findKey: "Find a key",
  noMatch: "No key contains this text.",
  /** @param {string} node */
  nothingApplied: (node) => `${node} has not applied a slot in this log yet.`,
  emptyStore: "Empty: no slot is applied",
  /** @param {string} reached the store's point in the log @param {number} size */
  storeSize: (reached, size) => `${keys(size)} as of ${reached}`,
  /** @param {number} first @param {number} last @param {number} size */
  keyRange: (first, last, size) => `${count(first)}–${count(last)} of ${keys(size)}, newest first`,
  newerKeys: "Newer keys",
  olderKeys: "Older keys",
  listAllKeys: "To list every key, run “etcdctl get --prefix ''”.",
  partial: "The log does not show all earlier slots, so keys that they wrote are missing here.",
  computed: "Computed from the applied commands. L2 or L3 is violated, so the node's real store may differ.",
  /** @param {string} node @param {string} pairs @param {number} more */
  storeLine: (node, pairs, more) => `store at ${node}: ${pairs || "empty"}${more > 0 ? ` +${count(more)}` : ""}`,
  /** @param {string} pairs @param {number} more */
  earlierStoreLine: (pairs, more) =>
    `stored before this run: ${pairs || "no keys"}${more > 0 ? ` +${count(more)}` : ""}`,
  /** @param {string} node */
  beforeCrash: (node) => `${node} before it went down`,
  /** @param {string} node */
  downStore: (node) => `${node} is down. This is the store that it had before.`,
  /** @param {string} node */
  notRebuilt: (node) => `store at ${node}: not rebuilt yet`,
  beforeRun: "before this run",
  /** @param {string} node */
  earlierStore: (node) =>
    `This is the cluster's store from before this run. ${node} has yet to learn some of its slots and apply them in memory.`,
  /** @param {string} node */
  behindDisk: (node) =>
    `${node}'s disk holds proposals for later slots. ${node} applies those slots once it learns what was chosen in them.`,

  lock: {
    label: "What the clients believe, and what the store holds",
    client: "Client",
    believes: "Believes it holds the lock",
    holdsNothing: "Has no lock",
    expired: "Its lease has expired",
    store: "The store",
    free: "Lock is free",
    heldBy: "Lock held by",
    noLease: "No lease",
    /** @param {number} ttlS */
    lease: (ttlS) => `Lease of ${ttlS} s`,
    /** @param {number} token */
    token: (token) => `Token ${token}`,
  },
};
