// What the share sheet remembers. No imports: the page's state reads this first.

/** @typedef {{text: string, source: unknown, cursor: number, instance: number}} Link an address, and the moment that it leads to */

export const SHARE_FIRST = {
  whole: false, // whether a picture shows the whole run, not only what is in sight
  /** @type {string | null} */ busy: null, // what is being made
  /** @type {string | null} */ done: null, // what was made, or why it could not be
  failed: false, // whether `done` says why not
  /** @type {Link | null} */ link: null, // once asked for
};
/** @typedef {typeof SHARE_FIRST} Share */
