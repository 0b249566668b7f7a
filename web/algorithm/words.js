// The texts of the algorithm panel. `{name}` is replaced with a value from the current event.

export const algorithmWords = {
  title: "The algorithm",
  hide: "Hide the algorithm",
  show: "Show the algorithm",
  showPython: "Show the Python",
  rules: {
    "1a": { phase: "1a", role: "Proposer", text: "Pick a new, higher ballot (proposal number) b. Send Prepare(b) to all. If b fails, back off and retry." },
    "1b": { phase: "1b", role: "Acceptor", text: "Unless it promised a higher ballot: write b to disk, reply Promise(b,\u00a0last accepted proposal)." },
    "2a": { phase: "2a", role: "Proposer", text: "With Promises from a majority: send Accept(b,\u00a0v). v is the value of the highest ballot reported, or the client’s if none was." },
    "2b": { phase: "2b", role: "Acceptor", text: "Unless it promised a higher ballot: write (b,\u00a0v) to disk, reply Accepted(b,\u00a0v)." },
    learn: { phase: "", role: "Learner", text: "With Accepted(b,\u00a0v) from a majority: v is chosen. Report it to the other nodes and the client." },
  },

  // The current values
  /** @param {string} node */
  nowAt: (node) => `Now at ${node}:`,
  none: "none",
  now: {
    request: "a client requests {value}",
    prepare: "b = {ballot}",
    timeout: "b = {ballot} timed out without a majority",
    rejected: "{source} rejected b = {ballot}, having promised {promised}",
    gotPrepare: "b = {ballot}, from {source}",
    storedPromise: "b = {promised} is written to disk",
    promise: "b = {ballot}; last accepted: {accepted}",
    nack: "b = {ballot}, but it promised {promised}, so it replies Nack",
    reports: "b = {ballot}; reports: {reports}",
    tooFew: "b = {ballot}; reports: {reports}; a majority is {need}",
    accept: "b = {ballot}; reports: {reports}; v = {value}",
    acceptOnly: "b = {ballot}; v = {value}",
    gotAccept: "b = {ballot}; v = {value}, from {source}",
    storedProposal: "{accepted} is written to disk",
    accepted: "b = {ballot}; v = {value}; it replies Accepted",
    counting: "Accepted({ballot}, {value}) from {have}; a majority is {need}",
    learned: "b = {ballot}; v = {value}; accepted by {acceptors}",
    answered: "it replies to its client that {value} is chosen",
    ignored: "it ignores the reply from {source} for b = {ballot}",
  },

  // A broken variant
  changed: "The bug changes this too.",
  /** @param {string} variant */
  changedBy: (variant) => `Changed by ${variant}:`,

  // The Python source
  codeTitle: "The algorithm in Python",
  close: "Close",
  chooseRule: "Rule",
  loading: "Loading…",
  /** @param {string} reason */
  notLoaded: (reason) => `Could not load the Python source. ${reason}`,
  retry: "Try again",
  correct: "The correct code",
  settings: "Settings",
};
