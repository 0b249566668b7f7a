// The forms of the commands that need input.

/** @import {App} from "../state/app.js" */
/** @import {World, CommandActs} from "./steps.js" */
/** @import {Offer} from "./verbs.js" */

import { typed } from "../utils/field.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { instanceOptions } from "./earlier.js";
import { isLinkCut, isOffered, isOptionOffered } from "./offers.js";
import { requestInputs, requestStep } from "./requests.js";
import { cutStep, formStep, freeName, keyOf, optionsOf, order, partitionStep, whileOpen } from "./steps.js";
import { proposeStep } from "../recipe/steps.js";
import { nextValue } from "./values.js";
import { offers } from "./verbs.js";
import { command as texts } from "./words.js";

/**
 * The verbs that have a custom form.
 * @type {Record<string, (app: App, world: World, act: CommandActs, verb: Offer, node: string) => unknown>}
 */
const OWN = { propose, put: request, get: request, delete: request, cas: request, partition, cut, rule, release, disk_fault: oneClick, configure };

/** Return the name of a verb's form, or null if it needs no input. @param {Offer} verb */
export function formOf({ name, button }) {
  if (button.group === "rule") return "rule";
  return name in OWN || button.inputs.length > 0 ? name : null;
}

/** Render the open form, if it belongs to one of these verbs. @param {Offer[]} verbs @param {App} app @param {World} world @param {string | null} node @param {CommandActs} acts @returns {unknown} */
export function forms(verbs, app, world, node, acts) {
  const name = app.command.form ?? "";
  const act = whileOpen(acts, name);
  const verb = verbs.find((one) => formOf(one) === name);
  if (verb === undefined) return nothing;
  const ofNode = verb.button.group === "node";
  if (ofNode && node === null) return html`<p class="muted small">${texts.chooseNode}</p>`;
  // The cluster may have changed since the form was opened.
  if (!isOffered(verb, ofNode ? node : null, world)) return nothing;
  if (name in OWN) return OWN[name](app, world, act, verb, node ?? "");
  return form(
    () => order(formStep(verb, act.now().command.fields, ofNode ? node : null, world.members), world, act),
    html`${inputs(app, world, act, verb)} <button class="primary">${texts.give}</button>`,
  );
}

/** @param {() => void} submit must read the current state, because the last input may not be rendered yet @param {unknown} body */
function form(submit, body) {
  const send = (/** @type {Event} */ event) => {
    event.preventDefault();
    submit();
  };
  return html`<form class="form" @submit=${send}>${body}</form>`;
}

/** @param {import("../state/command.js").Step | null} step @param {CommandActs} act */
function giveIf(step, act) {
  if (step !== null) act.give(step);
}

/**
 * @param {App} app @param {CommandActs} act @param {string} name @param {string} label
 * @param {[string, string][]} options @param {string} [first] the default
 */
function select(app, act, name, label, options, first) {
  const chosen = app.command.fields[name] ?? (first || options[0][0]);
  return html`<span class="field">
    <label class="muted" for="command-${name}">${label}</label>
    <select id="command-${name}" @change=${(/** @type {Event} */ event) => act.fill(name, typed(event))}>
      ${options.map(([value, text]) => html`<option value=${value} ?selected=${value === chosen}>${text}</option>`)}
    </select>
  </span>`;
}

/** Render the inputs of a verb. @param {App} app @param {World} world @param {CommandActs} act @param {Offer} verb */
function inputs(app, world, act, verb) {
  return verb.button.inputs.map((input) => {
    const { label, blank, first, hint } = input;
    const name = keyOf(input);
    const field = verb.fields[input.field];
    /** @type {[string, string][]} */
    const options = optionsOf(input, field, world.members).map((one) => [one.name, one.label]);
    if (options.length > 0) return select(app, act, name, label, blank ? [["", blank], ...options] : options, first);
    return html`<span class="field" title=${hint || nothing}>
      <label class="muted" for="command-${name}">${label}</label>
      <input id="command-${name}" type=${field.kind === "whole" ? "number" : "text"} min=${field.schema.minimum ?? nothing} placeholder=${first || blank}
        .value=${app.command.fields[name] ?? first} @input=${(/** @type {Event} */ event) => act.fill(name, typed(event))} />
    </span>`;
  });
}

/** @param {App} app @param {World} world @param {CommandActs} act @param {Offer} _verb @param {string} node */
function propose(app, world, act, _verb, node) {
  const value = app.command.fields.value ?? nextValue(app);
  return form(
    () => {
      const { value: proposed = nextValue(act.now()), instance } = act.now().command.fields;
      if (proposed.trim() !== "") act.give(proposeStep(node, proposed, instance));
    },
    html`
      <span class="field wide">
        <label class="muted" for="command-value">${texts.value}</label>
        <input id="command-value" type="text" maxlength="200" autocomplete="off" aria-invalid=${value.trim() === ""} .value=${value}
          @focus=${(/** @type {Event} */ event) => /** @type {HTMLInputElement} */ (event.target).select()} @input=${(/** @type {Event} */ event) => act.fill("value", typed(event))} />
      </span>
      ${world.kind === "sandbox"
        ? nothing
        : select(app, act, "instance", texts.instance, [
            ["", world.shownInstance === undefined ? texts.instanceCurrent : texts.instanceShown(world.shownInstance)],
            ["new", texts.instanceNew],
            ...instanceOptions(app, world.instances),
          ])}
      <button class="primary">${texts.give}</button>
      ${value.trim() === "" ? html`<p class="small wide" role="alert">${texts.valueNeeded}</p>` : nothing}
    `,
  );
}

