// The key-value store of one node as of the current moment: a table, and a summary in one line.

/** @import {App} from "../../state/app.js" */
/** @import {Acts} from "../../state/actions.js" */
/** @import {Timeline} from "../../log/timeline.js" */

import { typed } from "../../utils/field.js";
import { html, nothing } from "../../vendor/lit-html/lit-html.js";
import { selectSlot } from "../picker.js";
import { stateAt } from "../../log/timeline.js";
import { reachedInWords, slotName } from "../../log/slots.js";
import { UNKNOWN_SLOT } from "./earlier_store.js";
import { shown } from "./labels.js";
import { momentOf, viewOf } from "./moment.js";
import { operationWords as words } from "./words.js";

const MAX_ROW_COUNT = 8;
const MAX_PAIR_COUNT = 2;

/** A store is in its node's memory, so a crash destroys it. @param {App} app @param {string} node */
const isDown = (app, node) =>
  stateAt(/** @type {Timeline} */ (app.timeline), app.cursor).nodes[node]?.status === "down";

/**
 * Return the node whose store is shown: the user's choice, or else the running node that has applied the most slots.
 * @param {App} app
 */
function nodeOf(app) {
  const { members } = /** @type {Timeline} */ (app.timeline);
  const { stores } = viewOf(app).run.log;
  const chosen = [app.node, app.operations.storeNode].find((node) => node !== null && members.includes(node));
  const running = members.filter((node) => !isDown(app, node));
  const candidates = running.length > 0 ? running : members;
  return chosen ?? stores.furthestAt(momentOf(app), candidates) ?? candidates[0] ?? "";
}

/** Render a line such as `store at n2: x = 2`, which begins with the key that was written last. @param {App} app */
export function storeLine(app) {
  const { stores } = viewOf(app).run.log;
  const [node, moment] = [nodeOf(app), momentOf(app)];
  const earlier = stores.earlierAheadOf(node, moment);
  const model = (earlier ?? stores.at(node, moment))?.model;
  if (model === undefined || model.isLost || (model.isPartial && model.entries.size === 0)) return nothing;
  const { entries, lastKey } = model;
  const keys = new Set(entries.size > MAX_PAIR_COUNT && lastKey !== null && entries.has(lastKey) ? [lastKey] : []);
  for (const key of entries.keys()) {
    if (keys.size === MAX_PAIR_COUNT) break;
    keys.add(key);
  }
  const pairs = [...keys]
    .map((key) => `${shown(entries.get(key)?.name ?? "")} = ${shown(entries.get(key)?.value ?? "?")}`)
    .join(", ");
  const more = (earlier?.keyCount ?? entries.size) - keys.size;
  let text = words.storeLine(node, pairs, more);
  if (earlier !== null) text = words.earlierStoreLine(pairs, more);
  else if (isDown(app, node)) text = words.storeLine(words.beforeCrash(node), pairs, more);
  else if (entries.size === 0 && stores.isBehindDisk(node, moment)) text = words.notRebuilt(node);
  return html`<span class="store-line"><span>${text}</span></span>`;
}

