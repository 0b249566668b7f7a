// Access to web storage. A browser that blocks site data throws on access, so values are also kept in
// memory while the page is open.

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
