// The challenge that an empty sandbox offers: propose different values on the two
// sides of a partition, heal it, and see that only one is chosen. Progress is
// derived from the run at the cursor, so it follows playback and branches.

/** @import {App} from "../state.js" */
/** @import {Branch, Recipe} from "./state.js" */

import { keep, kept } from "../storage.js";
import { instanceOf } from "../log/reducer.js";
import { stateAt } from "../log/timeline.js";
import { valueText } from "../log/values.js";
import { currentInstance } from "../state.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { shownBranch } from "./state.js";
import { sandbox as texts } from "./words.js";

const STORAGE_KEY = "first-challenge";

/** Whether a run starts with the challenge: it is empty, runs correct single-decree Paxos, and the user has not closed the challenge before. @param {Recipe} recipe */
export function offersChallenge({ scenario, commands, variant, manual, protocol }) {
  return protocol !== "multi" && scenario === null && commands.length === 0 && variant === null && !manual && kept("localStorage", STORAGE_KEY) === null;
}

/** Do not offer the challenge again in this browser. */
export const rememberClosed = () => keep("localStorage", STORAGE_KEY, "closed");

/** @type {WeakMap<Branch, number>} */
const conflicts = new WeakMap();

/** Return the event at which a second value is proposed across a partition from an earlier one, or Infinity. @param {Branch} branch */
function conflictAt(branch) {
  const known = conflicts.get(branch);
  if (known !== undefined) return known;
  const { recipe, given, timeline } = branch;
  const proposals = given.flatMap((event, index) => {
    const { propose } = recipe.commands[index].do;
    return propose ? [{ node: propose.at, value: propose.value, event: Math.min(event, timeline.length - 1) }] : [];
  });
  const second = proposals.find(({ node, value, event }, index) => {
    const { cuts } = stateAt(timeline, event);
    return proposals.slice(0, index).some((first) => first.value !== value && cuts.includes(`${first.node}>${node}`));
  });
  conflicts.set(branch, second?.event ?? Infinity);
  return second?.event ?? Infinity;
}

/** Return the next task, or the result once every running node has learned the chosen value. @param {App} app @param {Branch} branch */
function progress(app, branch) {
  const instance = currentInstance(app);
  const state = stateAt(branch.timeline, app.cursor, instance);
  const isPartitioned = state.cuts.length > 0;
  if (app.cursor < conflictAt(branch)) return { solved: false, text: isPartitioned ? texts.challengePropose : texts.challengePartition };
  if (isPartitioned) return { solved: false, text: texts.challengeHeal };
  const { chosen, learned } = instanceOf(state, instance);
  const allLearned = state.members.every((node) => node in learned || state.nodes[node]?.status !== "up");
  if (chosen.length === 0 || !allLearned) return { solved: false, text: texts.challengeWatch };
  return { solved: true, text: texts.challengeResult(valueText(chosen[0].value).slice(0, 24)) };
}

/** @param {App} app @param {() => void} close */
export function firstChallenge(app, close) {
  const branch = shownBranch(app);
  if (branch === null || !app.sandbox.challenge) return nothing;
  const { solved, text } = progress(app, branch);
  return html`<div class="first-challenge ${solved ? "solved" : ""}">
    <p role="status"><strong>${solved ? texts.challengeSolved : texts.challengeTitle}</strong> <span>${text}</span></p>
    <button class="quiet" aria-label=${texts.challengeClose} title=${texts.challengeClose} @click=${close}>✕</button>
  </div>`;
}
