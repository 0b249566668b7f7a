// The button beside an error that a file could not be loaded.

import { html } from "../vendor/lit-html/lit-html.js";
import { words } from "../words.js";

/** The open page is in the URL, and the student's code and progress are in the browser's storage. */
export const reloadPage = () => location.reload();

/**
 * Offer another try. After an update of the site, the old files are gone, so only a reload can help.
 * @param {import("../state/app.js").App} app @param {() => void} retry
 */
export function retryButton({ newVersion }, retry) {
  return newVersion === null
    ? html`<button data-action="retry" @click=${retry}>${words.tryAgain}</button>`
    : html`<button data-action="reload" @click=${reloadPage}>${words.reload}</button>`;
}
