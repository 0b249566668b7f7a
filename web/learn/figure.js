// The table in the lesson on persistence.

import { html } from "../vendor/lit-html/lit-html.js";
import { words } from "./words.js";

/** Render which writes survive a kill and a power loss. */
export function durable() {
  const { table } = words;
  return html`
    <table class="durable small">
      <caption>${table.title}</caption>
      <thead>
        <tr><th scope="col">${table.where}</th>${table.faults.map((fault) => html`<th scope="col">${fault}</th>`)}<th scope="col">${table.maySpeak}</th></tr>
      </thead>
      <tbody>
        ${table.rows.map(
          ({ where, kept, speak, here }) => html`<tr class=${here === undefined ? "" : "here"}>
            <th scope="row">${where}${here === undefined ? "" : html`<span class="muted">${here}</span>`}</th>
            ${[...kept, speak].map((yes, index) => html`<td class=${yes ? "good" : "bad"}>${yes ? "✓" : "✗"} ${table.marks[index < kept.length ? "kept" : "speak"][yes ? 0 : 1]}</td>`)}
          </tr>`,
        )}
      </tbody>
    </table>
  `;
}
