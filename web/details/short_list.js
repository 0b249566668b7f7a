// A list whose later items are collapsed.

import { html, nothing } from "../vendor/lit-html/lit-html.js";

/**
 * @param {unknown[]} items each an `li` element @param {number} shownCount
 * @param {(count: number) => string} label of the control that expands the other items
 */
export function shortList(items, shownCount, label) {
  const others = items.slice(shownCount);
  const collapsed = html`<details>
    <summary class="small muted">${label(others.length)}</summary>
    <ul class="plain">${others}</ul>
  </details>`;
  return html`<div>
    <ul class="plain">${items.slice(0, shownCount)}</ul>
    ${others.length === 0 ? nothing : collapsed}
  </div>`;
}
