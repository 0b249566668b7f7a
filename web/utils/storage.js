// Access to web storage. A browser that blocks site data throws on access, so values that cannot be stored
// are kept in memory while the page is open.

/** @type {Map<string, string>} */
const here = new Map();
// Another tab has stored a newer value.
globalThis.addEventListener?.("storage", ({ key }) => here.delete(key ?? ""));

/** @typedef {"localStorage" | "sessionStorage"} Where shared by all visits, or private to this tab */

/** @param {Where} where @param {string} name @param {string} text */
export function keep(where, name, text) {
  here.set(name, text);
  try {
    window[where].setItem(name, text);
    // A suspended tab misses storage events, so a copy could hide another tab's newer value.
    here.delete(name);
  } catch {
    // The copy in memory lasts until the page is closed.
  }
}

/** @param {Where} where @param {string} name @returns {string | null} */
export function kept(where, name) {
  const text = here.get(name);
  if (text !== undefined) return text;
  try {
    return window[where].getItem(name);
  } catch {
    return null;
  }
}

/** Remove every entry whose name matches. @param {Where} where @param {RegExp} pattern */
export function forget(where, pattern) {
  for (const name of here.keys()) if (pattern.test(name)) here.delete(name);
  try {
    for (const name of Object.keys(window[where])) if (pattern.test(name)) window[where].removeItem(name);
  } catch {
    // Nothing was stored.
  }
}
