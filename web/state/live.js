// The state of the Live cluster section: the available cluster, and the status of the feed.

/** @typedef {"checking" | "ok" | "unknown" | "violated"} Safety the result of a whole run so far, with its earlier parts */
/**
 * @typedef {object} Before what the nodes held when the run started
 * @property {number} [instance] the latest instance
 * @property {number} [slot] in Multi-Paxos: the highest slot that a node had accepted or applied
 * @property {import("../multi/operations/earlier_store.js").EarlierStore} [store] in Multi-Paxos
 * @property {Record<string, string[] | null>} [voters] in Multi-Paxos: the voters of the latest epochs, or null where all nodes vote
 * @property {Record<string, {promised: string, accepted?: any, learned?: any} & EarlierReplica>} nodes
 */
/**
 * @typedef {object} EarlierReplica a Multi-Paxos node; it has only `leads` if the run's log includes its start
 * @property {string | null} [leads]
 * @property {number} [applied_slot]
 * @property {number} [checkpoint_slot]
 * @property {({slot: number} & import("../log/types.d.ts").Proposal)[]} [proposals] those of the latest slots on its disk
 */
/**
 * @typedef {object} LiveInfo the content of `live.json`
 * @property {boolean} available
 * @property {string} why a description of the cluster, the reason why there is none, or the progress of ending a run
 * @property {string} [state] "none", "beginning", "running" or "ending"
 * @property {string} [world] "docker" or "local"
 * @property {"multi"} [protocol] absent for single-decree Paxos
 * @property {boolean} [has_choice] whether the user may choose the protocol and a variant for the next run
 * @property {unknown} [classes] the user's file that the nodes run, as in `run.json`
 * @property {string[]} [members]
 * @property {string | null} [run] the active run
 * @property {string | null} [epoch] identifies the run's event stream
 * @property {string[]} [commands] the commands that this cluster supports
 * @property {number} [command_count] the number of commands in the run's current part
 * @property {string[]} [down] nodes that are down, as far as the lab knows
 * @property {string[]} [paused]
 * @property {string[]} [unavailable] nodes that the cluster was started without
 * @property {boolean} [can_choose] whether a majority has a voting disk
 * @property {Before} [before]
 * @property {Record<string, {outcome: string, sentence: string} | null>} [changes] the results of the latest `add` and `remove` commands by name, oldest first; null while one runs
 * @property {boolean} [stops_nodes] whether the end of the run stops its nodes
 * @property {string} [restart_hint] says how to start those nodes again, if their disks are kept
 * @property {string} [warning] says that the nodes run older code
 * @property {any[]} [held] with manual delivery: the oldest waiting messages and the timers, each with the step that releases it
 * @property {number} [held_count] with manual delivery: the number of waiting messages
 * @property {Record<string, number>} [instances] instance numbers by name, in order of creation
 * @property {{number: number, previous: string, verdict: Safety}} [part] set from the second part of a long run on; `verdict` is the worst of the earlier parts
 * @property {{name: string, verb: string, text: string}[]} [faults] the active network faults
 */
/**
 * @typedef {object} Announced a scenario on real nodes, from `live/scenarios.json`
 * @property {string} id
 * @property {string} run
 * @property {string} scenario
 * @property {string} title
 * @property {string} world
 * @property {unknown} [classes] the user's file that the nodes run, as in `run.json`
 * @property {string[]} members
 * @property {"running" | "silent" | "ended"} state
 * @property {boolean} has_exited whether its command seems to have exited
 * @property {boolean} [is_truncated] whether the stream lacks its later events
 * @property {{verdict: Safety, exit_code: number, unmet_count: number, failure: string | null, is_interrupted: boolean} | null} [result] set once the run is saved
 */

export const LIVE_FIRST = {
  /** @type {LiveInfo | null} */ info: null, // null until the server has answered
  /** @type {"off" | "connecting" | "open" | "lost"} */ feed: "off",
  /** @type {Safety} */ safety: "checking", // of the run that is shown
  /** @type {Before | null} */ before: null, // of the run that is shown, which may have ended
  /** @type {Pick<LiveInfo, "stops_nodes" | "restart_hint">} */ atEnd: {}, // what becomes of that run's nodes
  /** @type {string | null} */ busy: null, // the progress message of a pending request
  /** @type {string | null} */ ended: null, // the name of the run that has just ended
  /** @type {"seen" | "missed" | "unsaved"} */ ending: "seen", // whether the tab saw that end, or else whether the run was saved
  /** @type {{protocol?: string, variant?: string}} */ choice: {}, // what the user chose for the next run
  /** @type {Announced[]} */ scenarios: [], // those that have run since the user opened this section
  /** @type {Announced | null} */ watched: null, // the scenario that is shown instead of a live run
  /** @type {string | null} */ stop: null, // what to look at, while that scenario waits for Enter
  hasNewCommand: false, // whether the live run has had a command since that scenario ended
  token: false, // whether this tab has the token that commands need
};
/** @typedef {typeof LIVE_FIRST} Live */
