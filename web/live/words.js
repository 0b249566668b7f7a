// The texts of the Live cluster section.

import { words } from "../words.js";

export const live = {
  begin: "Start a live run",
  /** @param {number} count */
  beginLocal: (count) => `Start ${words.counted(count, "local node")}`,
  throwaway: "Nodes that you start here get empty, throwaway disks. The disks of your other clusters are kept, and are not used.",
  end: "End the run",
  endAndStop: "End the run and stop the nodes",
  stopped: "Its nodes have stopped.",
  goLive: "Go live",
  live: "Live",
  /** @param {string | null | undefined} world @param {string[]} members */
  title: (world, members) => `A live run of ${members.length} ${world === "docker" ? "containers" : "processes"}`,
  /** @param {string} ms */
  behind: (ms) => `looking back at ${ms}`,
  connecting: "connecting…",
  lost: "connection lost, trying again…",
  cutOff: "The server is not responding, so this view may be out of date and commands cannot be sent. Reconnecting…",
  beginning: "Starting the live run and connecting to the nodes…",
  ending: "Ending the run: collecting and checking the logs…",
  asking: "Looking for a cluster…",
  startTitle: "Watch a live cluster",
  startHow: "Real nodes run Paxos over gRPC, and you see each event as it happens. Propose values or write keys, kill nodes, partition the network, and rewind while the run continues. When you end the run, it is checked and saved.",
  waiting: "The run has started. Waiting for its first events…",
  noToken: "This tab is read-only. To control the cluster, open the URL that the server printed when it started. It ends in #token=…",
  noAnswer: "The server is not responding. Check that it is still running.",
  unavailable: "This server has no live cluster.",
  /** @type {Record<import("../state/live.js").Live["ending"], (run: string) => string>} */
  ended: {
    seen: (run) => `The run has ended and is saved as ${run}.`,
    missed: (run) => `The run ended while this tab was not connected, so its last events are missing here. It is saved as ${run}.`,
    unsaved: (run) => `The run ${run} is no longer active, and has no saved verdict. Its last events may be missing here.`,
  },
  /** @param {string} run */
  continues: (run) => `The run continues in a new part, ${run}.`,
  /** @param {{number: number, previous: string}} part */
  part: ({ number, previous }) => `This is part ${number} of a long run. Active faults carry over. The events before it are in the run ${previous}.`,
  /** @type {Record<string, string>} */
  earlier: { violated: "Safety was violated in an earlier part.", unknown: "An earlier part could not be fully checked." },
  noChangeResult: "The result of the change did not arrive, so the change may still take effect.",
  status: {
    catchingUp: "The picture is catching up. Now:",
    rewound: "The picture shows the past. Now:",
    /** @param {number} count */
    voters: (count) => words.counted(count, "voter"),
    /** @param {number} count @param {number | string} all */
    majority: (count, all) => `A majority is connected (${count} of ${all}).`,
    /** @param {number} count @param {number | string} all @param {number} need */
    noMajority: (count, all, need) => `No majority: ${count} of ${all} connected, ${need} needed.`,
    noLeader: "No leader.",
    nextElection: "The next client request starts an election.",
    /** @param {string} node */
    leader: (node) => `${node} leads.`,
    /** @param {string} node */
    believes: (node) => `${node} believes that it leads.`,
    /** @param {string} node */
    cutOffLeader: (node) => `${node} believes that it leads, but is cut off.`,
    /** @param {number} count */
    manual: (count) => `${words.counted(count, "message awaits", "messages await")} manual delivery.`,
    /** @param {string} command */
    pending: (command) => `In progress: ${command}…`,
  },
  open: "Open the saved run",
  /** @param {string | null | undefined} world @param {string[]} members */
  where: (world, members) => `${members.length === 0 ? "the cluster" : words.joined(members)} (${world === "docker" ? "containers" : "processes"})`,
  /** @param {number} count */
  events: (count) => words.counted(count, "event"),
};

/** The texts about a scenario that runs on real nodes. */
export const scenario = {
  /** @param {string} name @param {string} title */
  title: (name, title) => `Scenario ${name}: ${title}`,
  /** @param {string} name @param {string} world @param {number} count */
  running: (name, world, count) => `The scenario ${name} is running on ${words.counted(count, world === "docker" ? "container" : "local node")}.`,
  /** @param {string} name */
  waits: (name) => `The scenario ${name} waits for Enter in its terminal.`,
  /** @param {string} name */
  silent: (name) => `The scenario ${name} has stopped reporting, so it was probably killed or suspended. It has no verdict, and its faults may still be active.`,
  /** @param {string} name */
  unsaved: (name) => `The scenario ${name} ended without a verdict. See its terminal for the reason.`,
  /** @param {string} name */
  interrupted: (name) => `The scenario ${name} was interrupted.`,
  /** @param {string} name @param {string} reason */
  failed: (name, reason) => `The scenario ${name} failed: ${reason}.`,
  /** @param {string} name */
  ended: (name) => `The scenario ${name} has ended.`,
  /** @type {Record<string, string>} */
  verdicts: { ok: "Safety held.", violated: "Safety was violated.", unknown: "Safety could not be fully checked." },
  /** @param {number} count */
  unmet: (count) => `${words.counted(count, "expectation was", "expectations were")} not met.`,
  otherCheckFailed: "Another check failed; see the scenario's terminal.",
  behind: "The picture is behind the cluster.",
  truncated: "The run is too long to show here in full. The saved run has all its events.",
  readOnly: "You are watching a scenario, so you cannot give commands here.",
  releasing: "Waiting for the scenario to release the cluster…",
  skip: "Skip to now",
  leave: "Back to live commands",
  newCommand: "The live cluster has received a command since then.",
  follow: "Follow the live run",
  watch: "Watch it",
  /** @param {number} count */
  others: (count) => words.counted(count, "other recent scenario"),
};
