// The texts for opening and describing logs. The general texts are in web/words.js.

export const logWords = {
  /** @param {number} epoch */
  epochStart: (epoch) => `the start of epoch ${epoch}`,
  contradicts: (/** @type {string} */ name, /** @type {number} */ number) =>
    `${name}, line ${number}: this line contradicts the ones before it, so the log cannot be shown.`,
  changed: "The log has changed since it was opened: open it again.",
  /** @param {string} why the error message */
  notHere: (why) => `Some events are shown without their details until they can be read. ${why}`,
  /** @param {string} why an entry of `mismatches` */
  foreignVerdict: (why) => `verdict.json does not belong to this log, so it is not shown: ${why}. To get this log's verdict, run “paxos-lab check” on it.`,
  mismatches: {
    run: "it names another run",
    /** @param {number} checked @param {number} count */
    length: (checked, count) => `it covers ${checked.toLocaleString("en")} events, but the log has ${count.toLocaleString("en")}`,
    event: "it cites events that the log does not have",
    agreement: "it reports no violation, but two values are chosen in the log",
  },
  serverGone: "The server is not responding. Retrying.",
  notUnpacked: "The browser could not decompress the stored events.",
  /** @param {string} name @param {string} kind */
  packed: (name, kind) => `${name} is a ${kind} archive: unpack it, and drop the folder or the .jsonl files in it.`,
  /** @param {string} name */
  badlyPacked: (name) => `${name} is a damaged or truncated gzip file: fetch it again, or extract the readable part with zcat and drop that.`,
  /** @param {string} place @param {string} encoding */
  badEncoding: (place, encoding) => `${place} is not valid ${encoding.toUpperCase()}: save the file as UTF-8.`,
  /** @param {string} name @param {string} form an entry of `forms` */
  otherForm: (name, form) => `${name} is not a Paxos Lab log: ${form}. Drop a run's folder or one of its .jsonl files.`,
  forms: {
    array: "it is a JSON array, but a log has one event per line (convert it with “jq -c '.[]'”)",
    rows: "it is multi-line JSON, but a log has one event per line (convert it with “jq -c .”)",
    page: "it is a page (HTML or XML); save the log itself, not the page that shows it",
    bytes: "it is not text",
    text: "it is plain text, but a log has one JSON event per line",
  },
  /** @param {string} place a file, or a file and line @param {string} limit an entry of `limits` */
  overLimit: (place, limit) => `${place} exceeds a limit of the web UI: ${limit}. Correct the file, or use “paxos-lab check” in a terminal.`,
  atLine: (/** @type {string} */ name, /** @type {number} */ number) => `${name}, line ${number},`,
  dropped: "The selection",
  limits: {
    long: (/** @type {number} */ bytes) => `it is longer than ${bytes / 2 ** 20} MB`,
    deep: (/** @type {number} */ most) => `it is nested more than ${most} levels deep`,
    entries: (/** @type {number} */ most) => `it has more than ${most.toLocaleString("en")} entries`,
    blank: (/** @type {number} */ most) => `more than ${most.toLocaleString("en")} lines are blank or are not events`,
    files: (/** @type {number} */ most) => `it has more than ${most.toLocaleString("en")} files`,
    members: (/** @type {number} */ most) => `it consists of more than ${most.toLocaleString("en")} gzip files`,
  },
  workerFailed: "The log could not be indexed: the browser did not start the worker.",
  // Formatting of event fields in a sentence
  nothing: "nothing",
  nobody: "nobody",
  /** @param {string} some @param {string} last */
  both: (some, last) => `${some} and ${last}`,

  /** @param {number} most */
  tooManyNodes: (most) => `more than ${most} nodes`,
  /** A value that was too long for the log. @param {number} bytes @param {string} digest */
  longValue: (bytes, digest) => `a value of ${bytes} bytes (sha256 ${digest}…)`,
  /** @param {number} bytes */
  sizedValue: (bytes) => `a value of ${bytes} bytes`,
  /** @param {number} bytes */
  binary: (bytes) => `binary data of ${bytes} bytes`,
  /** The result of a Multi-Paxos command. @param {string} status @param {number} revision @param {boolean} isRepeated */
  result: (status, revision, isRepeated) =>
    `${status} at revision ${revision}${isRepeated ? " (the stored result of an earlier attempt)" : ""}`,
  /** @param {string} first @param {number} count */
  andMore: (first, count) => `${first} and ${count} more`,

  /** Validation errors, worded as in paxos/events/event_format.py. */
  format: {
    noObject: "a line must be a JSON object",
    /** @param {string | undefined} event as JSON */
    noEvent: (event) => `no such event: ${event ?? "none is named"}`,
    /** @param {unknown} found @param {number} read */
    otherVersion: (found, read) => `version ${found} is not ${read}, the supported log version`,
    /** @param {string} event */
    noCount: (event) => `${event}: incarnation and seq count from 1`,
    /** @param {string} event @param {string} field */
    lacks: (event, field) => `${event} lacks ${field}`,
    /** @param {string} event @param {string} field @param {string} kind */
    otherKind: (event, field, kind) => `${event}.${field} is not a valid ${kind}`,
    /** @param {string} event @param {string} field */
    unknown: (event, field) => `${event} has no field ${field}`,
  },
};

/** The parts of a transaction's or a lease command's description, worded as in paxos/events/multi/commands.py. */
export const commandWords = {
  /** @param {string | undefined} lease @param {number} ttlS */
  grant: (lease, ttlS) => `grant ${lease ? `lease ${lease}` : "a lease"} of ${ttlS} s`,
  /** @param {string} verb @param {string} lease */
  onLease: (verb, lease) => `${verb} lease ${lease}`,
  listLeases: "list the leases",
  /** @param {string} names */
  voters: (names) => `voters ${names}`,
  /** @param {string} lease */
  withLease: (lease) => ` with lease ${lease}`,
  /** @param {number} revision */
  atRevision: (revision) => ` at revision ${revision}`,
  /** @param {string} action @param {string} condition @param {string | null} otherwise */
  conditional: (action, condition, otherwise) => `${action} if ${condition}${otherwise === null ? "" : `, else ${otherwise}`}`,
  nothing: "do nothing",
  missing: "missing",
  /** @param {string} key */
  isMissing: (key) => `${key} is missing`,
  allKeys: "all keys",
  someRange: "a range",
  /** @param {string} key */
  prefix: (key) => `prefix ${key}`,
  /** @param {string} key */
  keysFrom: (key) => `keys from ${key}`,
  /** @param {string} key @param {string} end */
  keysBetween: (key, end) => `keys from ${key} below ${end}`,
  /** @param {number} bytes */
  size: (bytes) => `<${bytes.toLocaleString("en")} ${bytes === 1 ? "byte" : "bytes"}>`,
};
