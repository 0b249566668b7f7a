// Renders a caption's parts. Proposed values are underlined in their colour, so that a user's text cannot pass for ours.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {Part} from "./key_moments/captions.js" */

import { skippedTerms } from "../learn/glossary.js";
import { withTerms } from "../learn/terms.js";
import { MAX_BATCH_CHARS, shortText, styleOf } from "../log/values.js";
import { html } from "../vendor/lit-html/lit-html.js";

const MAX_VALUE_CHARS = 24;

/** @param {Timeline} timeline */
const maxCharsOf = (timeline) => (timeline.multi ? MAX_BATCH_CHARS : MAX_VALUE_CHARS);

/** Render a caption, with its glossary terms marked. @param {Timeline} timeline @param {Part[]} parts */
export function styledParts(timeline, parts) {
  const marked = skippedTerms(timeline.multi !== null, timeline.quorums !== null);
  return parts.map((part) =>
    typeof part === "string" ? withTerms(part, marked) : styledValue(timeline, part.value, maxCharsOf(timeline)),
  );
}

/** Return a caption as plain text. @param {Timeline} timeline @param {Part[]} parts */
export function plainParts(timeline, parts) {
  return parts.map((part) => (typeof part === "string" ? part : shortText(part.value, maxCharsOf(timeline)))).join("");
}

/**
 * @param {Timeline} timeline
 * @param {import("../log/types.d.ts").Value} value
 * @param {number} maxChars a longer value is shortened
 */
export function styledValue(timeline, value, maxChars) {
  return html`<span class="value uv${styleOf(timeline.values, value).index}">${shortText(value, maxChars)}</span>`;
}
