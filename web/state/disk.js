// The state of the disk panel.

/**
 * @typedef {object} Listing a page of a real disk; see docs/reference/stored-formats.md
 * @property {number} earlier_count
 * @property {{file: string, number: number | null, status: string, text: string, raw: string}[]} records
 * @property {string[]} restart
 */

export const DISK_FIRST = {
  /** @type {string | null} */ node: null, // whose disk the user has opened
  /** @type {string | null} */ scene: null, // the guide's scene in which the user opened or closed it
  page: 0, // 0 has the newest records
  // The server's reply about the real disk; null while the panel follows the playback.
  /** @type {{sentence: string, disk?: Listing} | null} */ real: null,
  isRaw: false, // whether the real disk's lines are shown as they are stored
};
