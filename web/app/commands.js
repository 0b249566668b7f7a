// Dispatches commands: to the server for a live cluster, or to the engine in the sandbox. A recorded run
// accepts none.

/** @import {App} from "../state/app.js" */
/** @import {Step} from "../state/command.js" */
/** @import {World} from "../command/steps.js" */
/** @import {Acts} from "../state/actions.js" */

import { runsOwnCode } from "../recipe/own_code.js";
import { answered, filled, formToggled, given } from "../state/command.js";
import { clusterAt, healthyCluster, simulatedWorld, turnAt, withUnavailable } from "../command/cluster.js";
import { healStep, holdingRules } from "../command/held.js";
import { nodeMenu } from "../command/menu.js";
import { commandPanel } from "../command/panel.js";
import { endsLater } from "../command/requests.js";
import { order, partitionStep } from "../command/steps.js";
import { applyTool, toolbar } from "../command/toolbar.js";
import { describeStep } from "../command/verbs.js";
import { command as texts, obstacles } from "../command/words.js";
import { readOnlyNotice, statusLine } from "../live/view.js";
import { live as liveTexts, scenario as scenarioTexts } from "../live/words.js";
import { drawn, focusField } from "../utils/field.js";
import { ruleLabel } from "../learn/variant.js";
import { lineId } from "../log/lines.js";
import { narrate } from "../log/narration.js";
import { inInstance } from "../command/instance.js";
import { isChange } from "../command/voters.js";
import { stateAt } from "../log/timeline.js";
import { positionOf } from "../recipe/positions.js";
import { commandedInstance } from "../ring/shown_instance.js";
import { lengthOf } from "../sandbox/places.js";
import { isByHandAt } from "../sandbox/recipe.js";
import { recipeOf } from "../recipe/recipes.js";
import { holdsOf, shownChallenge } from "../state/challenges.js";
import { atEnd, currentBranch, goesOn, inRest, inTurn, shownBranch } from "../state/sandbox.js";
import { sandbox as sandboxTexts } from "../sandbox/words.js";
import * as change from "../state/app.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { marksAt } from "../details/verdict_panel.js";
import { sentenceOf } from "../state/actions.js";
import { isFollowing } from "../state/playback.js";
import { prose } from "../utils/prose.js";

/**
 * @param {Acts} acts
 * @param {ReturnType<typeof import("../live/controller.js").makeLive>} live
 * @param {ReturnType<typeof import("../sandbox/controller.js").makeSandbox>} sandbox
 */
