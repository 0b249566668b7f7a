/** One result of the manual's search: its title, its place in the manual, and an excerpt. */
import { html } from "../vendor/lit-html/lit-html.js";
import { stemmer } from "../vendor/stemmer/stemmer.js";

const EXCERPT_LENGTH = 240;
const LEAD_LENGTH = 40;
const WORD = /([\p{L}\p{N}]+(?:\.\d+)*)/u;

/**
 * @param {import("./search_index.js").Result} result
 * @param {{ id: string, href: string, isSelected: boolean }} option
 */
export function resultView({ title, path, text, stems }, { id, href, isSelected }) {
  return html`<li role="presentation">
    <a role="option" id=${id} href=${href} aria-selected=${isSelected} tabindex="-1">
      <h2>${marked(title, stems)}</h2>
      <small>${path.join(" / ")}</small>
      <p>${marked(excerpt(text, stems), stems)}</p>
    </a>
  </li>`;
}

/** @param {string} text @param {string[]} stems */
function marked(text, stems) {
  return text.split(WORD).map((part) => (stems.includes(stemmer(part)) ? html`<mark>${part}</mark>` : part));
}

/**
 * Return the part of a text that starts shortly before its first matching word.
 * @param {string} text @param {string[]} stems
 */
function excerpt(text, stems) {
  const parts = text.split(WORD);
  const first = parts.findIndex((part) => stems.includes(stemmer(part)));
  const offset = parts.slice(0, Math.max(first, 0)).join("").length;
  const start = offset > LEAD_LENGTH ? text.lastIndexOf(" ", offset - LEAD_LENGTH) + 1 : 0;
  const end = start + EXCERPT_LENGTH;
  return `${start > 0 ? "…" : ""}${text.slice(start, end)}${end < text.length ? "…" : ""}`;
}
