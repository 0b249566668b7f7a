// The light or dark theme. It follows the system until the user chooses one.

import { kept } from "../utils/storage.js";

const dark = matchMedia("(prefers-color-scheme: dark)");

/** @returns {"light" | "dark"} */
export function firstTheme() {
  const chosen = kept("localStorage", "theme");
  return chosen === "light" || chosen === "dark" ? chosen : dark.matches ? "dark" : "light";
}

/** Call `wear` when the system's theme changes, unless the user has chosen one. @param {(theme: "light" | "dark") => void} wear */
export function followSystem(wear) {
  dark.addEventListener("change", () => {
    if (kept("localStorage", "theme") === null) wear(firstTheme());
  });
}