export function makeCommands(acts, live, sandbox) {
  const { get, update } = acts;
  let nextId = 0;

  /** @param {(now: App["command"]) => App["command"]} step */
  const set = (step) => update((now) => ({ ...now, command: step(now.command) }));

  /** @param {Step} step */
  const inShownInstance = (step) => inInstance(step, commandedInstance(get()));

  /** Give a command, and report its outcome. @param {Step} wanted @param {number} [cursor] */
  async function give(wanted, cursor) {
    const { mode } = get();
    if (mode !== "live" && mode !== "sandbox") return acts.announce(sandboxTexts.recorded);
    const step = wanted.heal === "all" ? healStep(get(), worldOf(get())?.faults ?? []) : inShownInstance(wanted);
    if (step === null) return acts.announce(obstacles.onlyChallengeHolds);
    nextId += 1;
    const id = nextId;
    const text = describeStep(step, protocolOf(get()));
    set((now) => given(now, { id, step, text, afterEvent: newestEvent(get()) }));
    // The panel reports the outcome, also to screen readers.
    update((now) => ({ ...now, picked: [], panel: "do", ...(change.isStaged(now) ? { node: null, selected: -1 } : {}) }));
    // A live command acts on the present, so the stage returns there to show its result.
    if (mode === "live" && change.isStaged(get()) && !isFollowing(get())) live.goLive();
    const answer = await (mode === "live" ? live.command(step) : sandbox.command(step, cursor)).catch((error) => ({ ok: false, sentence: sentenceOf(error) }));
    const state = !answer.ok ? "refused" : endsLater(step, mode === "live") ? "started" : "done";
    // The server's sentence about a Multi-Paxos request is for the CLI. Here the reply appears by itself.
    const isForCli = state === "started" && mode === "live" && protocolOf(get()) === "multi";
    set((now) => answered(now, id, state, isForCli ? texts.requestSent : answer.sentence));
    // The stage shows a command's effect, so only a refusal needs a message. A live change of the voters may warn.
    const needsMessage = !answer.ok || (mode === "live" && isChange(step));
    const hasNotice = answer.sentence === get().sandbox.answersError?.message;
    if (hasNotice) scrollTo({ top: 0 });
    else if (change.isStaged(get()) && needsMessage) acts.announce(answer.sentence);
    // After a click in the panel, scroll to the outcome. A keyboard shortcut does not scroll.
    if (!hasNotice && document.activeElement?.closest("#panel")) {
      void drawn().then(() => document.querySelector(".commands > .sent")?.scrollIntoView({ block: "nearest" }));
    }
  }

  const act = {
    now: get,
    give,
    ask(/** @type {Step} */ step) {
      set((now) => ({ ...now, asking: { step, text: describeStep(step, protocolOf(get())) }, form: null }));
      update((now) => ({ ...now, panel: "do" }));
      // Enter then confirms, and Escape cancels.
      void drawn().then(() => document.getElementById("confirm")?.focus());
    },
    confirm() {
      const { asking } = get().command;
      if (asking !== null) void give(asking.step);
    },
    leave: () => set((now) => ({ ...now, asking: null })),
    open(/** @type {string | null} */ form) {
      set((now) => formToggled(now, form));
      focusField(".form:not(.new-run)");
    },
    fill: (/** @type {string} */ name, /** @type {string} */ value) => set((now) => filled(now, name, value)),
    node: (/** @type {string} */ node) => update((now) => change.nodePicked(now, node)),
    mark: (/** @type {string} */ node) => update((now) => change.nodeMarked(now, node)),
  };

  /** A command in a recorded run forks it into the sandbox at the current event. */
  const forking = { ...act, give: (/** @type {Step} */ step) => acts.fork(inShownInstance(step)) };

  /** Return the cluster that takes commands and the actions that give them, or null if there is none. @param {App} app @returns {{world: World, by: typeof act} | null} */
  function commanded(app) {
    const world = worldOf(app);
    if (world !== null) return { world, by: act };
    if (app.timeline === null || app.mode === "live" || recipeOf(app) === null) return null;
    return { world: simulatedWorld(app.timeline, positionOf(app), false, []), by: forking };
  }

  /** @param {import("../utils/keys.js").Command} key */
  function obey(key) {
    if (key === "now") return live.goLive();
    const app = get();
    const can = commanded(app);
    if (can === null) return app.mode === "live" || app.timeline === null ? undefined : acts.announce(sandboxTexts.recorded);
    const { world, by } = can;
    if (key === "split") {
      // If no nodes are marked, ask for the two sides.
      const step = partitionStep(app.picked, world.members);
      if (step === null && change.isStaged(app)) return acts.announce(texts.markFirst);
      return step === null ? by.open("partition") : by.give(step);
    }
    if (app.node === null || !world.members.includes(app.node)) return acts.announce(texts.chooseNode);
    if (key === "propose") {
      const form = world.protocol === "multi" ? "put" : "propose";
      update((now) => ({ ...now, panel: "do", command: { ...now.command, form } }));
      focusField(".form:not(.new-run)");
    }
    if (key === "kill") order({ [world.nodes[app.node].condition === "down" ? "start" : "kill"]: app.node }, world, by);
  }

  /** The menu of the node or message that is selected on the stage. The details view shows a message in a card instead. @param {App} app */
  function menu(app) {
    const { timeline, node, selected } = app;
    if (timeline === null || (app.details && selected >= 0)) return nothing;
    if (selected >= 0) return html`<p>${narrate(timeline.catalogue, timeline.narratedLine(timeline.flight(selected).sent))}</p> ${sandbox.messageActs(app, selected)}`;
    if (node === null || !timeline.members.includes(node)) return nothing;
    const can = commanded(app);
    if (can === null) return html`<p class="muted">${app.mode !== "live" ? sandboxTexts.recordedHow : isWatching(app) ? scenarioTexts.readOnly : liveTexts.noToken}</p>`;
    const { world, by } = can;
    // The panel has the same buttons.
    if (by === act && app.details && app.panel === "do") return nothing;
    const held = app.mode === "sandbox" && world.manual && !listsHeld(app, world) ? sandbox.held(app) : nothing;
    return nodeMenu(app, world, node, by, held);
  }

  /** Open or close a tool of the toolbar, and close any menu on the ring. @param {string} form */
  function tool(form) {
    update((now) => ({ ...now, node: null, selected: -1, picked: [], command: formToggled(now.node === null ? now.command : { ...now.command, form: null }, form) }));
    // The tool's next step is a tap on a node, which an on-screen keyboard would cover.
    if (!matchMedia("(pointer: coarse)").matches) focusField(".tool-nodes");
  }

  /** The controls below the ring. The details view has its panel instead. @param {App} app */
  function controls(app) {
    const world = worldOf(app);
    const status = isWatching(app) ? live.scenarioStatus(app) : statusLine(app);
    if (!hasToolbar(app) || (world === null && status === nothing)) return nothing;
    if (world === null) return html`<div class="stage-controls">${status} ${isWatching(app) ? nothing : readOnlyNotice(app, "small muted")}</div>`;
    return html`<div class="stage-controls">${status} ${toolbar(app, world, { ...act, tool }, sandbox.branchBar(app))} ${listsHeld(app, world) ? sandbox.held(app) : nothing}</div>`;
  }

  /** Apply the open tool to a clicked node, and return whether it applied. @param {string} node */
  function appliesTool(node) {
    const app = get();
    const world = worldOf(app);
    return world !== null && hasToolbar(app) && applyTool(app, world, act, node);
  }

  return {
    give,
    obey,
    menu,
    controls,
    appliesTool,
    heal: () => commanded(get())?.by.give({ heal: "all" }),
    split: {
      line: (/** @type {App["command"]["line"]} */ line) => set((now) => ({ ...now, line })),
      done: (/** @type {string[]} */ side) => {
        const can = commanded(get());
        const step = can === null ? null : partitionStep(side, can.world.members);
        if (step !== null) can?.by.give(step);
      },
    },
    /** @param {App} app */
    splits: (app) => commanded(app)?.world.knows("partition") ?? false,
    /** @param {App} app */
    panel: (app) => panel(app, act, sandbox, acts),
    /** @param {App} app */
    forkOffer: (app) =>
      app.timeline === null || recipeOf(app) === null
        ? nothing
        : html`<button class="fork" title=${sandboxTexts.forkHint} @click=${() => void acts.fork()}>${sandboxTexts.fork}</button>`,
  };
}

