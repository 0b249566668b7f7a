// The small forms behind the buttons that need more than a click.

/** @import {App} from "../state.js" */
/** @import {World, CommandActs} from "./panel.js" */

import { typed } from "../field.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { DISK_FAULTS, FAILPOINTS, MESSAGE_KINDS, RULES, SETTINGS, configureStep, cutStep, freeName, order, partitionStep, proposeStep, ruleStep } from "./steps.js";
import { command as said } from "./words.js";

/** The form that is open, if it is one of these. @param {string[]} names @param {App} app @param {World} world @param {string | null} node @param {CommandActs} act @returns {unknown} */
export function forms(names, app, world, node, act) {
  const name = app.command.form ?? "";
  if (!names.includes(name)) return nothing;
  const ofAll = { partition, cut, rule, release, configure }[name];
  const ofNode = { propose, disk, failpoint }[name];
  if (ofAll !== undefined) return ofAll(app, world, act);
  return node === null ? html`<p class="muted small">${said.chooseNode}</p>` : ofNode?.(app, world, node, act);
}

/** Options that are called what they are. @param {string[]} names @returns {[string, string][]} */
const plain = (names) => names.map((name) => [name, name]);

/** @param {() => void} submit it asks for what is filled in by then, for the last of it may not be drawn yet @param {unknown} body */
function form(submit, body) {
  const send = (/** @type {Event} */ event) => {
    event.preventDefault();
    submit();
  };
  return html`<form class="form" @submit=${send}>${body}</form>`;
}

/** @param {import("./state.js").Step | null} step @param {CommandActs} act */
function giveIf(step, act) {
  if (step !== null) act.give(step);
}

/**
 * @param {App} app @param {CommandActs} act @param {string} name @param {string} label
 * @param {[string, string][]} options
 */
function select(app, act, name, label, options) {
  const chosen = app.command.fields[name] ?? options[0][0];
  return html`<span class="field">
    <label class="muted" for="command-${name}">${label}</label>
    <select id="command-${name}" @change=${(/** @type {Event} */ event) => act.fill(name, typed(event))}>
      ${options.map(([value, text]) => html`<option value=${value} ?selected=${value === chosen}>${text}</option>`)}
    </select>
  </span>`;
}

/** @param {App} app @param {CommandActs} act @param {string} name @param {string} label @param {string} usual */
function number(app, act, name, label, usual) {
  return html`<span class="field" title=${said.settingHints[name] ?? nothing}>
    <label class="muted" for="command-${name}">${label}</label>
    <input id="command-${name}" type="number" min="1" placeholder=${usual || said.asItIs}
      .value=${app.command.fields[name] ?? usual} @input=${(/** @type {Event} */ event) => act.fill(name, typed(event))} />
  </span>`;
}

/** @param {App} app @param {World} world @param {string} node @param {CommandActs} act */
function propose(app, world, node, act) {
  const value = app.command.fields.value ?? said.valueHint;
  return form(
    () => {
      const { value: wish = said.valueHint, instance } = act.now().command.fields;
      if (wish.trim() !== "") act.give(proposeStep(node, wish, instance));
    },
    html`
      <span class="field wide">
        <label class="muted" for="command-value">${said.value}</label>
        <input id="command-value" type="text" maxlength="200" autocomplete="off" aria-invalid=${value.trim() === ""} .value=${value}
          @focus=${(/** @type {Event} */ event) => /** @type {HTMLInputElement} */ (event.target).select()} @input=${(/** @type {Event} */ event) => act.fill("value", typed(event))} />
      </span>
      ${world.kind === "sandbox"
        ? nothing
        : select(app, act, "instance", said.instance, [
            ["", said.instanceCurrent],
            ["new", said.instanceNew],
            ...plain(world.instances),
          ])}
      <button class="primary">${said.give}</button>
      ${value.trim() === "" ? html`<p class="small wide" role="alert">${said.valueNeeded}</p>` : nothing}
    `,
  );
}

/** @param {App} app @param {World} world @param {CommandActs} act */
function partition(app, world, act) {
  const step = (/** @type {App} */ now) => partitionStep(now.picked, world.members);
  const other = world.members.filter((node) => !app.picked.includes(node));
  return form(
    () => giveIf(step(act.now()), act),
    html`
      ${marks(app, world, act, said.sides)}
      <p class="sides">${said.sidesAre(world.members.filter((node) => app.picked.includes(node)), other)}</p>
      <button class="primary" ?disabled=${step(app) === null}>${said.split}</button>
    `,
  );
}

