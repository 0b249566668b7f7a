// The page's error message, and the notice that the site has a new version.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */

import { prose } from "../utils/prose.js";
import { reloadPage, retryButton } from "../utils/retry.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { words } from "../words.js";

/** @param {App} app @param {Acts} [acts] if given, the card has a button that closes it */
export function errorCard(app, acts) {
  const { trouble, retry } = app;
  if (trouble === null) return nothing;
  const close = () => acts?.update((now) => ({ ...now, trouble: null }));
  return html`<div class="card trouble row">
    <p role="alert">${prose(trouble)}</p>
    ${retry?.trouble === trouble ? retryButton(app, retry.run) : nothing}
    ${acts ? html`<button class="link" data-action="close-error" @click=${close}>${words.close}</button>` : nothing}
  </div>`;
}

/** @param {App} app @param {Acts} acts */
export function newVersionNotice({ newVersion, sandbox, source }, acts) {
  if (newVersion !== "offered") return nothing;
  const dismiss = () => acts.update((now) => ({ ...now, newVersion: "dismissed" }));
  return html`<div class="card new-version row" role="status">
    <p>
      ${words.newVersion} ${sandbox.branches.length > 1 ? words.reloadClosesBranches : nothing}
      ${source?.kind === "file" ? words.reloadClosesFile : nothing}
    </p>
    <button class="primary" @click=${reloadPage}>${words.reload}</button>
    <button @click=${dismiss}>${words.notNow}</button>
  </div>`;
}
