// The scenario steps that both the controls and the solutions of challenges build.

/** @import {Step} from "../state/command.js" */

/**
 * @param {string} at @param {string} value
 * @param {string} [instance] the current one when left out
 * @returns {Step}
 */
export function proposeStep(at, value, instance) {
  return { propose: { at, value, background: true, ...(instance ? { instance } : {}) } };
}

/** @param {string} name the fault @param {string} kind @param {string} sender @param {number} count @returns {Step} */
export function releaseStep(name, kind, sender, count) {
  return { release: { name, first: count, kinds: [kind], from: [sender] } };
}