/** @param {App} app @param {World} world @param {CommandActs} act */
function cut(app, world, act) {
  const endsOf = (/** @type {App} */ now) => world.members.filter((node) => now.picked.includes(node));
  const ends = endsOf(app);
  return form(
    () => giveIf(cutStep(endsOf(act.now())), act),
    html`
      ${marks(app, world, act, said.ends)}
      <p class="sides">${said.endsAre(ends)}</p>
      <button class="primary" ?disabled=${cutStep(ends) === null}>${said.cutIt}</button>
    `,
  );
}

/** Mark nodes, as Shift and a digit do. @param {App} app @param {World} world @param {CommandActs} act @param {string} how */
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
  const { fields } = app.command;
  const rules = RULES.filter((verb) => world.knows(verb));
  const verbOf = (/** @type {Record<string, string | undefined>} */ filled) => rules.find((one) => one === filled.rule) ?? rules[0];
  const verb = verbOf(fields);
  const nodes = plain(world.members);
  return form(
    () => {
      const filled = act.now().command.fields;
      const chosen = verbOf(filled);
      act.give(ruleStep(chosen, filled, freeName(chosen, world.faults.map((fault) => fault.name))));
    },
    html`
      ${select(app, act, "rule", said.what, rules.map((one) => [one, said.rules[one]]))}
      ${select(app, act, "kinds", said.kinds, [["", said.anyKind], ...plain(MESSAGE_KINDS)])}
      ${select(app, act, "from", said.from, [["", said.anyone], ...nodes])} ${select(app, act, "to", said.to, [["", said.anyone], ...nodes])}
      ${["drop", "duplicate", "reorder"].includes(verb) ? number(app, act, "percent", said.percent, "100") : nothing}
      ${["delay", "reorder"].includes(verb) ? number(app, act, "delay_ms", said.delay, "50") : nothing}
      <button class="primary">${said.give}</button>
    `,
  );
}

/** @param {App} _app @param {World} world @param {CommandActs} act */
function release(_app, world, act) {
  if (world.faults.length === 0) return html`<p class="small muted">${said.nothingInForce}</p>`;
  return html`
    <ul class="plain form">
      ${world.faults.map(
        ({ name, text, held }) => html`<li>
          <button @click=${() => act.give(held ? { release: { name } } : { heal: [name] })}>${held ? said.releaseOne(name) : said.healOne(name)}</button>
          ${held ? html`<button @click=${() => act.give({ release: { name, first: 1 } })}>${said.releaseFirst(name)}</button>` : nothing}
          <span class="small muted">${text}</span>
        </li>`,
      )}
    </ul>
  `;
}

/** @param {App} _app @param {World} world @param {string} node @param {CommandActs} act */
function disk(_app, world, node, act) {
  return html`
    <ul class="plain form">
      ${DISK_FAULTS.map(
        (fault) => html`<li>
          <button @click=${() => order({ disk_fault: { node, fault } }, world, act)}>${said.diskFaults[fault]}</button>
          <span class="small muted">${said.diskFaultHints[fault]}</span>
        </li>`,
      )}
    </ul>
  `;
}

/** Settings, each as it is unless it is filled in. @param {App} app @param {World} _world @param {CommandActs} act */
function configure(app, _world, act) {
  const send = () => {
    const step = configureStep(act.now().command.fields);
    if (step === null) return;
    act.give(step);
    // They are in force now: the next change begins with none of them.
    for (const [name] of SETTINGS) act.fill(name, "");
  };
  return form(
    send,
    html`
      <p class="small muted wide">${said.configureHow}</p>
      ${SETTINGS.map(([name, options]) =>
        options === "number"
          ? number(app, act, name, said.settings[name], "")
          : select(app, act, name, said.settings[name], [["", said.asItIs], ...options.map((one) => /** @type {[string, string]} */ ([one, said.settingOptions[one]]))]),
      )}
      <button class="primary" ?disabled=${configureStep(app.command.fields) === null}>${said.give}</button>
    `,
  );
}

/** @param {App} app @param {World} _world @param {string} node @param {CommandActs} act */
function failpoint(app, _world, node, act) {
  return form(
    () => {
      const { point = FAILPOINTS[0], kind, crash } = act.now().command.fields;
      act.give({ failpoint: { node, point, ...(kind ? { kind } : {}), ...(crash === "power" ? { power: true } : {}) } });
    },
    html`
      ${select(app, act, "point", said.point, FAILPOINTS.map((point) => [point, said.failpoints[point]]))}
      ${select(app, act, "kind", said.kinds, [["", said.anyKind], ...plain(MESSAGE_KINDS)])}
      ${select(app, act, "crash", said.crash, [["kill", said.crashes.kill], ["power", said.crashes.power]])}
      <button class="primary">${said.give}</button>
    `,
  );
}
