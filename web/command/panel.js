// The command panel, shared by containers, local processes and the sandbox. A button builds a step, and the
// caller executes it.

/** @import {App} from "../state/app.js" */
/** @import {CommandActs, World} from "./steps.js" */
/** @import {Offer} from "./verbs.js" */

import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { prose } from "../utils/prose.js";
import { formOf, forms } from "./forms.js";
import { applies, obstacleTo } from "./offers.js";
import { latestReport } from "./status.js";
import { formStep, order, targetsOf } from "./steps.js";
import { offers, verbOf } from "./verbs.js";
import { VOTER_VERBS, voterStep } from "./voters.js";
import { command as texts, obstacles } from "./words.js";

/**
 * @param {App} app @param {World} world @param {CommandActs} act
 * @param {unknown} [held] the held messages and timers, shown first with manual delivery
 */
export function commandPanel(app, world, act, held = nothing) {
  const node = app.node !== null && world.members.includes(app.node) ? app.node : null;
  const form = (/** @type {string[]} */ ...groups) => forms(offers(world, ...groups), app, world, node, act);
  return html`
    <div class="commands">
      <h3>${node === null ? texts.title : texts.titleTo(node)}</h3>
      ${world.manual ? nothing : picker(app, world, act)} ${node === null && !world.manual ? html`<p class="small muted">${texts.chooseFirst}</p>` : nothing}
      ${answers(app)} ${reply(app)} ${asking(app, world, act)} ${held} ${world.manual ? picker(app, world, act) : nothing} ${node === null ? nothing : html`<div class="buttons">${nodeButtons(app, world, node, act).map(({ button }) => button)}</div>`}
      ${node === null ? nothing : [unavailableNote(node, world), obstacleNotes(offers(world, "node"), node, world)]}
      ${form("node")} ${section(texts.toCluster, offers(world, "network", "rule"), app, world, act)}
      ${form("network", "rule")} ${section(texts.toAll, offers(world, "all"), app, world, act)} ${form("all")}
    </div>
  `;
}

/** @param {App} app @param {World} world @param {CommandActs} act */
function picker(app, world, act) {
  return html`
    <div class="pick-node" role="group" aria-label=${texts.chooseNode}>
      ${world.members.map(
        (node) => html`<button aria-pressed=${app.node === node} @click=${() => act.node(node)}>${node}</button>`,
      )}
    </div>
  `;
}

/**
 * List the verbs that apply to a node in its current status, each with its button.
 * @param {App} app @param {World} world @param {string} node @param {CommandActs} act
 * @returns {{verb: Offer, button: unknown}[]}
 */
export function nodeButtons(app, world, node, act) {
  return offers(world, "node")
    .filter((verb) => applies(verb, node, world))
    .map((verb) => ({ verb, button: button(verb, app, world, node, act) }));
}

/** Say why the buttons of these verbs are disabled. @param {Offer[]} verbs @param {string} node @param {World} world */
export function obstacleNotes(verbs, node, world) {
  const reasons = verbs.filter((verb) => applies(verb, node, world)).flatMap((verb) => obstacleTo(verb, node, world) ?? []);
  return [...new Set(reasons)].map((reason) => html`<p class="small muted" data-obstacle>${reason}</p>`);
}

/** @param {string} node @param {World} world */
export function unavailableNote(node, world) {
  return world.nodes[node].isUnavailable ? html`<p class="small muted" data-unavailable>${prose(obstacles.unavailable(node))}</p>` : nothing;
}

/** @param {string} title @param {Offer[]} verbs @param {App} app @param {World} world @param {CommandActs} act */
function section(title, verbs, app, world, act) {
  if (verbs.length === 0) return nothing;
  // The message faults share one form, and therefore one button.
  const others = offers(world, "rule").slice(1);
  return html`
    <h3>${title}</h3>
    <div class="buttons">${verbs.filter((verb) => !others.includes(verb)).map((verb) => button(verb, app, world, null, act))}</div>
  `;
}

/** Render a button that opens the verb's form, or gives the step if it needs no input. @param {Offer} verb @param {App} app @param {World} world @param {string | null} node @param {CommandActs} act */
function button(verb, app, world, node, act) {
  const { group, label, hint } = verb.button;
  const obstacle = obstacleTo(verb, node, world);
  const form = formOf(verb);
  if (form !== null) return html`<button ?disabled=${obstacle !== null} title=${obstacle ?? nothing} aria-expanded=${app.command.form === form} @click=${() => act.open(form)}>${group === "rule" ? texts.rule : label}</button>`;
  const step = node !== null && VOTER_VERBS.includes(verb.name) ? voterStep(verb.name, node, world) : formStep(verb, {}, node);
  // Ignore the second click of a double click: closing a form moves another button under the pointer.
  const click = (/** @type {MouseEvent} */ event) => (node === null || event.detail < 2 ? order(step, world, act) : undefined);
  return html`<button ?disabled=${obstacle !== null} title=${obstacle ?? (hint || nothing)} @click=${click}>${label}</button>`;
}

/** @param {App} app @param {World} world @param {CommandActs} act */
export function asking(app, world, act) {
  const { asking: one } = app.command;
  if (one === null) return nothing;
  return html`
    <div class="asking" role="alertdialog" aria-labelledby="asking-text">
      <p id="asking-text">${texts.hits(one.text, texts.hitsWhere(world.kind, targetsOf(one.step)))} ${verbOf(one.step)?.button?.hint ?? ""}</p>
      <div class="group">
        <button class="danger" id="confirm" @click=${act.confirm}>${texts.give}</button>
        <button @click=${act.leave}>${texts.leave}</button>
      </div>
    </div>
  `;
}

/** Render the outcome of the latest command, with the earlier ones collapsed. @param {App} app */
function answers({ command }) {
  const [last, ...earlier] = command.sent;
  return html`
    <ul class="plain sent" aria-live="polite">
      ${last === undefined ? nothing : answer(last)}
    </ul>
    ${earlier.length === 0
      ? nothing
      : html`<details class="earlier">
          <summary class="small muted">${texts.earlier(earlier.length)}</summary>
          <ul class="plain sent">
            ${earlier.map(answer)}
          </ul>
        </details>`}
  `;
}

/** Render the status line: the latest request or change, with its result. @param {App} app */
export function reply(app) {
  const report = latestReport(app);
  return report === null ? nothing : html`<p class="small reply" role="status" data-outcome=${report.outcome}>${report.text}</p>`;
}

const SIGNS = { pending: "…", started: "→", done: "✓", refused: "✕" };

/** @param {import("../state/command.js").Sent} sent */
function answer({ text, state, answer: reply }) {
  return html`<li class=${state}>
    <span class="mark" aria-hidden="true">${SIGNS[state]}</span>
    <span class="text">${text}</span>
    <span class="muted small">${state === "pending" ? texts.pending : prose(reply)}</span>
  </li>`;
}
