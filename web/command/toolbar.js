// The toolbar below the ring: the most common commands, for the sandbox and the
// live cluster. A button that needs a node opens a row of nodes below the toolbar.

/** @import {App} from "../state/app.js" */
/** @import {Step} from "../state/command.js" */
/** @import {CommandActs, World} from "./steps.js" */

import { canUndo, isSimplified, shownChallenge } from "../state/challenges.js";
import { shownBranch } from "../state/sandbox.js";
import { checkedInstance, earlierCheckbox } from "./earlier.js";
import { releaseSteps } from "./held.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { isOffered } from "./offers.js";
import { asking, reply } from "./panel.js";
import { REQUESTS, requestInputs, requestStep } from "./requests.js";
import { order, partitionStep, whileOpen } from "./steps.js";
import { proposeStep } from "../recipe/steps.js";
import { nextValue } from "./values.js";
import { verbOf } from "./verbs.js";
import { voterStep } from "./voters.js";
import { command as texts, obstacles } from "./words.js";

/**
 * The tools that act on one node. Each returns its step for a node, or null if its input is incomplete.
 * @type {Record<string, (node: string, app: App, world: World) => Step | null>}
 */
const NODE_TOOLS = {
  propose: (node, app, world) => proposeStep(node, nextValue(app), checkedInstance(app, world)),
  put: (node, app) => requestStep("put", node, app),
  get: (node, app) => requestStep("get", node, app),
  cas: (node, app) => requestStep("cas", node, app),
  add: (node, _app, world) => voterStep("add", node, world),
  kill: (node) => ({ kill: node }),
  start: (node) => ({ start: node }),
};
const TOOLS = [...Object.keys(NODE_TOOLS), "release", "partition"];
/** The buttons that act at once, and their steps. @type {Record<string, Step>} */
const AT_ONCE = { heal: { heal: "all" }, by_hand: { by_hand: true }, automatic: { automatic: true } };

/** The open tool is stored as the open form, so that Escape and the next command close it. @param {string} tool */
const formOf = (tool) => `tool-${tool}`;

/** Return the open tool. A menu on the ring hides it. @param {App} app */
const openTool = ({ command, node }) => TOOLS.find((tool) => node === null && formOf(tool) === command.form);

/**
 * Return a tool's step for a node, or null if it is not offered.
 * @param {string} tool @param {string} node @param {App} app @param {World} world
 */
function toolStep(tool, node, app, world) {
  return isToolOffered(tool, node, world) ? NODE_TOOLS[tool](node, app, world) : null;
}

/** @param {string} tool @param {string | null} node @param {World} world */
function isToolOffered(tool, node, world) {
  const verb = verbOf({ [tool]: node }, world.protocol);
  return verb !== undefined && isOffered(verb, node, world);
}

/**
 * Apply the open tool to a node that was clicked on the ring.
 * @param {App} app @param {World} world @param {CommandActs} act @param {string} node
 * @returns {boolean} false if no open tool applies to the node
 */
export function applyTool(app, world, act, node) {
  const tool = openTool(app);
  if (tool === undefined || tool === "release" || !world.members.includes(node)) return false;
  if (tool === "partition") {
    act.mark(node);
    return true;
  }
  const step = toolStep(tool, node, app, world);
  if (step !== null) order(step, world, act);
  return step !== null;
}

/**
 * @param {App} app @param {World} world
 * @param {CommandActs & {tool: (form: string) => void}} act `tool` opens or closes a tool
 * @param {unknown} status shown instead of the hint while no tool is open
 */