/** Whether Live cluster shows a scenario, which takes no commands. @param {App} app */
const isWatching = ({ mode, live }) => mode === "live" && live.watched !== null;

/** @param {App} app @returns {World["protocol"]} */
function protocolOf({ mode, live, timeline }) {
  return timeline?.multi || (mode === "live" && live.info?.protocol === "multi") ? "multi" : "single";
}

/** Whether the held messages are listed below the toolbar. The ring shows only those of one slot, and delivers none in a live run. @param {App} app @param {World} world */
const listsHeld = (app, world) => world.manual && (world.protocol === "multi" || app.mode === "live") && change.isStaged(app);

/** Whether the toolbar is shown, which needs the stage alone. @param {App} app */
const hasToolbar = (app) => app.timeline !== null && change.isStaged(app);

/** Return the ID of a live Multi-Paxos cluster's newest event. @param {App} app */
function newestEvent({ mode, timeline }) {
  const log = mode === "live" ? timeline?.multi?.run.log : undefined;
  const line = log?.event(log.length - 1);
  return line ? lineId(line) : null;
}

/** Describe the cluster that takes commands, or return null if there is none. @param {App} app @returns {World | null} */
function worldOf(app) {
  const world = app.mode === "live" ? liveWorld(app) : sandboxWorld(app);
  if (world === null) return null;
  // The log does not show a change yet that is on its way to the cluster.
  const isChangeQueued = app.command.sent.some(({ step, state }) => state === "pending" && isChange(step));
  return { ...world, isChanging: world.isChanging || isChangeQueued };
}

/** @param {App} app @returns {World | null} */
function liveWorld(app) {
  const { info, token, ended } = app.live;
  if (!info?.run || !token || ended !== null || isWatching(app)) return null;
  const { members = [], commands = [], world = "local", instances = {}, faults = [], unavailable = [] } = info;
  const protocol = protocolOf(app);
  const logged = app.timeline === null ? healthyCluster(members) : clusterAt(app.timeline, Infinity);
  return {
    ...withUnavailable({ ...logged, members, nodes: { ...healthyCluster(members).nodes, ...logged.nodes } }, unavailable),
    protocol,
    real: world === "docker",
    kind: world,
    instances: Object.keys(instances),
    shownInstance: commandedInstance(app),
    manual: info.held !== undefined,
    canChoose: info.can_choose ?? true,
    knows: (verb) => commands.includes(verb) && !(verb === "propose" && protocol === "multi"),
    faults: faults.map(asFault),
  };
}

/** @param {App} app @returns {World | null} */
function sandboxWorld(app) {
  const branch = shownBranch(app);
  if (branch === null || app.timeline === null) return null;
  const position = atEnd(app) ? Infinity : positionOf(app);
  const active = atEnd(app) ? branch.faults.map(asFault) : faultsIn(app);
  // While a result is playing, the command acts on messages that the cursor has not reached.
  const holding = goesOn(app) || !active.some(({ held }) => held) ? null : holdingRules(app);
  const kept = holdsOf(shownChallenge(app));
  const faults = active.map((fault) => ({ ...fault, isEmpty: holding?.has(fault.name) === false, isKept: kept.includes(fault.name) }));
  return simulatedWorld(app.timeline, turnAt(branch, position), isByHandAt(branch, position + 1), faults);
}