/** @param {App} app @param {Acts} acts */
export function storeTable(app, acts) {
  const { run } = viewOf(app);
  const [node, moment] = [nodeOf(app), momentOf(app)];
  const earlier = run.log.stores.earlierAheadOf(node, moment);
  const store = earlier ?? run.log.stores.at(node, moment);
  const size = store?.model.entries.size ?? 0;
  const isSearchable = size > MAX_ROW_COUNT;
  const filter = isSearchable ? app.operations.keyFilter : "";
  const matches = [...(store?.model.entries.values() ?? [])].filter(({ name }) => name.includes(filter));
  const pageCount = Math.ceil(matches.length / MAX_ROW_COUNT);
  const { keyPage } = app.operations;
  // The store shrinks when keys are deleted or the cursor moves back.
  const page = Math.max(Math.min(keyPage, pageCount - 1), 0);
  const skippedCount = page * MAX_ROW_COUNT;
  const rows = matches.toReversed().slice(skippedCount, skippedCount + MAX_ROW_COUNT);
  const hasLeases = rows.some(({ lease }) => lease !== "");
  const leaseOf = (/** @type {string} */ id) =>
    id === "" ? "" : words.leaseOf(shown(id, 16), store?.model.leases.get(id)?.ttlS ?? 0);
  const mayDiffer = run.findings.some(
    ({ at, entry }) => at <= moment && (entry?.rule === "L2" || entry?.rule === "L3"),
  );
  /** @param {Partial<App["operations"]>} part */
  const set = (part) => acts.update((now) => ({ ...now, operations: { ...now.operations, ...part } }));
  const choose = (/** @type {Event} */ event) => {
    set({ storeNode: typed(event) });
    // A node that is selected on the ring would override the choice.
    acts.update((now) => (now.node === null ? now : { ...now, node: null, filter: { ...now.filter, node: "" } }));
  };
  const summary =
    store === null
      ? words.nothingApplied(node)
      : store.model.isLost
        ? words.lost
        : store.slot === 0
          ? words.emptyStore
          : words.storeSize(reachedInWords(store.slot), earlier?.keyCount ?? size);
  const search = isSearchable
    ? html`<input type="search" maxlength="80" placeholder=${words.findKey} aria-label=${words.findKey} .value=${filter}
      @input=${(/** @type {Event} */ event) => set({ keyFilter: typed(event), keyPage: 0 })} />`
    : nothing;
  /** @param {number} to @param {string} label @param {string} sign */
  const pageButton = (to, label, sign) => {
    const exists = to >= 0 && to < pageCount;
    return html`<button aria-label=${label} title=${label} aria-disabled=${!exists}
      @click=${() => exists && set({ keyPage: to })}>${sign}</button>`;
  };
  const pager = html`<div class="operations-head store-pages">
    ${pageButton(page - 1, words.newerKeys, "‹")} ${pageButton(page + 1, words.olderKeys, "›")}
    <span class="small muted">${words.keyRange(skippedCount + 1, skippedCount + rows.length, matches.length)}</span>
  </div>`;
  const headings = [words.key, words.value, words.writtenIn].map((text) => html`<th scope="col">${text}</th>`);
  const leaseHeading = hasLeases ? html`<th scope="col">${words.lease}</th>` : nothing;
  const slotLink = (/** @type {number} */ slot) =>
    slot === UNKNOWN_SLOT
      ? html`<span class="muted">${words.beforeRun}</span>`
      : html`<button class="link" @click=${() => void selectSlot(acts, slot)}>${slotName(slot)}</button>`;
  const entries = rows.map(
    ({ name, value, slot, lease }) => html`<tr>
      <th scope="row">${shown(name, Infinity)}</th>
      <td>${value === null ? html`<i class="muted">${words.unknownValue}</i>` : shown(value, Infinity)}</td>
      <td>${slotLink(slot)}</td>
      ${hasLeases ? html`<td>${leaseOf(lease)}</td>` : nothing}
    </tr>`,
  );
  const table = html`<table aria-label="${words.store} ${node}">
    <thead><tr>${headings}${leaseHeading}</tr></thead>
    <tbody>
      ${entries}
    </tbody>
  </table>`;
  return html`
    <div class="store">
      <div class="operations-head">
        <h3><label for="store-node">${words.store}</label></h3>
        <select id="store-node" @change=${choose}>
          ${app.timeline?.members.map((one) => html`<option .selected=${one === node}>${one}</option>`)}
        </select>
        <span class="muted">${summary}</span>
        ${search}
      </div>
      ${rows.length === 0 ? nothing : table}
      ${pageCount > 1 ? pager : nothing}
      ${[
        earlier !== null && words.earlierStore(node),
        earlier === null && store !== null && isDown(app, node) && words.downStore(node),
        earlier === null && run.log.stores.isBehindDisk(node, moment) && words.behindDisk(node),
        isSearchable && rows.length === 0 && words.noMatch,
        store?.model.isPartial && words.partial,
        store?.model.isPartial && app.mode === "live" && words.listAllKeys,
        mayDiffer && store?.model.isLost === false && words.computed,
      ].map((note) => (note ? html`<p class="small muted">${note}</p>` : nothing))}
    </div>
  `;
}
