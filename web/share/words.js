// The texts of the export sheet and of the exported files. The sentences about events are in
// paxos/events/catalogue.json.

/** @import {Flight} from "../log/timeline.js" */

import { words } from "../words.js";

const { counted, joined } = words;

export const shareWords = {
  about: "Files are generated in your browser, and nothing is uploaded.",
  moment: /** @param {string} moment */ (moment) => `At ${moment}.`,
  nothingOpen: "There is nothing to export yet. Open a run first.",

  // The picture of the ring
  ringTitle: "Picture of the ring",
  ringHow: "The nodes and messages at this moment, in the current theme.",
  ringSvg: "Ring as SVG",
  ringSvgHow: "Scalable, with its styles and font embedded.",
  ringPng: "Ring as PNG",
  ringPngHow: "High resolution, for slides.",
  /** @param {string} run @param {string} moment */
  ringOf: (run, moment) => `The nodes of ${run} at ${moment}`,
  noRing: "The ring is not on the screen. Open a run or enlarge the window, then export again.",
  noFont: "Could not load the font for the picture. Check that the server is running, then export again.",

  // The picture of the space-time view
  pictureTitle: "Picture of the space-time view",
  pictureHow: "The diagram in Details, with its current theme, axis and highlighting, plus message names and a legend.",
  reportedValue: "value in a Promise",
  lostSign: "lost message",
  marks: {
    promise: "promised, in memory",
    "promise-disk": "promised, on disk",
    accept: "accepted, in memory",
    "accept-disk": "accepted, on disk",
    learn: "value learned",
  },
  inSight: "the visible part",
  wholeRun: "the whole run",
  whatPart: "Part of the run",
  svg: "SVG picture",
  svgHow: "Scalable, with selectable text and a tooltip on each message.",
  png: "PNG picture",
  pngHow: "Twice the resolution of the screen.",
  /** @param {string} run @param {string} moment */
  pictureOf: (run, moment) => `Space-time view of ${run} at ${moment}`,
  /** @param {string} title @param {number} row @param {number} count */
  rowOf: (title, row, count) => (count === 1 ? title : `${title}, row ${row} of ${count}`),
  pictureSays: "Each node is a lane, and each message is an arrow. Where arrows would be too dense, each ballot is drawn as one symbol. Made by Paxos Lab.",
  /** @param {number} width */
  narrowed: (width) => `The picture is limited to ${counted(width, "pixel")}, so the events are drawn closer together.`,

  // Files
  filesTitle: "Other formats",
  report: "HTML report",
  reportHow: "One printable file that works offline, with the verdict, the diagram, the acceptors and the events.",
  shiviz: "ShiViz log",
  shivizHow: "A log with vector clocks. Open it in ShiViz; its first line is the regular expression that parses it.",
  trace: "Chrome trace",
  traceHow: "Opens in Perfetto: a process for each node, a track for each role, an arrow for each message.",
  scenario: "Scenario",
  scenarioHow: "YAML for “paxos-lab scenario FILE”. The file of a sandbox run repeats that run in the simulator.",
  log: "Log",
  logHow: "The unchanged .jsonl file. Drop it on this page, or pass it to “paxos-lab check”.",
  formats: { report: "report", trace: "trace" },
  /** @param {string} what */
  making: (what) => `Exporting: ${what}…`,
  /** @param {string} name @param {number} bytes */
  made: (name, bytes) => `Exported ${name} (${size(bytes)}).`,
  /** @param {string} what @param {number} count @param {number} most */
  tooManyFor: (what, count, most) =>
    `This run has ${counted(count, "event")}, and a ${what} of more than ${most.toLocaleString("en")} would be too large to open. Export the log (.jsonl), which has no limit.`,
  /** @param {number} count @param {number} most */
  tooManyForShiviz: (count, most) =>
    `This run has ${counted(count, "event")}, and ShiViz takes minutes to open more than ${most.toLocaleString("en")}. Use a shorter run, or export the Chrome trace.`,
  /** @param {string} why */
  noScenarioOf: (why) => `This run cannot be exported as a scenario: ${why}`,
  liveScenario: "When a live run ends, its commands are saved as scenario.yaml in its directory.",
  noScenario: "This run is only a log, so it has no scenario. Sandbox runs and stories have one.",
  /** @param {string} reason */
  failed: (reason) => `The export failed: ${reason}.`,
  noPicture: "The browser could not create the PNG. Export the SVG, or a smaller part.",

  // The link
  linkTitle: "Link to this moment",
  ownScenario: "No export includes the nodes' code, so the scenario runs only with --classes FILE.",
  ownLink: "The link offers to repeat your commands with its reader's answers.",
  linkHow: "It opens this run at the current event.",
  getLink: "Make the link",
  copyLink: "Copy",
  link: "Link",
  copied: "The link is copied.",
  notCopied: "The browser denied access to the clipboard. The link is selected; copy it with Ctrl+C.",

  // The report
  /** @param {string} title */
  reportTitle: (title) => `${title} · Paxos Lab`,
  madeBy: "Generated by Paxos Lab from the log of a run.",
  facts: /** @type {Record<string, string>} */ ({
    run: "Run",
    scenario: "Scenario",
    world: "World",
    seed: "Seed",
    variant: "Variant",
    classes: "Classes",
    members: "Members",
    quorums: "Quorums",
    events: "Events",
    slot: "Shown slot",
    lasted: "Duration",
    moment: "Shown moment",
  }),
  verdict: "Verdict",
  notJudged: "This run was not checked.",
  rules: "Rules",
  rule: "rule",
  says: "description",
  violations: "Violations",
  because: "Why",
  unknownWhy: "Why the verdict is unknown",
  expectations: "Expectations",
  picture: "Space-time diagram",
  /** @param {number} rows */
  inRows: (rows) => (rows === 1 ? "" : `The diagram continues over ${rows} rows.`),
  /** @param {string} learn the name of the message that reports a chosen value */
  legend: (learn) =>
    `Prepare and Promise are thin, Accept and Accepted thick, ${learn} is dash and dot, a Nack dotted. Each value has its own colour. Requests are solid, replies dashed. A square on a Promise is the value that it reports. × ends a message that was lost, and hatching is a partition. A diamond is a promise, and a square is an accepted proposal: hollow in memory, filled on disk.`,
  /** @param {string} moment @param {string} instance */
  acceptors: (moment, instance) => `Acceptors at ${moment}${instance === "" ? "" : `, instance ${instance}`}`,
  memory: "memory",
  disk: "disk",
  node: "node",
  promised: "promised",
  accepted: "accepted",
  knows: "learned",
  lost: "lost",
  none: "–",
  story: "Events",
  /** @param {number} left */
  storyCut: (left) => `${counted(left, "further event")} are left out here; the log has them all.`,
  storyOnly: "This run is long, so only its main events are listed.",
  time: "time",
  what: "what happens",

  // The trace
  orchestratorThread: "scenario and faults",
  /** @param {string} event */
  eventName: (event) => event.replaceAll("_", " "),
  /** @param {Flight} flight */
  messageName: (flight) => `${words.messageName(flight)}${flight.ballot ? ` ${flight.ballot}` : ""}`,
  /** @param {Flight} flight */
  lostMessage: (flight) => `${words.messageName(flight)} to ${flight.to}: ${(words.fates[flight.fate] ?? flight.fate).toLowerCase()}`,
  /** @param {string} value @param {string} ballot @param {string[]} by */
  chosen: (value, ballot, by) => `chosen: ${value} at ${ballot}, by ${joined(by)}`,
  /** @param {string} ballot @param {string} end */
  ballotSlice: (ballot, end) => `ballot ${ballot}${end === "open" ? "" : `: ${end}`}`,
  /** @param {string} status @param {string | null} how */
  absence: (status, how) => (status === "paused" ? "paused" : (words.changes[status] ?? words.endings[how ?? ""] ?? "down")),
  /** @param {string} message */
  outlastsCut: (message) => `${message}, sent during the partition`,
  traceOrder: "Events with the same timestamp are set one microsecond apart, in log order. No other time is changed.",
};

/** @param {number} bytes */
function size(bytes) {
  if (bytes < 1000) return counted(bytes, "byte");
  return bytes < 1e6 ? `${Math.round(bytes / 1000)} kB` : `${(bytes / 1e6).toFixed(1)} MB`;
}