/** A request to the key-value store. @param {App} app @param {World} _world @param {CommandActs} act @param {Offer} verb @param {string} node */
function request(app, _world, act, { name }, node) {
  return form(
    () => giveIf(requestStep(name, node, act.now()), act),
    html`${requestInputs(name, app, act)} <button class="primary">${texts.give}</button>
    ${requestStep(name, node, app) === null ? html`<p class="small wide" role="alert">${texts.keyNeeded}</p>` : nothing}`,
  );
}

/** @param {App} app @param {World} world @param {CommandActs} act */
function partition(app, world, act) {
  const step = (/** @type {App} */ now) => partitionStep(now.picked, world.members);
  const other = world.members.filter((node) => !app.picked.includes(node));
  return form(
    () => giveIf(step(act.now()), act),
    html`
      ${marks(app, world, act, texts.sides)}
      <p class="sides">${texts.sidesAre(world.members.filter((node) => app.picked.includes(node)), other)}</p>
      <button class="primary" ?disabled=${step(app) === null}>${texts.split}</button>
    `,
  );
}

/** @param {App} app @param {World} world @param {CommandActs} act */
function cut(app, world, act) {
  const endsOf = (/** @type {App} */ now) => world.members.filter((node) => now.picked.includes(node));
  const ends = endsOf(app);
  const step = (/** @type {App} */ now) => (isLinkCut(endsOf(now), world) ? null : cutStep(endsOf(now)));
  return form(
    () => giveIf(step(act.now()), act),
    html`
      ${marks(app, world, act, texts.ends)}
      <p class="sides">${isLinkCut(ends, world) ? texts.cutAlready : texts.endsAre(ends)}</p>
      <button class="primary" ?disabled=${step(app) === null}>${texts.cutIt}</button>
    `,
  );
}

/** Render buttons that mark nodes, like Shift and a digit. @param {App} app @param {World} world @param {CommandActs} act @param {string} how */
function marks(app, world, act, how) {
  return html`
    <p class="small muted">${how}</p>
    <div class="pick-node" role="group" aria-label=${how}>
      ${world.members.map(
        (node) => html`<button type="button" aria-pressed=${app.picked.includes(node)} @click=${() => act.mark(node)}>${node}</button>`,
      )}
    </div>
  `;
}

/** @param {App} app @param {World} world @param {CommandActs} act */
function rule(app, world, act) {
  const rules = offers(world, "rule");
  const chosen = (/** @type {App} */ now) => rules.find(({ name }) => name === now.command.fields.rule) ?? rules[0];
  const lacksDirection = (/** @type {App} */ now) => {
    const { from = "", to = "" } = now.command.fields;
    return chosen(now).name === "cut_one_way" && from === to;
  };
  return form(
    () => {
      if (lacksDirection(act.now())) return;
      const verb = chosen(act.now());
      const name = freeName(verb.name, world.faults.map((fault) => fault.name));
      order({ [verb.name]: { name, ...formStep(verb, act.now().command.fields, null, world.members)[verb.name] } }, world, act);
    },
    html`
      ${select(app, act, "rule", texts.what, rules.map(({ name, button }) => [name, button.label]))} ${inputs(app, world, act, chosen(app))}
      <button class="primary" ?disabled=${lacksDirection(app)}>${texts.give}</button>
      ${lacksDirection(app) ? html`<p class="small wide" role="alert">${texts.directionNeeded}</p>` : nothing}
    `,
  );
}

/** @param {App} _app @param {World} world @param {CommandActs} act */
function release(_app, world, act) {
  return html`
    <ul class="plain form">
      ${world.faults.map(
        ({ name, text, held, isEmpty }) => html`<li>
          <button @click=${() => act.give(held ? { release: { name } } : { heal: [name] })}>${held ? texts.releaseOne(name) : texts.healOne(name)}</button>
          ${held ? html`<button ?disabled=${isEmpty} @click=${() => act.give({ release: { name, first: 1 } })}>${texts.releaseFirst(name)}</button>` : nothing}
          <span class="small muted">${text}</span>
        </li>`,
      )}
    </ul>
  `;
}

/** A button for each option of the verb's one input. @param {App} _app @param {World} world @param {CommandActs} act @param {Offer} verb @param {string} node */
function oneClick(_app, world, act, verb, node) {
  const [input] = verb.button.inputs;
  return html`
    <ul class="plain form">
      ${input.options.map(
        (option) => html`<li>
          <button ?disabled=${!isOptionOffered(option, node, world)}
            @click=${() => order(formStep(verb, { [keyOf(input)]: option.name }, node), world, act)}>${option.label}</button>
          <span class="small muted">${option.hint}</span>
        </li>`,
      )}
    </ul>
  `;
}

/** The settings form. An empty field keeps its setting. @param {App} app @param {World} world @param {CommandActs} act @param {Offer} verb */
function configure(app, world, act, verb) {
  const step = (/** @type {App} */ now) => formStep(verb, now.command.fields, null);
  const isEmpty = (/** @type {App} */ now) => Object.keys(step(now)[verb.name]).length === 0;
  const send = () => {
    if (isEmpty(act.now())) return;
    act.give(step(act.now()));
    // The settings are applied, so clear the form.
    for (const input of verb.button.inputs) act.fill(keyOf(input), "");
  };
  return form(
    send,
    html`
      <p class="small muted wide">${texts.configureHow}</p>
      ${inputs(app, world, act, verb)}
      <button class="primary" ?disabled=${isEmpty(app)}>${texts.give}</button>
    `,
  );
}
