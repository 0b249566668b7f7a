// Renders text in which commands are between backticks.

import { html } from "../vendor/lit-html/lit-html.js";

/**
 * Render text with its backticked parts as code. The text is never parsed as HTML.
 * @param {string} text @returns {unknown}
 */
export function prose(text) {
  const parts = text.split("`");
  // With an unmatched backtick, show the text as it is.
  if (parts.length % 2 === 0) return text;
  return parts.map((part, at) => (at % 2 === 0 ? part : html`<code>${part}</code>`));
}