export function toolbar(app, world, act, status) {
  const isShown = (/** @type {string} */ tool) => world.knows(tool) && isNeeded(tool, app, world);
  const tools = TOOLS.filter(isShown);
  const open = openTool(app);
  const isUsable = (/** @type {string} */ tool) =>
    (tool in NODE_TOOLS ? world.members : [null]).some((node) => isToolOffered(tool, node, world));
  // Only Multi-Paxos can return to automatic delivery, so only its toolbar has the switch.
  const switches = world.protocol === "multi" ? ["by_hand", "automatic"].filter(isShown) : [];

  // aria-disabled, because a disabled button would lose the keyboard focus after its command.
  /** @type {(tool: string, usable: boolean, click: () => void) => unknown} */
  const button = (tool, usable, click) =>
    html`<button class="tool-button" id=${formOf(tool)} title=${texts.toolHints[tool]} aria-disabled=${!usable}
      aria-expanded=${tool in AT_ONCE ? nothing : tool === open}
      @click=${() => usable && click()}>${texts.tools[tool]}</button>`;

  function secondRow() {
    if (app.command.asking !== null && app.node === null) return asking(app, world, act);
    if (open === "partition") return sidePicker(app, world, act);
    if (open === "release") return heldPicker(app, world, act);
    if (open !== undefined) return nodePicker(app, world, act, open);
    const latest = reply(app);
    if (isSimplified(app) && !canUndo(app)) return html`<p class="muted">${texts.firstMove}</p>`;
    if (isSimplified(app) && world.isChanging) return html`<p class="muted" data-changing>${obstacles.changing}</p>`;
    // After a fault, the reply to an earlier request would read as its result.
    const lastStep = shownBranch(app)?.recipe.commands.at(-1)?.do ?? {};
    if (isSimplified(app)) return ["kill", "start", "partition"].some((verb) => verb in lastStep) ? nothing : latest;
    const [gesture, hint] = world.knows("partition") ? ["drag", texts.dragHint] : ["click", texts.clickHint];
    if (status === nothing && latest === nothing) return html`<p class="muted" data-hint=${gesture}>${hint}</p>`;
    return html`${latest} ${status}`;
  }

  return html`
    <div class="toolbar" role="group" aria-label=${texts.toolbar}>
      ${tools.map((tool) => button(tool, isUsable(tool), () => act.tool(formOf(tool))))}
      ${isShown("heal") ? button("heal", isUsable("heal"), () => act.give(AT_ONCE.heal)) : nothing}
      ${switches.map((tool) => button(tool, true, () => act.give(AT_ONCE[tool])))}
    </div>
    <div class="toolbar-row">${secondRow()}</div>
  `;
}

/** Most runs do not need Release, CAS or Add, and a challenge needs only the tools of its solution. @param {string} tool @param {App} app @param {World} world */
function isNeeded(tool, app, world) {
  if (["cas", "add"].includes(tool) || isSimplified(app))
    return shownChallenge(app)?.solution.some((step) => tool in step) ?? false;
  return tool !== "release" || (app.mode === "sandbox" && world.faults.some(({ held }) => held));
}

/** @param {App} app @param {World} world @param {CommandActs} act */
function heldPicker(app, world, act) {
  const steps = releaseSteps(app);
  const button = (/** @type {Step} */ step) => html`<button
    data-held="${step.release.from[0]} ${step.release.kinds[0]}"
    @click=${() => finish("release", step, world, act)}
  >${texts.heldGroup(step.release)}</button>`;
  return html`<div class="tool-nodes" role="group" aria-labelledby="tool-prompt">
    <span id="tool-prompt">${steps.length === 0 ? texts.nothingHeld : texts.toolPrompts.release}</span>
    ${steps.map(button)}
  </div>`;
}

/**
 * Give a tool's command. The focus returns to the tool's button, because its row closes.
 * @param {string} tool @param {Step | null} step @param {World} world @param {CommandActs} act
 */
function finish(tool, step, world, act) {
  if (step === null) return;
  document.getElementById(formOf(tool))?.focus();
  order(step, world, whileOpen(act, formOf(tool)));
}

/**
 * @param {App} app
 * @param {World} world
 * @param {CommandActs} act
 * @param {string} tool
 */
function nodePicker(app, world, act, tool) {
  const stepAt = (/** @type {string} */ node) => toolStep(tool, node, app, world);
  /** @param {string} node */
  const nodeButton = (node) =>
    html`<button ?disabled=${stepAt(node) === null}
      @click=${() => finish(tool, toolStep(tool, node, act.now(), world), world, act)}>${node}</button>`;
  return html`<div class="tool-nodes" role="group" aria-labelledby="tool-prompt">
    ${tool in REQUESTS ? requestInputs(tool, app, act) : nothing}
    <span id="tool-prompt">${tool === "propose" ? texts.proposeAt(nextValue(app)) : texts.toolPrompts[tool]}</span>
    ${world.members.map(nodeButton)}
    ${tool === "propose" ? earlierCheckbox(app, world, act) : nothing}
  </div>`;
}

/** @param {App} app @param {World} world @param {CommandActs} act */
function sidePicker(app, world, act) {
  const step = (/** @type {App} */ now) => partitionStep(now.picked, world.members);
  /** @param {string} node */
  const nodeButton = (node) =>
    html`<button aria-pressed=${app.picked.includes(node)} @click=${() => act.mark(node)}>${node}</button>`;
  const apply = () => finish("partition", step(act.now()), world, act);
  return html`<div class="tool-nodes" role="group" aria-labelledby="tool-prompt">
    <span id="tool-prompt">${texts.toolPrompts.partition}</span>
    ${world.members.map(nodeButton)}
    <button class="primary" ?disabled=${step(app) === null} @click=${apply}>${texts.apply}</button>
  </div>`;
}
