// Glossary terms in captions. A term is explained on hover, on keyboard focus and on tap.

import { html } from "../vendor/lit-html/lit-html.js";
import { skippedTerms, splitAtTerms } from "./glossary.js";
import { tooltipActs } from "./tooltip.js";

/**
 * Mark the first occurrence of each glossary term in a text.
 * @param {string} text
 * @param {Set<string>} [marked] terms to skip; pass one set for all the pieces of a caption
 * @returns {unknown[]} content for a template
 */
export function withTerms(text, marked = skippedTerms(false)) {
  return splitAtTerms(text, marked).map(({ text: piece, entry }) => {
    if (entry === undefined) return piece;
    const { show, leave, hide } = tooltipActs(entry);
    return html`<span class="term" tabindex="0" aria-description=${entry.meaning} @pointermove=${show} @click=${show}
      @focus=${show} @pointerleave=${leave} @blur=${hide}>${piece}</span>`;
  });
}
