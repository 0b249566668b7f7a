/** Ranks the sections in Zensical's `search.json` for a query. A section need not have every word. */
import MiniSearch from "../vendor/minisearch/minisearch.js";
import { stemmer } from "../vendor/stemmer/stemmer.js";

/**
 * @typedef {{ location: string, title: string, path: string[], text: string }} Section
 * @typedef {Section & { stems: string[], hasAllWords: boolean }} Result
 *   `stems` are those of the section's words that matched.
 */

const RESULT_LIMIT_COUNT = 50;
const WORD_BREAK = /[^\p{L}\p{N}.]+/u;

/** @type {import("minisearch").SearchOptions} */
const MATCHING = {
  processTerm: stemmer,
  boost: { title: 2 },
  // The changelog mentions every topic, but the other pages describe the current release.
  boostDocument: (_id, _stem, stored) => (String(stored?.location).startsWith("changelog.") ? 0.5 : 1),
  prefix: (stem) => stem.length > 2,
  // One wrong letter in a short word usually makes another word.
  fuzzy: (stem) => (stem.length > 4 ? 0.2 : false),
};

export class SearchIndex {
  /** @param {{ config: { separator: string }, items: Section[] }} file the contents of `search.json` */
  constructor({ config, items }) {
    this.separator = new RegExp(config.separator);
    this.sections = items.map((item, id) => ({
      id,
      location: item.location,
      title: plainText(item.title),
      path: item.path.map(plainText),
      text: plainText(item.text),
    }));
    /** @type {Map<string, string>} Stemming each word only once makes indexing faster. */
    const stems = new Map();
    this.index = new MiniSearch({
      fields: ["title", "path", "text"],
      storeFields: ["location"],
      tokenize: (text) => this.words(text),
      processTerm: (word) => {
        if (!stems.has(word)) stems.set(word, stemmer(word));
        return stems.get(word);
      },
      searchOptions: MATCHING,
    });
  }

  /** Index the sections in small batches, so that the reader can type meanwhile. */
  async build() {
    await this.index.addAllAsync(this.sections, { chunkSize: 100 });
  }

  /**
   * Return a text's words in lower case, without the function words that zensical.yml lists.
   * @param {string} text
   */
  words(text) {
    return text
      .split(this.separator)
      .flatMap((part) => part.toLowerCase().split(WORD_BREAK))
      .filter(Boolean);
  }

  /** @param {string} query @returns {Result[]} the best result first */
  search(query) {
    const words = this.words(query);
    const stemCount = new Set(words.map(stemmer)).size;
    const typed = query.trim().toLowerCase();
    const matches = this.index.search(query).map((match) => {
      const section = this.sections[match.id];
      const hasAllWords = match.queryTerms.length === stemCount;
      return { ...section, stems: match.terms, hasAllWords, exactness: this.exactness(section, typed, words) };
    });
    // The sort is stable, so equally exact matches stay in the order of their scores.
    matches.sort((a, b) => b.exactness - a.exactness || Number(b.hasAllWords) - Number(a.hasAllWords));
    return matches.slice(0, RESULT_LIMIT_COUNT);
  }

  /**
   * Rate how literally a section matches. Scores ignore word order and punctuation, so they cannot
   * tell a name such as `--timeout-ms` from its words.
   * @param {Section} section @param {string} typed @param {string[]} words
   */
  exactness(section, typed, words) {
    const title = section.title.toLowerCase();
    const titleWords = this.words(section.title);
    const isTitle = title === typed || titleWords.join(" ") === words.join(" ");
    if (isTitle && section.path[0] === "Glossary") return title === typed ? 5 : 4;
    if (title === typed) return 3;
    if (words.every((word) => titleWords.some((titleWord) => titleWord.startsWith(word)))) return 2;
    return hasPhrase(section.text.toLowerCase(), typed) ? 1 : 0;
  }
}

/**
 * Return whether a phrase is in a text, starting at the beginning of a word.
 * @param {string} text @param {string} phrase
 */
function hasPhrase(text, phrase) {
  const textsBefore = text.split(phrase).slice(0, -1);
  return textsBefore.some((before) => !/\w/.test(before.slice(-1)));
}

/** @param {string} markup */
function plainText(markup) {
  const spaced = markup.replace(/<\/(?:p|li|pre)>/g, "$& ");
  // Most titles have no markup, and thousands of calls to the parser would delay the first result.
  const text = /[<&]/.test(spaced) ? new DOMParser().parseFromString(spaced, "text/html").body.textContent : spaced;
  return text.replace(/\s+/g, " ").trim();
}
