// The state of the command controls: the open form, and the outcomes of recent commands.

/** @typedef {Record<string, any>} Step one step of a scenario, as defined in docs/reference/scenario-format.md */

/**
 * @typedef {object} Sent a command that was given
 * @property {number} id
 * @property {Step} step
 * @property {string} text the command in words
 * @property {string | null} afterEvent the ID of a live cluster's newest event when it was given
 * @property {"pending" | "started" | "done" | "refused"} state "started": the command goes on in the background, and only the log shows its result
 * @property {string} answer the reply of the server or the sandbox
 */

/** @typedef {{from: [number, number], to: [number, number], side: string[]}} Line a dragged line in the ring's pixels, and the nodes on one side of it */

/**
 * @typedef {object} Commanding
 * @property {string | null} form the verb whose form is open
 * @property {Record<string, string>} fields the form's values, by name
 * @property {{step: Step, text: string} | null} asking a command that needs confirmation, because it affects real containers
 * @property {Sent[]} sent the newest first
 * @property {number} writeCount how many puts and compare-and-swaps were given
 * @property {Line | null} line the line that is being dragged across the ring
 */

/** @type {Commanding} */
export const COMMAND_FIRST = { form: null, fields: {}, asking: null, sent: [], writeCount: 0, line: null };

/** The number of recent commands to keep. */
const KEPT = 6;

/** Open the form of a verb, or close it when it is open. @param {Commanding} now @param {string | null} form @returns {Commanding} */
export function formToggled(now, form) {
  return { ...now, form: now.form === form ? null : form, asking: null };
}

/** @param {Commanding} now @param {string} name @param {string} value @returns {Commanding} */
export function filled(now, name, value) {
  return { ...now, fields: { ...now.fields, [name]: value } };
}

/** @param {Commanding} now @param {Pick<Sent, "id" | "step" | "text" | "afterEvent">} one @returns {Commanding} */
export function given(now, one) {
  const sent = /** @type {Sent} */ ({ ...one, state: "pending", answer: "" });
  const isWrite = "put" in one.step || "cas" in one.step;
  // A typed value is used once, so that the next proposal or write offers a new one.
  const fields = Object.fromEntries(Object.entries(now.fields).filter(([name]) => name !== "value" || !(isWrite || "propose" in one.step)));
  return { ...now, fields, writeCount: now.writeCount + Number(isWrite), asking: null, form: null, sent: [sent, ...now.sent].slice(0, KEPT) };
}

/** @param {Commanding} now @param {number} id @param {Sent["state"]} state @param {string} answer @returns {Commanding} */
export function answered(now, id, state, answer) {
  const sent = now.sent.map((one) => (one.id === id ? { ...one, state, answer } : one));
  return { ...now, sent };
}
