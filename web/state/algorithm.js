// The state of the algorithm panel. It has no imports, because app.js imports it.

/** @typedef {"1a" | "1b" | "2a" | "2b" | "learn" | "restart"} Rule */
/** @typedef {{name: string, where: string, line: number, source: string}} Handler */
/**
 * @typedef {{name: string, rules: Rule[], clauses: Partial<Record<Rule, string>>, change: string, where: string | null, diff: ["same" | "add" | "del", string][]}} Bug a broken variant, and the clauses that it contradicts
 */
/**
 * @typedef {{rules: Record<Rule, Handler[]>, variants: Bug[], multi_variants: Bug[]}} Sources the content of algorithm.json
 */

/** @type {Rule[]} */
export const RULES = ["1a", "1b", "2a", "2b", "learn", "restart"];

export const ALGORITHM_FIRST = {
  /** @type {boolean | null} */ open: null, // null until the user toggles the panel in this tab
  /** @type {Rule | "all" | null} */ dialog: null, // the dialog shows the Python source of a rule, or all rules
  /** @type {Sources | null} */ sources: null, // null until algorithm.json is loaded
  /** @type {string | null} */ error: null, // why algorithm.json could not be loaded
};
/** @typedef {typeof ALGORITHM_FIRST} Algorithm */
