// Builds recipes from the form for a new run, and from a story.

/** @import {App} from "../state/app.js" */
/** @import {Recipe} from "../state/sandbox.js" */

import { majority } from "../log/quorums.js";

/** The network conditions, as commands at the start of the run. @type {Record<string, any[]>} */
const CONDITIONS = {
  calm: [],
  lossy: [{ drop: { name: "lossy", percent: 10 } }],
  slow: [{ delay: { name: "slow", delay_ms: 5, delay_most_ms: 40 } }],
  doubled: [{ duplicate: { name: "doubled", percent: 20 } }],
};

export const CONDITION_NAMES = Object.keys(CONDITIONS);
export const SIZES = [3, 4, 5, 7, 9];
const SEED_MOST = 999_999;
/** The version in pyproject.toml. Only Multi-Paxos recipes name it, because single-decree runs never change. */
export const RELEASE = "3.1.0";

/** @param {Partial<Recipe>} part @returns {Recipe} */
export function recipe(part) {
  const version = part.protocol === "multi" ? { release: RELEASE } : {};
  return { v: 1, ...version, seed: 7, nodes: 5, variant: null, manual: false, scenario: null, settings: {}, commands: [], ...part };
}

/** Three nodes leave the most room for the replicated log. @param {Record<string, string>} form */
export const usualSize = (form) => (form.protocol === "multi" ? 3 : 5);

/** The form's fields for the quorum sizes of phase 1 and phase 2. An empty field stands for a majority. */
export const QUORUM_FIELDS = ["phase-1", "phase-2"];

/** Only correct single-decree Paxos takes quorum sizes. @param {Record<string, string>} form */
export const takesQuorums = (form) => form.protocol !== "multi" && !form.variant;

/** @param {Record<string, string>} form @returns {Recipe} */
export function recipeOfForm(form) {
  const seed = Math.min(Math.max(Number.parseInt(form.seed ?? "7", 10) || 0, 0), SEED_MOST);
  const manual = form.manual === "yes";
  const conditions = manual ? [] : (CONDITIONS[form.conditions ?? "calm"] ?? []);
  const isMulti = form.protocol === "multi";
  const nodes = SIZES.includes(Number(form.nodes)) ? Number(form.nodes) : usualSize(form);
  const hasSizes = takesQuorums(form) && QUORUM_FIELDS.some((name) => form[name]);
  return recipe({
    ...(isMulti ? { protocol: "multi" } : {}),
    ...(hasSizes ? { quorums: QUORUM_FIELDS.map((name) => Number(form[name] || majority(nodes))) } : {}),
    seed,
    nodes,
    variant: form.variant ? form.variant : null,
    manual,
    settings: !isMulti && form.scheme && form.scheme !== "rounds" ? { number_scheme: form.scheme } : {},
    commands: conditions.map((step) => ({ after: 0, do: step })),
  });
}

/**
 * Return the recipe of the current run, or null if the sandbox cannot reproduce it.
 * @param {App} app @returns {Recipe | null}
 */
export function recipeOf({ source, stories, recipe: known }) {
  if (source?.kind === "sandbox") return known;
  const story = source?.kind === "story" ? stories?.find((one) => one.name === source.name) : undefined;
  if (story === undefined) return null;
  /** @type {any} */
  const { scenario, seed = 7, nodes = 5, variant = null, manual = false, protocol } = story;
  return recipe({ ...(protocol === "multi" ? { protocol } : {}), scenario: scenario ?? null, seed, nodes, variant, manual });
}
