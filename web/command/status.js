// The status line of a Multi-Paxos cluster: the latest request, change of the voters or replacement, with its result.

/** @import {Line, Value} from "../log/types.d.ts" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {MultiLog} from "../multi/log.js" */
/** @import {App} from "../state/app.js" */

import { briefText, shortData } from "../log/commands.js";
import { valueText } from "../log/values.js";
import { isFollowing } from "../state/playback.js";
import { clusterAt } from "./cluster.js";
import { hasApplied, isChange, reachesMajorityFrom } from "./voters.js";
import { command as texts } from "./words.js";

/**
 * @typedef {object} Report
 * @property {number} at the position at which the command began
 * @property {"pending" | "ok" | "failed" | "unknown"} outcome
 * @property {string} text
 */

/** How many events are searched for the latest request, and how much of a key or value is shown. */
const SEARCHED_COUNT = 5000;
const SHOWN_CHARS = 24;

/** Describe the latest command up to the cursor, or return null if there is none. @param {App} app @returns {Report | null} */
export function latestReport(app) {
  const { timeline } = app;
  const view = timeline?.multi;
  if (!view) return null;
  const { log } = view.run;
  const last = isFollowing(app) ? log.length - 1 : view.momentAt(app.cursor);
  const logged = later(latestRequest(timeline, log, last), latestChange(log, timeline.members, last));
  return later(logged, app.mode === "live" ? unsentChange(app, log, last) : null);
}

/** @param {Report | null} one @param {Report | null} other */
const later = (one, other) => (one === null || (other !== null && other.at >= one.at) ? other : one);

/** @param {Timeline} timeline @param {MultiLog} log @param {number} last @returns {Report | null} */
function latestRequest(timeline, log, last) {
  /** @type {Map<number, Line>} */
  const replies = new Map();
  for (let at = last; at >= Math.max(last - SEARCHED_COUNT, 0); at -= 1) {
    const line = log.event(at);
    if (line?.event === "command_completed") replies.set(line.operation, line);
    if (line?.event === "replacement_started" || line?.event === "replacement_finished") {
      const { outcome, text } = replacementResult(timeline, log, line, last);
      return { at, outcome, text: `${texts.replace(line.of)}: ${text}` };
    }
    if (line?.event !== "command_invoked") continue;
    const reply = replies.get(line.operation);
    const outcome = reply?.status === "mismatch" ? "failed" : (reply?.outcome ?? "pending");
    return { at, outcome, text: `${requestText(line)}: ${replyText(line.op, reply)}` };
  }
  return null;
}

/**
 * Describe a replacement as it is at a position. One that has timed out may still finish by itself.
 * @param {Timeline} timeline @param {MultiLog} log @param {Line} line its latest event @param {number} last
 * @returns {Omit<Report, "at">}
 */
function replacementResult(timeline, log, { event, of: node, outcome, disk, spare }, last) {
  const results = texts.replacement;
  if (event === "replacement_started") return { outcome: "pending", text: results.pending };
  if (outcome === "ok") return { outcome, text: results.done(node, spare) };
  if (disk === undefined) return { outcome, text: outcome === "failed" ? results.refused : results.interrupted };
  if (log.replicas.nodeAt(node, last).disk !== disk) return { outcome, text: results.otherDisk(node) };
  const admission = log.replicas.epochStarts.find(({ at, disks }) => at <= last && disks[node] === disk);
  if (admission === undefined) return { outcome, text: results.notAdmitted(node) };
  const cluster = clusterAt(timeline, last);
  const { voters, nodes } = cluster;
  if (hasApplied(log, node, admission.ended ?? 0, last))
    return { outcome: "ok", text: results.done(node, !voters.includes(node)) };
  const { condition } = nodes[node];
  const isCutOff = condition === "running" && !reachesMajorityFrom(node, voters, voters, cluster);
  return { outcome, text: results.behind[isCutOff ? "cutOff" : condition](node) };
}

/** @param {MultiLog} log @param {string[]} members @param {number} last @returns {Report | null} */
function latestChange({ history, replicas }, members, last) {
  const count = history.calledBy(last);
  const recent = history.operations.slice(Math.max(count - SEARCHED_COUNT, 0), count);
  const change = recent.findLast(({ op }) => op === "voters");
  if (change === undefined) return null;
  const before = replicas.voters.at(change.start) ?? members;
  const wanted = (change.value ?? "").split(" ");
  const request = texts.change(
    wanted.filter((node) => !before.includes(node)),
    before.filter((node) => !wanted.includes(node)),
  );
  /** @type {(outcome: Report["outcome"], reply: string) => Report} */
  const report = (outcome, reply) => ({ at: change.start, outcome, text: `${request}: ${reply}` });
  if (change.end > last) return report("pending", texts.replies.waiting);
  if (change.outcome === "unknown") {
    // A change may take effect after its client has given up.
    const hasTakenEffect = String(replicas.voters.at(last) ?? members) === String(wanted);
    return hasTakenEffect ? report("ok", texts.votersAre(wanted)) : report("unknown", texts.replies.unknown);
  }
  if (change.status === "mismatch") return report("failed", texts.replies.epochEnded);
  if (change.outcome === "failed") return report("failed", texts.failed(change.status));
  return report("ok", texts.votersAre(wanted));
}

/**
 * Describe this tab's latest change of a live cluster's voters, unless it has succeeded. The server checks a change
 * before it sends it, so the log may not show it.
 * @param {App} app @param {MultiLog} log @param {number} last @returns {Report | null}
 */
function unsentChange({ command }, log, last) {
  const sent = command.sent.find(({ step }) => isChange(step));
  if (sent === undefined || sent.state === "done" || sent.afterEvent === null) return null;
  const after = log.positionOf(sent.afterEvent);
  if (after < 0 || after > last) return null;
  if (sent.state === "pending")
    return { at: after, outcome: "pending", text: `${sent.text}: ${texts.replies.waiting}` };
  return { at: after, outcome: "failed", text: `${sent.text}: ${texts.replies.notDone}` };
}

/** @param {Line} line */
function requestText(line) {
  const brief = briefText(line, shortData(SHOWN_CHARS));
  if (brief !== null) return texts.requestAt(brief, line.to);
  return texts.request(line.op, shortened(line.key), line.value === undefined ? null : shortened(line.value), line.to);
}

/** @param {string} op @param {Line | undefined} reply */
function replyText(op, reply) {
  if (reply === undefined) return texts.replies.waiting;
  if (reply.outcome !== "ok") return reply.outcome === "failed" ? texts.failed(reply.reason) : texts.replies.unknown;
  if (reply.status === "mismatch") return op === "cas" ? texts.replies.mismatch : texts.replies.comparison;
  if ((op === "get" || op === "delete") && !reply.found) return texts.replies.missing;
  return op === "get" ? texts.valueRead(shortened(reply.value)) : texts.replies.ok;
}

/** @param {Value} value */
function shortened(value) {
  const letters = [...(typeof value === "string" ? value : valueText(value))];
  return letters.length > SHOWN_CHARS ? `${letters.slice(0, SHOWN_CHARS).join("")}…` : letters.join("");
}
