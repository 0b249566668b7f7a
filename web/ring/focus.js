// Moves the keyboard focus into a menu that opens on the ring, and back to the node when the menu
// or the focused message disappears.

/** @import {App} from "../state/app.js" */

/** The menu's subject at the last drawing, and the node to which the focus returns. */
let opened = "";
let home = "";

/**
 * Call after each drawing.
 * @param {App} app @param {Element} ring @param {boolean} had whether the ring had the focus before the drawing
 */
export function keepFocus({ node, selected, timeline, command }, ring, had) {
  const menu = document.getElementById("at");
  const about = menu === null ? "" : `${node} ${selected}${command.form === "propose" ? " propose" : ""}`;
  if (menu !== null && about !== opened) {
    home = (selected < 0 ? node : timeline?.flight(selected).source) ?? "";
    // Focus the input only if the user opened the form, because it would swallow the shortcuts.
    const value = about === `${opened} propose` ? document.getElementById("command-value") : null;
    (value ?? menu).focus({ preventScroll: true });
  } else if ((had || about !== opened) && document.activeElement === document.body) {
    const nodes = [.../** @type {NodeListOf<SVGElement>} */ (ring.querySelectorAll(".node"))];
    (nodes.find(({ dataset }) => dataset.node === home) ?? nodes[0])?.focus({ preventScroll: true });
  }
  opened = about;
}
