// The drafts that a button has replaced in an editor. The browser keeps them, so that the student can restore them.

import { keep, kept } from "../utils/storage.js";

/** Beyond this number for one editor, the oldest draft is dropped. */
const MAX_DRAFT_COUNT = 20;

/** "Reset progress" deletes the entries that start with `code-`. @param {string} key identifies the editor */
const nameOf = (key) => `code-replaced-${key}`;

/** List an editor's replaced drafts, newest first. @param {string} key @returns {string[]} */
export function replacedDrafts(key) {
  try {
    return JSON.parse(kept("localStorage", nameOf(key)) ?? "[]").filter(
      (/** @type {unknown} */ draft) => typeof draft === "string",
    );
  } catch {
    // The entry is damaged.
    return [];
  }
}

/** Store a draft that is about to be replaced. @param {string} key @param {string} draft */
export function recordReplacedDraft(key, draft) {
  const others = replacedDrafts(key).filter((other) => other !== draft);
  keep("localStorage", nameOf(key), JSON.stringify([draft, ...others].slice(0, MAX_DRAFT_COUNT)));
}
