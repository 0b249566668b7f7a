/** One result of the manual's search: its title, its place in the manual, and an excerpt. */
import { html } from "../vendor/lit-html/lit-html.js";
import { stemmer } from "../vendor/stemmer/stemmer.js";
import { phraseOffset } from "./search_index.js";

const EXCERPT_LENGTH = 240;
const LEAD_LENGTH = 40;
const WORD = /([\p{L}\p{N}]+(?:\.\d+)*)/u;

/**
 * @param {import("./search_index.js").Result} result
 * @param {{ id: string, href: string, isSelected: boolean, query: string }} option
 */
export function resultView({ title, path, text, stems }, { id, href, isSelected, query }) {
  return html`<li role="presentation">
    <a role="option" id=${id} href=${href} aria-selected=${isSelected} tabindex="-1">
      <h2>${marked(title, stems)}</h2>
      <small>${path.join(" / ")}</small>
      <p>${marked(excerpt(text, stems, query), stems)}</p>
    </a>
  </li>`;
}

/** @param {string} text @param {string[]} stems */
function marked(text, stems) {
  return text.split(WORD).map((part) => (stems.includes(stemmer(part)) ? html`<mark>${part}</mark>` : part));
}

/**
 * Return the part of a text that starts shortly before the query, or else before its first matching word.
 * @param {string} text @param {string[]} stems @param {string} query
 */
function excerpt(text, stems, query) {
  const literal = phraseOffset(text.toLowerCase(), query.trim().toLowerCase());
  const offset = literal ?? firstMatchOffset(text, stems);
  const start = offset > LEAD_LENGTH ? text.lastIndexOf(" ", offset - LEAD_LENGTH) + 1 : 0;
  const end = start + EXCERPT_LENGTH;
  return `${start > 0 ? "…" : ""}${text.slice(start, end)}${end < text.length ? "…" : ""}`;
}

/** @param {string} text @param {string[]} stems */
function firstMatchOffset(text, stems) {
  const parts = text.split(WORD);
  const first = parts.findIndex((part) => stems.includes(stemmer(part)));
  return parts.slice(0, Math.max(first, 0)).join("").length;
}
