// The figure of the lesson on locks: what each client believes, beside what the store holds.

/** @import {App} from "../../state/app.js" */
/** @import {MultiLog} from "../log.js" */

import { html, nothing } from "../../vendor/lit-html/lit-html.js";
import { momentOf, viewOf } from "./moment.js";
import { operationWords } from "./words.js";

/**
 * @typedef {object} LockScene
 * @property {string} key the lock's key, whose value names the holder
 * @property {string} data the key that the lock protects
 * @property {Record<string, string>} clients what each of the two clients is doing, by its name
 * @property {boolean} showsTokens
 */

const words = operationWords.lock;

/**
 * Return the token of each client that believes that it holds a lock. A client believes that from the reply
 * to its transaction until it revokes its lease, or until a write with its token fails.
 * @param {MultiLog} log whose events are in memory @param {number} moment @param {string} key
 */
function believersAt(log, moment, key) {
  /** @type {Map<string, {token: number, lease: string}>} */
  const believers = new Map();
  for (const { start, end, status } of log.history.operations.filter((one) => one.end <= moment)) {
    const { op, lease, txn } = log.event(start);
    const [put, fence] = [txn?.then[0], txn?.comparisons[0]];
    if (status === "ok" && put?.key === key)
      believers.set(put.value, { token: log.event(end).revision, lease: put.lease });
    for (const [name, held] of believers) {
      const isRefused = status === "mismatch" && fence?.key === key && fence.expected === held.token;
      if (isRefused || (op === "revoke" && lease === held.lease)) believers.delete(name);
    }
  }
  return believers;
}

/** Return what the figure shows at a position. @param {MultiLog} log @param {number} moment @param {LockScene} scene */
export function lockAt(log, moment, { key, data, clients }) {
  const model = log.stores.at(log.stores.furthestAt(moment) ?? "", moment)?.model;
  const lock = model?.entries.get(key);
  const believers = believersAt(log, moment, key);
  return {
    holder: lock?.value ?? null,
    token: lock?.created ?? null,
    ttlS: model?.leases.get(lock?.lease ?? "")?.ttlS ?? null,
    value: model?.entries.get(data)?.value ?? null,
    clients: Object.keys(clients).map((name) => {
      const held = believers.get(name);
      return { name, token: held?.token ?? null, hasExpired: held !== undefined && !model?.leases.has(held.lease) };
    }),
  };
}

/** @param {App} app @param {LockScene} scene */
export function lockFigure(app, scene) {
  const { holder, token, ttlS, value, clients } = lockAt(viewOf(app).run.log, momentOf(app), scene);
  // A client has no colour, because the grid's colours identify values, whichever client wrote them.
  const badge = (/** @type {string} */ name) => html`<b class="lock-name">${name}</b>`;
  const tokenText = (/** @type {number | null} */ own) =>
    scene.showsTokens && own !== null ? html`<p>${words.token(own)}</p>` : nothing;
  const [first, second] = clients.map(
    ({
      name,
      token: own,
      hasExpired,
    }) => html`<div class="lock-client" data-client=${name} ?data-believes=${own !== null} ?data-expired=${hasExpired}>
      <p class="lock-title">${words.client} ${badge(name)}</p>
      <p class="lock-belief">${own === null ? words.holdsNothing : words.believes}</p>
      ${tokenText(own)} ${hasExpired ? html`<p class="lock-expired">${words.expired}</p>` : nothing}
      <p class="muted">${scene.clients[name]}</p>
    </div>`,
  );
  return html`<div class="lock-figure" role="group" aria-label=${words.label}>
    ${first}
    <div class="lock-store">
      <p class="lock-title">${words.store}</p>
      <p class="lock-holder">${holder === null ? words.free : html`${words.heldBy} ${badge(holder)}`}</p>
      ${tokenText(token)}
      <p>${ttlS === null ? words.noLease : words.lease(ttlS)}</p>
      <p class="lock-data">${scene.data} <b>${value}</b></p>
    </div>
    ${second}
  </div>`;
}
