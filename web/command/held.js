// The messages that `hold` faults are holding at one moment of a sandbox run, and the steps that release them.
// These steps leave the fault active, so the sender's next messages are held again.

/** @import {App} from "../state/app.js" */
/** @import {Step} from "../state/command.js" */
/** @import {Line} from "../log/types.d.ts" */
/** @import {Branch} from "../state/sandbox.js" */

import { eventAt, eventsOfKind, positionOf } from "../recipe/positions.js";
import { releaseStep } from "../recipe/steps.js";
import { holdsOf, shownChallenge } from "../state/challenges.js";
import { shownBranch } from "../state/sandbox.js";

/** @type {WeakMap<Branch, ReturnType<typeof eventsOfKind>>} */
const cache = new WeakMap();

/** Return the events that start or end the holding of a message. @param {Branch} branch */
function changesOf(branch) {
  const kinds = ["fault_applied", "message_held", "message_released", "node_exited"];
  const changes = cache.get(branch) ?? eventsOfKind(branch.timeline, ...kinds);
  cache.set(branch, changes);
  return changes;
}

/** Return the `message_held` events of the messages held at the cursor, oldest first. @param {App} app */
function heldMessages(app) {
  const branch = shownBranch(app);
  if (branch === null || app.cursor < 0) return [];
  // A command acts after all events that have the cursor's timestamp.
  const nowNs = eventAt(branch.timeline, positionOf(app)).at_ns;
  const rules = new Set();
  /** @type {Line[]} */
  let held = [];
  for (const { line } of changesOf(branch).filter((one) => one.line.at_ns <= nowNs)) {
    if (line.event === "fault_applied") rules.add(line.detail?.rule);
    else if (line.event === "node_exited") held = held.filter(({ node }) => node !== line.of);
    else if (line.event === "message_released") held = held.filter(({ message }) => message !== line.message);
    // A node's filter splits a rule for several links into numbered parts.
    else held.push({ ...line, rule: rules.has(line.rule) ? line.rule : line.rule.replace(/-\d+$/, "") });
  }
  return held;
}

/** Return the names of the rules that hold a message at the cursor. @param {App} app */
export const holdingRules = (app) => new Set(heldMessages(app).map(({ rule }) => rule));

/** @param {Line} one @param {Line} other */
const inSameGroup = (one, other) => one.rule === other.rule && one.kind === other.kind && one.source === other.source;

/** Return one step for each sender and kind of held message. @param {App} app @returns {Step[]} */
export function releaseSteps(app) {
  const held = heldMessages(app);
  const groups = new Map(held.map((one) => [`${one.kind} ${one.source} ${one.rule}`, one]));
  return [...groups]
    .sort(([one], [other]) => one.localeCompare(other))
    .map(([, one]) =>
      releaseStep(one.rule, one.kind, one.source, held.filter((other) => inSameGroup(one, other)).length),
    );
}

/**
 * Return the step that releases one message, or null if it is not held. A filter releases in order, so the step
 * also releases the older messages of that kind on the same link.
 * @param {App} app @param {string} id @returns {Step | null}
 */
export function releaseOf(app, id) {
  const held = heldMessages(app);
  const wanted = held.find(({ message }) => message === id);
  if (wanted === undefined) return null;
  const queue = held.filter((one) => inSameGroup(one, wanted) && one.to === wanted.to);
  const { release } = releaseStep(wanted.rule, wanted.kind, wanted.source, queue.indexOf(wanted) + 1);
  return { release: { ...release, to: [wanted.to] } };
}

/**
 * Return the step of Heal, which leaves a challenge's own holds active; null if there is no other fault.
 * @param {App} app @param {{name: string}[]} faults those at the cursor @returns {Step | null}
 */
export function healStep(app, faults) {
  const [branch, holds] = [shownBranch(app), holdsOf(shownChallenge(app))];
  if (branch === null || !faults.some(({ name }) => holds.includes(name))) return { heal: "all" };
  // Only the engine knows the numbered names of repeated cuts.
  const active = branch.stood.every((at) => at <= positionOf(app)) ? branch.faults : faults;
  const names = new Set(active.map(({ name }) => name).filter((name) => !holds.includes(name)));
  return names.size === 0 ? null : { heal: [...names] };
}