/** @param {{name: string, verb: string, text: string}} fault */
function asFault({ name, text, verb }) {
  return { name, text, held: verb === "hold" };
}

/** List the network faults that are active at the cursor. @param {App} app */
function faultsIn({ timeline, cursor }) {
  if (timeline === null) return [];
  return stateAt(timeline, cursor).faults.flatMap(({ fault, detail }) => {
    const name = detail?.rule ?? (["partition", "isolate", "cut"].includes(fault) ? fault : null);
    return typeof name === "string" ? [{ name, text: fault, held: fault === "hold" }] : [];
  });
}

/**
 * @param {App} app @param {any} act
 * @param {ReturnType<typeof import("../sandbox/controller.js").makeSandbox>} sandbox @param {Acts} acts
 */
function panel(app, act, sandbox, acts) {
  const world = worldOf(app);
  if (world !== null) {
    const held = sandbox.held(app);
    return html`${statusLine(app)} ${banner(app, world, acts, sandbox.go)} ${commandPanel(app, world, act, world.manual ? held : nothing)}
    ${world.manual ? nothing : held} ${app.mode === "sandbox" ? sandbox.exploration(app) : nothing}`;
  }
  if (isWatching(app)) return html`<p class="muted small">${scenarioTexts.readOnly}</p>`;
  if (app.mode === "live") return html`<p class="muted small">${app.live.token ? prose(app.live.info?.why ?? "") : liveTexts.noToken}</p>`;
  if (app.mode === "sandbox") return html`<p class="muted small">${sandboxTexts.how}</p>`;
  return recorded(app, sandbox, acts);
}

/** Say which cluster or event a command will act on. @param {App} app @param {World} world @param {Acts} acts @param {(position: number) => void} go */
function banner(app, world, acts, go) {
  if (app.mode === "live" && app.live.feed === "lost") return html`<p class="small hit cut-off" role="status">${liveTexts.cutOff}</p>`;
  if (app.mode === "live") return html`<p class="small hit">${texts.liveNow(world.kind, liveTexts.where(world.kind, world.members))}.</p>`;
  const branch = currentBranch(app.sandbox);
  const end = branch === null ? 0 : lengthOf(branch);
  const wrong = brokenHere(app, acts);
  const number = positionOf(app) + 1;
  if (number >= end || inRest(app)) return wrong;
  const where = goesOn(app) ? texts.goesOn : inTurn(app) ? texts.inTurn(number) : texts.forks(number);
  return html`${wrong}<p class="small hit">${where} <button class="primary" @click=${() => go(end - 1)}>${texts.toEnd}</button></p>`;
}

/** Explain why playback stopped at a violation, and link to the evidence. @param {App} app @param {Acts} acts */
function brokenHere(app, acts) {
  const { timeline } = app;
  if (timeline === null) return nothing;
  const here = marksAt(app).violations.filter((violation) => violation.at === app.cursor);
  if (here.length === 0) return nothing;
  const rules = [...new Set(here.map((violation) => ruleLabel(timeline, violation.rule)))];
  return html`<p class="small hit wrong" role="status">${texts.brokenHere(rules)} <button @click=${() => acts.panel("verdict")}>${texts.toVerdict}</button></p>`;
}

/** @param {App} app @param {ReturnType<typeof import("../sandbox/controller.js").makeSandbox>} sandbox @param {Acts} acts */
function recorded(app, sandbox, acts) {
  const can = recipeOf(app) !== null;
  const at = app.timeline?.nameOf(Math.max(app.cursor, 0)) ?? "EVENT";
  return html`
    <div class="commands">
      <p>${sandboxTexts.recorded}</p>
      ${can
        ? html`<p class="muted small">${sandboxTexts.forkHint}</p>
            <button class="primary" @click=${() => void acts.fork()}>${sandboxTexts.fork}</button>`
        : app.timeline?.multi || app.timeline?.quorums || runsOwnCode(app)
          ? html`<p class="muted small">${sandboxTexts.recordedHow}</p>`
          : html`<p class="muted small">${sandboxTexts.recordedHow} ${sandboxTexts.recordedAsk}</p>
            <pre class="shell">paxos-lab whatif ${app.source?.kind === "run" ? app.source.name : "RUN"} --at ${at}</pre>`}
      ${sandbox.exploration(app)}
    </div>
  `;
}
