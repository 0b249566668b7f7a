// The query builder: a form that edits the query field by field.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {Query, Shape, Op, Link} from "./query.js" */

import { typed } from "../utils/field.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { words as base } from "../words.js";
import { KINDS } from "../log/messages.js";
import { ANSWERS, FATES, GROUPS, LINKS, formatQuery, parseQuery, withTerm } from "./query.js";
import { findWords as words } from "./words.js";

/** @type {Query} */
const EMPTY = { shapes: [{ kinds: [], terms: [] }], links: [] };
const ORDERED = /** @type {Op[]} */ ([":", "!=", "<", "<=", ">", ">="]);
const EQUAL = /** @type {Op[]} */ ([":", "!="]);

/**
 * @param {Timeline} timeline @param {Query | null} query the parsed text, or null if it is invalid
 * @param {(change: (query: Query) => Query) => void} edit applies a change to the current query
 */
export function queryForm(timeline, query, edit) {
  const { shapes, links } = query ?? EMPTY;
  const longer = () => edit((now) => ({ shapes: [...now.shapes, ...EMPTY.shapes], links: [...now.links, "then"] }));
  const shorter = () => edit((now) => ({ shapes: now.shapes.slice(0, -1), links: now.links.slice(0, -1) }));
  const join = (/** @type {number} */ place, /** @type {string} */ link) =>
    edit((now) => ({ ...now, links: replaced(now.links, place - 1, () => /** @type {Link} */ (link)) }));
  return html`
    <div class="find-form">
      ${shapes.map(
        (shape, place) => html`
          <fieldset>
            <legend>${words.messageNumber[place]}</legend>
            ${place === 0 ? nothing : choice(`find-link-${place}`, words.linkName, links[place - 1], choices(LINKS, words.links), (link) => join(place, link))}
            ${shapeFields(timeline, shape, place, (change) => edit((now) => ({ ...now, shapes: replaced(now.shapes, place, change) })))}
            ${place === 0 || place < shapes.length - 1 ? nothing : html`<button @click=${shorter}>${words.removeMessage}</button>`}
          </fieldset>
        `,
      )}
      ${shapes.length === 3 ? nothing : html`<button @click=${longer}>${words.addMessage}</button>`}
    </div>
  `;
}

/** @template T @param {T[]} all @param {number} place @param {(one: T) => T} change */
function replaced(all, place, change) {
  return all.map((one, index) => (index === place ? change(one) : one));
}

/** Apply a change from the form to the query text. An invalid text is replaced by a new query. @param {string} text @param {(query: Query) => Query} change */
export function edited(text, change) {
  return formatQuery(change(parseQuery(text).query ?? EMPTY));
}

/** @param {Timeline} timeline @param {Shape} shape @param {number} place @param {(change: (shape: Shape) => Shape) => void} set */
function shapeFields(timeline, shape, place, set) {
  const group = Object.keys(GROUPS).find((name) => GROUPS[name].join() === shape.kinds.join());
  const kind = group === "message" ? "" : (group ?? shape.kinds[0]);
  const kinds = choices(["request", "reply", ...KINDS], { ...base.kinds, ...timeline.multi?.words.kinds, ...words.groups }, words.anyKind);
  const setKind = (/** @type {string} */ value) => set((now) => ({ ...now, kinds: value === "" ? [] : (GROUPS[value] ?? [value]) }));
  const simple = (/** @type {string} */ field, /** @type {string} */ name, /** @type {[string, string][]} */ offered) => {
    const { value: own } = conditionOn(shape, field);
    // Keep the query's value as an option, even if the form does not normally offer it.
    const all = offered.some(([value]) => value === own) ? offered : [...offered, ...choices([own])];
    return choice(`find-${field}-${place}`, name, own, all, (value) => set((now) => withTerm(now, field, conditionOn(now, field).op, value)));
  };
  const nodes = choices(timeline.lanes, {}, words.any);
  return html`
    ${choice(`find-kind-${place}`, words.kind, kind, kinds, setKind)}
    ${simple("from", words.from, nodes)} ${simple("to", words.toNode, nodes)}
    ${compared(shape, "ballot", words.ballot, place, ORDERED, words.ballotHint, set)}
    ${compared(shape, "value", words.value, place, EQUAL, words.valueHint, set)}
    ${compared(shape, "reports", words.reported, place, EQUAL, words.valueHint, set)}
    ${simple("fate", words.fate, choices(FATES, words.fates, words.any))}
    ${simple("answer", words.answer, choices(ANSWERS, words.answers, words.any))}
  `;
}

/** Return a message pattern's condition on a field. @param {Shape} shape @param {string} field @returns {{op: Op, value: string}} */
function conditionOn({ terms }, field) {
  const term = terms.find((one) => one.field === field);
  return { op: term?.op ?? ":", value: term?.values.join(",") ?? "" };
}

/**
 * Pair values with their labels. If there is a label for "any", the first option omits the field.
 * @param {string[]} values @param {Record<string, string>} [labels] @param {string} [none] @returns {[string, string][]}
 */
function choices(values, labels = {}, none) {
  const all = values.map((value) => /** @type {[string, string]} */ ([value, labels[value] ?? value]));
  return none === undefined ? all : [["", none], ...all];
}

/** @param {string} id @param {string} name @param {string} now @param {[string, string][]} choices @param {(value: string) => void} set */
function choice(id, name, now, choices, set) {
  return html`<label for=${id}>${name}</label>
    <select id=${id} @change=${(/** @type {Event} */ event) => set(typed(event))}>
      ${choices.map(([value, text]) => html`<option value=${value} .selected=${value === now}>${text}</option>`)}
    </select>`;
}

/**
 * @param {Shape} shape @param {string} field @param {string} name @param {number} place @param {Op[]} ops @param {string} hint
 * @param {(change: (shape: Shape) => Shape) => void} set
 */
function compared(shape, field, name, place, ops, hint, set) {
  const id = `find-${field}-${place}`;
  const { op, value } = conditionOn(shape, field);
  return html`<label for=${id}>${name}</label>
    <span class="find-pair">
      <select
        aria-label="${name}, ${words.comparison}"
        @change=${(/** @type {Event} */ event) => value !== "" && set((now) => withTerm(now, field, /** @type {Op} */ (typed(event)), conditionOn(now, field).value))}
      >
        ${ops.map((one) => html`<option value=${one} .selected=${one === op}>${words.ops[one]}</option>`)}
      </select>
      <input
        id=${id}
        type="text"
        placeholder=${hint}
        .value=${value}
        @change=${(/** @type {Event} */ event) => {
          const select = /** @type {HTMLSelectElement} */ (/** @type {HTMLElement} */ (event.target).previousElementSibling);
          set((now) => withTerm(now, field, /** @type {Op} */ (select.value), typed(event).trim()));
        }}
      />
    </span>`;
}
