// The keyboard's focus goes into a menu that opens on the ring, and back to
// its node when the menu, or the message that had the focus, is gone.

/** @import {App} from "../state.js" */

/** What the menu was about when the ring was drawn last, and whose it was. */
let opened = "";
let home = "";

/** After each drawing. @param {App} app @param {Element} ring @param {boolean} had whether the focus was on the ring before it */
export function keepFocus({ node, selected, timeline, command }, ring, had) {
  const menu = document.getElementById("at");
  const about = menu === null ? "" : `${node} ${selected}${command.form === "propose" ? " propose" : ""}`;
  if (menu !== null && about !== opened) {
    home = (selected < 0 ? node : timeline?.flight(selected).source) ?? "";
    // A form that nobody has asked for must not take the page's keys.
    const value = about === `${opened} propose` ? document.getElementById("command-value") : null;
    (value ?? menu).focus({ preventScroll: true });
  } else if ((had || about !== opened) && document.activeElement === document.body) {
    const nodes = [.../** @type {NodeListOf<SVGElement>} */ (ring.querySelectorAll(".node"))];
    (nodes.find(({ dataset }) => dataset.node === home) ?? nodes[0])?.focus({ preventScroll: true });
  }
  opened = about;
}
