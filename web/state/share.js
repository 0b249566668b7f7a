// The state of the export sheet. It has no imports, because app.js imports it.

/** @typedef {{text: string, source: unknown, cursor: number, instance: number}} Link a URL, and the moment that it opens */

export const SHARE_FIRST = {
  whole: false, // whether a picture shows the whole run, not only the visible part
  /** @type {string | null} */ busy: null, // the format that is being exported
  /** @type {string | null} */ done: null, // the result, or an error message
  failed: false, // whether `done` is an error message
  /** @type {Link | null} */ link: null, // null until requested
};
/** @typedef {typeof SHARE_FIRST} Share */
