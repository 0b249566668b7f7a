// The script of questions.html. It only applies the user's theme.

import { firstTheme, followSystem } from "./app/theme.js";

/** @param {"light" | "dark"} theme */
function applyTheme(theme) {
  document.documentElement.dataset.theme = theme;
}

applyTheme(firstTheme());
followSystem(applyTheme);
