// The web UI's general texts. The sentences that describe events are in
// paxos/events/catalogue.json.

/** @param {number} count @param {string} one @param {string} [many] */
const counted = (count, one, many = `${one}s`) => `${count.toLocaleString("en")} ${count === 1 ? one : many}`;

/** @param {string[]} names */
const joined = (names) =>
  names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names[names.length - 1]}`;

/** The most decimals of a millisecond that a log can hold. */
const NANOSECONDS = 6;

/** @typedef {Record<string, (...names: string[]) => string>} Named texts whose arguments are all strings */

export const words = {
  title: "Paxos Lab",
  counted,
  joined,

  // First screen
  welcome: "Learn Paxos by watching it run",
  welcomeHow: "Consensus means that several computers agree on one value, even if some crash or messages are lost. Paxos is the classic algorithm for it. Here, five nodes agree on one value per decision.",
  takeTour: "Take the tour (10 minutes)",
  breakIt: "Break it yourself",
  knowPaxos: "Already know Paxos?",
  toMultiPaxos: "Go on to Multi-Paxos",
  closeWelcome: "Close the welcome message",

  // Header and sheets
  sections: { tour: "Tour", lessons: "Lessons", write: "Write Paxos", sandbox: "Sandbox", live: "Live cluster", runs: "Runs", bugs: "Broken variants" },
  header: {
    navigation: "Main",
    latest: "Latest run",
    replay: "Back to the recorded run",
    details: "Details",
    export: "Export",
    compare: "Compare",
    latency: "Latency",
    manual: "Docs",
    shortcuts: "Shortcuts",
    fullScreen: "Full screen",
    more: "More",
    verdicts: /** @type {Record<string, string>} */ ({ ok: "Safe so far", violated: "Safety violated", unknown: "Safety unknown", checking: "Checking", "": "Not checked" }),
    safe: "Safe",
    noViolationSeen: "No violation seen",
  },
  /** @param {string} verdict */
  spokenVerdict: (verdict) => `Verdict: ${verdict}.`,
  /** @param {number} count */
  captionsSkipped: (count) => `${counted(count, "key moment")} skipped.`,
  latestRun: "Your latest run:",
  /** @param {number} count */
  allRuns: (count) => `All ${counted(count, "run")}`,
  modeNames: { replay: "Replay", live: "Live cluster", sandbox: "Sandbox" },
  dark: "Dark theme",
  light: "Light theme",
  close: "Close",
  ownCode: {
    /** @param {string} name */
    ofFile: (name) => `The nodes in this run use the classes in ${name}.`,
    notRecorded: "The nodes in this run use a user's own code, which the log does not include.",
    /** @param {string[]} empty */
    ofAnswers: (empty) => `The nodes run your answers${empty.length === 0 ? "" : `, and the lab's code for the empty ones: ${empty.join(", ")}`}.`,
    ofEarlierAnswers: "The nodes run your answers as they were before your last edit.",
    starting: "Starting Python for your answers…",
    show: "Show the file",
    edit: "Edit",
    close: "Close",
    stop: "Stop",
    repeat: "Repeat with the edit",
    linkHasNoCode: "This link is from a run of its author's answers to Write Paxos. It has the commands but no code, so it has not been run. With other answers, the run may differ.",
    runLink: "Run it with my answers",
    needsPyodide: "Running your answers needs Pyodide (Python in the browser): run `make pyodide`, and reload this page.",
  },
  sheets: { runs: "Choose a run", share: "Export or share this moment", compare: "Two runs side by side", latency: "Request latency over time", learn: "Lessons and broken variants", reach: "Can this happen?", help: "Shortcuts and legend" },
  panels: { do: "Commands", verdict: "Verdict", learn: "Learn", find: "Find" },
  panelsLabel: "Panels",
  worlds: /** @type {Record<string, string>} */ ({
    docker: "Docker containers",
    local: "local processes",
    sim: "simulator",
    simulator: "simulator",
    explorer: "model checker",
  }),
  /** @param {string} what */
  wentWrong: (what) => `Something went wrong: ${what}.`,

  // List of runs
  instance: "Instance",
  allInstances: "all",
  /** @param {number} number @param {string | undefined} name */
  instanceName: (number, name) => (name === undefined ? String(number) : `${number} · ${name}`),
  chooseHow: "To open a log, drop a run's folder or a .jsonl file anywhere on this page, or",
  runsTitle: "Your runs",
  storiesTitle: "Built-in scenarios (simulated)",
  multiStoriesTitle: "Multi-Paxos scenarios (simulated)",
  /** @param {number} count */
  brokenStories: (count) => `${counted(count, "run")} of broken variants`,
  brokenSingleTitle: "Broken variants of Paxos",
  brokenMultiTitle: "Broken variants of Multi-Paxos",
  counterexamplesTitle: "Counterexamples for the broken variants",
  pickFiles: "Pick files…",
  noRuns: "There are no recorded runs yet. To record some, run “paxos-lab demo”, or “make demo” in a clone.",
  /** @param {string} what */
  loading: (what) => (what === "tour" ? "Loading the example run…" : `Loading ${what.replace("--", "/")}…`),
  loadingPage: "Loading…",
  loadingProgress: "Loading progress",
  verdicts: /** @type {Record<string, string>} */ ({ ok: "safety held", partly: "no violation in the messages", violated: "violated", unknown: "unknown", checking: "checking" }),
  noVerdict: "not checked",
  nothingYet: "nothing to check yet",
  nothingYetWhy: "No value has been proposed yet, so there is nothing to check. Propose a value to see the result of each safety rule here.",
  atRest: "The cluster has started and is idle. Select a node and propose a value.",
  dropHere: "Drop a run's folder or .jsonl files here",

  // Files that cannot be shown
  .../** @satisfies {Named} */ ({
    noLog: (name) => `${name === "" ? "The dropped item" : name} contains no log. Open a .jsonl file, such as events.jsonl in a run's folder.`,
    emptyLog: (name) => `${name} is empty: no event has been logged yet.`,
    badCompanion: (name) => `${name} is not JSON, so it cannot be shown. Run “paxos-lab check” on the folder to write it again.`,
    oddMembers: (name) => `${name} is invalid: its members must be node names, such as n1. Remove the file to open the log without it.`,
    oddBefore: (name) => `${name} is invalid: its key “before” does not describe the state of nodes. Remove that key to open the run without it.`,
    notOpened: (what, reason) => `${what} could not be opened: ${reason}. This is a bug in the web UI.`,
    noSuchRun: (run) => `There is no run ${run} here. It may have been deleted. Choose another one.`,
    unreadableRuns: (problem) => `Not all runs could be read, so this list may be incomplete: ${problem}.`,
    unlistedRun: (run, problem) => `The run ${run} was not found, but not all runs could be read: ${problem}.`,
    noSuchStory: (name) => `There is no story ${name.replace("--", "/")} here. Choose another one.`,
    noSuchMoment: (name) => `The run has no event ${name}, so it is shown from its start.`,
    damaged: (reason) => `Each line is valid, but the events are inconsistent and cannot be replayed: ${reason}.`,
  }),
  notJson: "it is not JSON",
  /** @param {string} file @param {number} line @param {string} wrong @param {boolean} first */
  badLine: (file, line, wrong, first) =>
    first
      ? `${file} is not a Paxos Lab log: line ${line} does not match the log format (${wrong}). Drop a run's folder or one of its .jsonl files.`
      : `${file} is invalid at line ${line}: ${wrong}. The log is not shown, because a replay without that event could be wrong.`,
  /** @param {string} path @param {number} status */
  notServed: (path, status) => (status === 404 ? `The server does not have ${path}. It may have been deleted.` : `The server could not send ${path} (HTTP status ${status}).`),
  /** @param {string} what */
  notLoaded: (what) => `Could not load ${what}: the connection was lost, or the server has stopped.`,
  multiCode: "the Multi-Paxos view",
  orReload: "If another try does not help, reload the page.",
  fileIsGone: "This site has been updated, so this tab cannot load any more of its files. Reload the page to continue.",
  newVersion: "This site has been updated. Reloading keeps your place, your code and your progress.",
  reloadClosesBranches: "Of the sandbox's branches, it keeps only the open one.",
  reloadClosesFile: "You will have to open your file again.",
  tryAgain: "Try again",
  reload: "Reload",
  notNow: "Not now",
  nothingToLink: "There is nothing to link to yet. Open a run first.",
  noLinkToFile: "A dropped file exists only on this machine, so it has no link.",
  brokenLink: "This link is not valid: it names no known run, story or event. Choose one under Runs.",
  /** @param {number} bytes */
  tooLarge: (bytes) => `${Math.round(bytes / 1e6).toLocaleString("en")} MB is more than this page can show. Drop a single run.`,
  /** @param {number} count @param {string[]} nodes @param {string} first the ID of the first one */
  gap: (count, nodes, first) =>
    count === 1
      ? `One event is missing from this log: ${first}. The state shown after that point may be wrong.`
      : `${counted(count, "event")} of ${joined(nodes)} are missing from this log; the first is ${first}. The state shown after that point may be wrong.`,
  /** @param {number} count @param {string} first the ID of the first one */
  twice: (count, first) =>
    count === 1 ? `One event appears twice in this log: ${first}. It is shown twice.` : `${counted(count, "event")} appear twice in this log; the first is ${first}. They are shown twice.`,
  tornLog: "The last line is incomplete and was skipped. The run may still be in progress, or it was killed.",
  /** @param {number} count */
  droppedLogs: (count) => `${count} dropped files`,

  // Cluster
  /** A fault on real nodes that is starting or ending. */
  changes: /** @type {Record<string, string>} */ ({
    crashing: "going down",
    stopping: "stopping",
    restarting: "restarting",
    pausing: "pausing",
    resuming: "resuming",
    cutting: "partition starting",
    healing: "partition healing",
  }),
  outlastedCut: "Sent during the partition, and arrived after the link returned.",
  statuses: /** @type {Record<string, string>} */ ({ up: "up", down: "down", paused: "paused", unseen: "no events yet" }),
  endings: /** @type {Record<string, string>} */ ({
    kill: "killed",
    stop: "stopped",
    power_loss: "power lost",
    failpoint: "killed at a failpoint",
    exit: "exited",
  }),
  /** @param {string} ballot */
  refusedFor: (ballot) => `Nack ${ballot}`,
  kinds: /** @type {Record<string, string>} */ ({
    prepare: "Prepare",
    promise: "Promise",
    accept: "Accept",
    accepted: "Accepted",
    nack: "Nack",
    learn: "Learn",
    learned: "Learned",
    status: "Status",
    prevote: "PreVote",
  }),
  /**
   * Name a message. The view of a Multi-Paxos slot has a Learn in place of each message that reports the choice.
   * @param {{kind: string, carrier?: string}} message @returns {string}
   */
  messageName({ kind, carrier }) {
    if (carrier === undefined) return words.kinds[kind] ?? kind;
    // A Commit may travel in a later slot's Accept.
    return carrier === "accept" ? "Commit" : carrier[0].toUpperCase() + carrier.slice(1);
  },
  /** @param {number} flying @param {number} held @param {number} lost */
  flights: (flying, held, lost) =>
    `${counted(flying, "message")} in flight${held > 0 ? `, ${held.toLocaleString("en")} of them held` : ""} · ${lost.toLocaleString("en")} lost so far`,
  faultsInForce: "Active faults:",
  /** @param {string} phase */
  faultsChanging: (phase) => (phase === "starting" ? "Starting:" : "Ending:"),
  doneOutside: " (done outside the lab)",
  /** @param {string} fault @param {string[]} targets @param {any} detail */
  faultOf: (fault, targets, detail) => {
    const verb = fault.replace("_", " ");
    // After isolate or cut the groups overlap, so listing them would not help.
    const groups = ["isolate", "cut"].includes(fault) ? undefined : (detail.groups ?? detail.sides);
    if (Array.isArray(groups)) return `${verb} ${groups.map((group) => [group].flat().join(" ")).join(" | ")}`;
    if (detail.kinds === undefined && detail.from === undefined && detail.to === undefined) return `${verb} ${joined(targets)}`;
    if (detail.from === undefined && detail.to === undefined) return `${verb} ${[detail.kinds].flat().join(", ")}`;
    const way = [detail.from, detail.to].map((nodes) => (nodes === undefined ? "any" : [nodes].flat().join(" ")));
    return `${verb} ${[detail.kinds ?? "all"].flat().join(", ")}: ${way.join(" → ")}`;
  },
  /** @param {number} bytes @param {string} sha256 */
  longValue: (bytes, sha256) => `${counted(bytes, "byte")} (${sha256.slice(0, 8)}…)`,
  ringLabel: "Ring of nodes, with clients' requests and replies, partitions and messages in flight. The table under Details gives each node's state as text.",

  crossToSplit: "The line must have nodes on both sides.",
  /** @param {string[]} one @param {string[]} other */
  splitWouldBe: (one, other) => `Release to partition ${one.join(" ")} from ${other.join(" ")}.`,
  /** @param {string[]} one @param {string[]} other */
  pressToSplit: (one, other) => `Press x to partition ${one.join(" ")} from ${other.join(" ")}.`,

  // What is happening
  /** @param {string} ms */
  eventTitle: (ms) => `What is happening at ${ms}`,
  /**
   * Format a time with enough digits to distinguish it from a nearby one.
   * @param {number} ms @param {number} [apart] the distance to that other time, in milliseconds
   */
  ms: (ms, apart = Infinity) => {
    const needed = Math.min(Math.ceil(-Math.log10(apart) - 1e-9), NANOSECONDS);
    if (ms >= 10_000) return `${(ms / 1000).toFixed(Math.max(1, needed + 3))} s`;
    return `${ms.toFixed(Math.max(ms < 10 ? 2 : ms < 100 ? 1 : 0, needed))} ms`;
  },
  /** @param {number} at @param {number} count */
  eventOf: (at, count) => `event ${(at + 1).toLocaleString("en")} of ${count.toLocaleString("en")}`,
  predict: "Predict:",
  hiddenFirst: "Later events are hidden until you continue.",
  guessFirst: "Hide later events and guess",
  so: "Result:",
  why: "Why?",
  whyNot: "Not justified:",
  /** Rules about the whole run, not about one step. */
  whyBroken: /** @type {Record<string, string>} */ ({ agreement: "Agreement is violated:", validity: "Validity is violated:" }),
  whyBeside: "Also here:",
  because: "Caused by",
  leadsTo: "Leads to",
  nothingChanged: "nothing",
  changed: "Changes in memory",
  points: /** @type {Record<string, string>} */ ({
    propose: "A client proposes",
    quorum: "Majority of Promises",
    adopt: "Must propose a reported value",
    chosen: "Chosen",
    learned: "The first node learns",
    all_learned: "Every node has learned",
    kill: "A node crashes",
    restart: "A node restarts",
    partition: "Partitioned",
    heal: "Partition healed",
    pause: "A node is paused",
    resume: "A node resumes",
    violation: "Violation",
    start: "The run starts",
    answered: "The client gets a reply",
    stuck: "No majority",
    step: "Another step",
  }),
  roles: /** @type {Record<string, string>} */ ({
    "acceptor.promised": "promised",
    "acceptor.accepted": "accepted",
    "proposer.phase": "proposer's phase",
    "proposer.ballot": "proposer's ballot",
    "proposer.promises": "Promises from",
    "proposer.refused_by": "Nacks from",
    "learner.learned": "learned",
    "learner.tallies": "Accepted replies counted",
  }),

  // A message
  /** @param {string} kind @param {string} source @param {string} to */
  messageTitle: (kind, source, to) => `${kind} from ${source} to ${to}`,
  sent: "Sent",
  fates: /** @type {Record<string, string>} */ ({
    received: "Received",
    walled: "Lost in a partition",
    dropped: "Dropped by the message filter",
    failed: "RPC failed",
    died: "Lost in a crash",
    open: "Not received in this log",
  }),
  closeMessage: "Close the message",
  before: "before",
  after: "after",
  phase: "proposer",

  // Acceptors
  acceptors: "Acceptor state in memory and on disk",
  node: "node",
  promised: "promised",
  accepted: "accepted",
  memory: "memory",
  disk: "disk",
  diskStates: { healthy: "", lost: "lost", damaged: "damaged", refused: "refused", replaced: "replaced", restored: "restored", recovered: "new, non-voting" },
  diskTags: { healthy: "", lost: "disk lost", damaged: "disk damaged", refused: "disk refused", replaced: "new disk", restored: "old disk", recovered: "new disk, non-voting" },
  knows: "learned",
  lost: "lost",
  none: "–",
  unsaved: "in memory only, not yet on disk",
  maybeLost: "reported as synced; whether it survived the power loss is unknown until the disk is read",
  tableLabel: "Table of acceptor state",
  detailLabel: "Causes and effects of this event",

  // Quorums and the choice
  .../** @satisfies {Named} */ ({
    at: (ballot) => `at ${ballot}`,
    learns: (node) => `${node} learns`,
    later: (ms) => `+${ms}`,
    soonerByClock: (ms) => `−${ms} (clock skew)`,
    learnedEarly: (ms) => `✗ ${ms} before it was chosen`,
    learnedUnchosen: (ms) => `✗ at ${ms}, and it is not chosen`,
    chosenAt: (value, ballot) => `chosen: ${value} at ${ballot}`,
    chosenBriefly: (value) => `chosen: ${value}`,
  }),
  /** @param {number} quorum @param {number} members */
  quorums: (quorum, members) => `Quorum: ${quorum} of ${members}`,
  /** @param {number[]} sizes @param {number} members */
  quorumsByPhase: ([first, second], members) => `Quorums: ${first} and ${second} of ${members}`,
  quorumSizes: "Quorums",
  meterHeads: { done: "nodes", heard: "replies" },
  meterHelp: "How many acceptors have promised or accepted, and how many of their replies the proposer has received.",
  pushesValue: "proposes",
  promises: "promised",
  accepts: "accepted",
  /** @param {number} count */
  earlierBallots: (count) => `and ${counted(count, "earlier ballot")}`,
  noBallots: "No ballot has started.",
  /** @param {string[]} done @param {string[]} heard @param {string[]} refused */
  meterLabel: (done, heard, refused) =>
    `${done.length === 0 ? "nobody" : joined(done)}; the proposer has replies from ${heard.length === 0 ? "nobody" : joined(heard)}${
      refused.length === 0 ? "" : `; rejected by ${joined(refused)}`
    }`,
  choice: "Chosen and learned",
  notChosen: "Nothing is chosen yet.",
  notChosenWhy: /** @param {number} quorum */ (quorum) => `A value is chosen when ${quorum === 1 ? "one acceptor accepts it" : `${quorum} acceptors accept it in the same ballot`}.`,
  /** @param {string[]} acceptors */
  byAcceptors: (acceptors) => `accepted by ${joined(acceptors)}`,
  /** @param {string[]} nodes */
  byWord: (nodes) => `✗ not on disk: ${joined(nodes)} replied Accepted before syncing`,
  replied: "replied:",
  notOnDisk: "the node replied Accepted, but this proposal is not on its disk",
  chosenNow: "chosen",
  learnedBy: "learned by",
  notLearned: /** @param {string[]} nodes */ (nodes) => `Not learned yet: ${joined(nodes)}`,
  disagree: "Two values are chosen: agreement is violated.",

  // Space and time
  spacetime: "Space-time view",
  canvasLabel: "Space-time view: a lane for each node, an arrow for each message. The list of events below gives the same information as text.",
  wall: "partition",
  /** @param {string[][]} sides */
  partitionOf: (sides) => `partition: ${sides.map((side) => side.join(" ")).join(" | ")}`,
  /** @param {string[]} from @param {string[]} to @param {boolean} both */
  noWay: (from, to, both) => `link cut ${from.join(" ")} ${both ? "↔" : "→"} ${to.join(" ")}`,
  /** @param {number} count */
  cutCables: (count) => `${counted(count, "direction")} cut`,
  /** @param {string} value */
  request: (value) => `request: ${value}`,
  /** @param {string} value @param {boolean} yields */
  pushes: (value, yields) => (yields ? `must propose ${value}` : `proposes ${value}`),
  stuck: "no majority",
  violation: "violation",
  /** @param {number} past @param {number} future */
  related: (past, future) => `${counted(past, "event")} led to this, ${counted(future, "event")} followed from it`,
  legendOfRing: "On the ring",
  legend: "In the space-time view",
  legendOfStrip: "Key moments, below the ring and above the space-time view",
  legendOfMeters: "Acceptors in a quorum meter",
  voters: {
    waiting: "has not promised or accepted",
    done: "has promised or accepted",
    heard: "the proposer has received its reply",
    refused: "has rejected the ballot",
  },
  legendZoomedOut: "In the space-time view, zoomed out",

  // Time
  play: "Play",
  pause: "Pause",
  next: "Next event",
  previous: "Previous event",
  nextPoint: "Next key moment",
  previousPoint: "Previous key moment",
  scrubber: "Event",
  speed: "Speed",
  /** @param {number} factor */
  times: (factor) => `${factor}×`,
  byOrder: "by order",
  byTime: "by time",
  axis: "Axis",
  future: "Show later events",
  causes: "Highlight causal history",
  zoomIn: "Zoom in",
  zoomOut: "Zoom out",
  fit: "Fit",

  // Verdict
  verdictNow: "At this moment",
  wholeRun: "whole run:",
  soFar: "safe so far",
  /** @param {number} judged @param {number} all */
  judgedSoFar: (judged, all) => (judged >= all ? `The checker has checked every event received so far (${counted(all, "event")}).` : `The checker has checked ${judged.toLocaleString("en")} of the ${counted(all, "event")} received so far.`),
  upToHere: "These results cover the run up to this event. Go to the end for the final verdict and the scenario's expectations.",
  judgeHere: "Check this log",
  checkedAtEnd: "A scenario is checked when it ends.",
  judgedLater: "The checker has not caught up with the run yet.",
  rulesWhenSaved: "The result of each rule in this part will be under Runs when the part is saved.",
  seeSavedRun: "The run has ended. If it was saved, the result of each rule is under Runs.",
  /** @param {string} verdict of the whole run */
  onlyOnePart: (verdict) =>
    `The rules' results cover only this part of a longer run. In the whole run, safety ${{ ok: "held", violated: "was violated" }[verdict] ?? "is unknown"}.`,
  violatedElsewhere: "This run has violated safety, at another moment or in another part.",
  shortest: "See the shortest counterexample for this bug",
  afterwards: "Afterwards:",
  /** @param {number} count */
  nextViolation: (count) => (count === 1 ? "Go to the violation" : `Go to the next of ${count} later violations`),
  ruleNames: /** @type {Record<string, string>} */ ({ agreement: "Agreement", validity: "Validity", linearizable: "Linearizability" }),
  ruleMarks: /** @type {Record<string, string>} */ ({ ok: "✓", violated: "✗", unknown: "?", checking: "…", partly: "✓", "not judged": "–", later: "–" }),
  ruleVerdicts: /** @type {Record<string, string>} */ ({ ok: "holds", violated: "violated", unknown: "unknown", "not judged": "not checked", later: "violated later in this run" }),
  unknownWhy: "Why the result is unknown",
  notChecked: "Not checked",
  expectations: "Expectations",
  met: "met",
  notMet: "not met",
  mustHappen: "must happen",
  seeEvent: /** @param {string} name */ (name) => `${name} is not in this log`,
  noVerdictYet: "This log has no verdict yet. Run “paxos-lab check” on its folder to write one.",
  /** @param {string} reason */
  notJudgedFor: (reason) => `not checked: ${reason}`,
  /** @param {string[]} played */
  fromTheWire: (played) => `Only messages were recorded, so each node's state is inferred from its replies.${played.length === 0 ? "" : ` Paxos Lab runs ${joined(played)}.`}`,
  /** @param {string} verdict @param {number} rules @param {number} events @param {number} unjudged of the rules */
  verdictSentence: (verdict, rules, events, unjudged = 0) => {
    const over = events === 0 ? "" : ` over ${counted(events, "event")}`;
    if (unjudged > 0) return `${rules - unjudged} of ${counted(rules, "rule")} checked${over}. The others cannot be checked from messages alone.`;
    if (verdict === "ok") return `${counted(rules, "rule")} checked${over}: each one holds.`;
    if (verdict === "violated") return `${counted(rules, "rule")} checked${over}. The evidence for each violation is listed above.`;
    return `${counted(rules, "rule")}${over}. The log is too incomplete to check all of them.`;
  },

  // Events
  events: "Events",
  filterNode: "Node",
  everyNode: "every node",
  filterLevel: "Show",
  levels: { story: "main events", detail: "with details", quiet: "all events" },
  filterText: "Find",
  filterHint: "a word, a ballot, a value",
  noEvents: "No event matches this filter.",
  /** @param {number} entries @param {number} events */
  eventCount: (entries, events) => `${counted(entries, "entry", "entries")} for ${counted(events, "event")}`,
  /** @param {string} found @param {number} part */
  scanning: (found, part) => `${found} so far, ${Math.floor(part * 100)} % searched`,
  entriesWhy: "Related events, such as a broadcast, are one entry. “Show” sets the level of detail.",
  /** @param {number} count */
  earlier: (count) => `Show ${counted(count, "earlier entry", "earlier entries")}`,
  /** @param {number} count */
  more: (count) => `Show ${counted(count, "later entry", "later entries")}`,
  /** @param {number} count */
  bundle: (count) => `${count} events`,

  // Help
  singleKeys: "Single-key shortcuts",
  singleKeysHint: "Letters, digits, punctuation and Space. They do not act while the focus is in the header.",
  keys: /** @type {[string, string][]} */ ([
    ["d", "show or hide the details"],
    ["Space", "play or pause"],
    ["← →", "step back or forward through the captions"],
    ["Shift + ← →", "previous or next key moment"],
    ["[ ]", "play slower or faster"],
    ["w", "show or hide the reason for this step"],
    ["Home, End", "go to the start or the end; press End again for the log's very last event"],
    ["+ −, Ctrl + wheel", "zoom the space-time view"],
    [", .", "previous or next event"],
    ["< > or drag", "pan the space-time view"],
    ["0", "fit the whole run into the space-time view"],
    ["f", "full screen"],
    ["1 – 9", "select a node"],
    ["c", "highlight the causal history of this event"],
    ["m", "show this event's message, with its sender and receiver"],
    ["h", "hide or show later events"],
    ["t", "lay out events by order or by time"],
    ["Shift + 1 – 9", "mark a node for one side of a partition"],
    ["x", "partition the marked nodes from the others"],
    ["p", "propose a value at the selected node"],
    ["k", "kill or restart the selected node"],
    ["g", "go to the newest event of the live cluster"],
    ["/", "find"],
    ["n, Page ↓", "tour and lessons: next"],
    ["b, Page ↑", "tour and lessons: back"],
    ["Shift + A – C", "tour and lessons: answer the question"],
    ["?", "show or hide this help"],
    ["Esc", "close, or clear the selection"],
  ]),
  signs: /** @type {Record<string, string>} */ ({
    prepare: "Prepare: solid, thin",
    promise: "Promise: dashed, thin",
    reported: "a Promise that reports an accepted value",
    accept: "Accept: solid, thick, in its value’s colour",
    accepted: "Accepted: dashed, thick, in its value’s colour",
    nack: "Nack: dotted, with the higher ballot that was promised",
    learn: "Learn: dash and dot, in its value’s colour",
    status: "Status and Learned: hairlines",
    small: "small marks: a round number synced to disk, a rejection, any other event",
    lost: "a lost message",
    promiseMark: "promised: in memory, then on disk",
    acceptMark: "accepted: in memory, then on disk",
    learnMark: "a node learns the value, and its lane takes that colour",
    wish: "a client request and its reply",
    stuck: "a timer; bold if the proposer has no majority",
    down: "crashed, then restarted",
    paused: "paused",
    wall: "a partition; dotted while it is starting or healing",
    chosen: "chosen",
    openBallot: "a ballot: phase 1 thin, phase 2 hollow",
    chosenBallot: "a ballot that got its value chosen: filled",
    density: "message volume: phase 1 as thin lines, phase 2 as a solid area, Learn in between, Nacks dotted",
  }),
};
