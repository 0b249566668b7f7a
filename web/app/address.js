// Keeps the URL and the page in sync: opens what the hash names, and updates the hash.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */

import { compareFollow, compareHash } from "../compare/actions.js";
import { challengeField } from "../state/challenges.js";
import { bare, follow as learnFollow } from "../learn/index.js";
import { learnHash } from "../state/learn.js";
import { hashOf, momentHash, momentOf, takeToken } from "../utils/link.js";
import { loadMulti } from "../open/protocol.js";
import { openReach, reachHash } from "../sandbox/reach.js";
import { packRecipe, unpackRecipe } from "../sandbox/recipe.js";
import { recipeOfForm } from "../recipe/recipes.js";
import * as change from "../state/app.js";
import { words } from "../words.js";
import { sentenceOf } from "../state/actions.js";
import { FIRST_STORY } from "../open/run.js";

/**
 * Browsers limit history updates: beyond 100 in 30 seconds, one throws and another ignores them. So
 * only AT_ONCE updates in that time are immediate, and later ones are spaced out.
 */
const AT_ONCE = 35;
const COUNTED_MS = 30_000;
const PAUSE_MS = 500;

const RUNS = "#runs";
/** These fields name one of many pages. Their value may end with the number of a caption, as in `binding.2`. */
const NAMED_PAGES = ["exhibit", "write", "variant", "reach"];

/** Return what a hash shows, ignoring the moment. @param {string} hash */
function placeOf(hash) {
  const { fields, kind, name } = momentOf(hash);
  // Without a link the first story is shown.
  if (fields.size === 0) return `story ${FIRST_STORY}`;
  if (kind !== null) return `${kind} ${name}`;
  if (fields.has("sandbox")) return "sandbox";
  const [[field, value]] = fields;
  return NAMED_PAGES.includes(field) ? `${field} ${value.split(".")[0]}` : field;
}

/**
 * Return the state to store in a history entry. A sandbox's link lacks the other branches and the student's code,
 * so its entry also names the branch in memory.
 * @param {App} app @param {string} hash
 */
function entryState({ sandbox }, hash) {
  return hash.startsWith("#sandbox=") ? { branch: sandbox.current } : null;
}

/** Return the branch that the current history entry names, if any. @returns {number | undefined} */
const branchOfEntry = () => history.state?.branch;

/**
 * @param {Acts} acts
 * @param {ReturnType<typeof import("../live/controller.js").makeLive>} live
 * @param {(branch: number) => boolean} returnTo shows a branch's sandbox run, if it is still in memory
 * @param {() => {runs: Promise<void>, stories: Promise<void>}} lists resolve when each list has loaded
 * @param {() => void} welcome called when the first story is shown because there was no link
 */
export function makeAddress(acts, live, returnTo, lists, welcome) {
  const { get, update } = acts;
  /** The sandbox's hash is cached, because packing a recipe is asynchronous. */
  let packed = { recipe: /** @type {unknown} */ (null), text: "" };
  /** Counts the links followed. Only the latest may change the page. */
  let latest = 0;
  let settled = false;
  /** The hash that this page last read or wrote. Any other was entered by the user and is not handled yet. */
  let known = location.hash;
  /** The times of recent history updates. @type {number[]} */
  let writtenMs = [];
  /** True until the first update after following a link. That update replaces the history entry. */
  let isFollowed = true;
  /** The timer of a delayed update. @type {number | undefined} */
  let late;

  /** Open the first page. A section that the user chose while the page was loading replaces the link. */
  function begin() {
    const tab = change.tabOf(get().mode);
    const chosen = (get().sheet === "runs" ? "runs" : learnHash(get())) || (tab === "replay" ? "" : tab);
    if (chosen !== "") history.pushState(null, "", `#${chosen}`);
    return follow();
  }

  /** Open what the hash names, or the first screen. */
  async function follow() {
    latest += 1;
    const ticket = latest;
    const hash = location.hash;
    const closesRuns = settled && get().sheet === "runs" && hash === (hashBelowSheet(get()) ?? "");
    known = hash;
    isFollowed = true;
    // Opening the page behind the list again would lose a dropped file, or the sandbox's branches.
    if (closesRuns) return acts.sheet(null);
    settled = false;
    try {
      await followed(momentOf(hash), () => ticket === latest);
    } catch (error) {
      // Ignore errors of a link that was superseded.
      if (ticket !== latest) return;
      update((now) => ({ ...now, busy: null, trouble: sentenceOf(error), sheet: now.timeline === null ? "runs" : now.sheet }));
    }
    if (ticket === latest) settled = true;
  }

  /** @param {ReturnType<typeof momentOf>} moment @param {() => boolean} wanting whether this is still the latest request */
  async function followed({ fields, kind, name, at, instance, slot }, wanting) {
    if (fields.has("runs") || fields.has("reach")) {
      acts.stay();
      const { timeline, mode, learn } = get();
      // Closing the sheet must not leave an empty page.
      if (timeline === null && learn.page === null && change.tabOf(mode) === "replay") await showFirst(wanting, () => {});
      if (!wanting()) return;
      const question = fields.get("reach");
      return question === null ? update((now) => ({ ...now, sheet: "runs" })) : openReach(acts, question);
    }
    // Close the sheet of the previous run. A link to a comparison opens its own.
    update((now) => ({ ...now, sheet: null }));
    // A comparison may name any run in the list.
    if (fields.has("compare")) await lists().runs;
    if (!wanting()) return;
    if ((await learnFollow(fields, acts)) || compareFollow(fields, acts)) {
      if (!wanting()) return;
      // A list is usable before the run behind it has loaded, and opening an entry must add to the history.
      if (learnHash(get()) !== "" && wanted(get()) === known) [settled, isFollowed] = [true, false];
      return standBehind(wanting);
    }
    if (!wanting()) return;
    const recipe = fields.get("sandbox");
    if (recipe !== null) return followSandbox(recipe, { at, slot }, wanting);
    if (fields.has("live")) {
      if (kind !== "run") return live.enter();
      if (await live.openMoment({ run: name, at, instance, slot }, wanting)) return;
      // The list may date from before the run was saved.
      await acts.refreshRuns();
      if (!wanting()) return;
    }
    if (kind === null) {
      if (fields.size > 0) update((now) => ({ ...now, trouble: words.brokenLink }));
      return showFirst(wanting);
    }
    const { source, timeline } = get();
    if (source?.kind === kind && source.name === name && timeline?.multi) {
      acts.stay();
      const [{ slotShown }, found] = await Promise.all([loadMulti(), timeline.multi.run.locate({ at, slot })]);
      return wanting() ? update((now) => slotShown({ ...now, trouble: null, notice: found.notice }, found.timeline, found.at)) : undefined;
    }
    if (source?.kind === kind && source.name === name && timeline !== null) {
      const place = at === undefined ? 0 : Math.max(timeline.at(at), 0);
      acts.stay();
      // Clear the previous link's error.
      return update((now) => change.moved(change.narrowed({ ...now, trouble: null }, instance ?? 0), place));
    }
    if (kind === "run") await lists().runs;
    if (!wanting()) return;
    const open = kind === "run" ? acts.openRun : acts.openStory;
    await open(name, at, instance, slot);
    if (!wanting()) return;
    const shown = get();
    if (shown.trouble !== null) return update((now) => ({ ...now, sheet: "runs" }));
    if (at !== undefined && shown.timeline !== null && (shown.timeline.multi?.run.log.positionOf(at) ?? shown.timeline.at(at)) < 0) update((now) => ({ ...now, notice: words.noSuchMoment(at) }));
  }

  /** @param {string} text the link's recipe @param {{at?: string, slot?: string}} moment @param {() => boolean} wanting as above */
  async function followSandbox(text, { at, slot }, wanting) {
    // A story that is still loading must not replace the sandbox afterwards.
    acts.stay();
    const branch = branchOfEntry();
    if (branch !== undefined && returnTo(branch)) return;
    const isNew = text === "" || text === "multi";
    const recipe = isNew ? recipeOfForm(text === "" ? {} : { protocol: text }) : await unpackRecipe(text);
    if (!wanting()) return;
    // Other screens are usable while Python loads, and opening one must add to the history.
    [settled, isFollowed] = [true, false];
    return isNew ? acts.openSandbox(recipe) : acts.openSandbox(recipe, at, slot);
  }

  /**
   * Load a run behind a list that needs none, so that closing the list does not leave an empty page.
   * @param {() => boolean} wanting as above
   */
  async function standBehind(wanting) {
    const empty = () => change.tabOf(get().mode) === "replay" && get().timeline === null && bare(get());
    // If the user has chosen a variant meanwhile, its run is shown instead.
    if (empty()) await showFirst(() => wanting() && empty(), () => {});
  }

  /**
   * Show the first story, else any story, else the newest run, else the list of runs.
   * @param {() => boolean} [wanting] as above
   * @param {() => void} [greet] what to do once the first story is shown
   */
  async function showFirst(wanting = () => true, greet = welcome) {
    const { trouble } = get();
    await acts.openStory(FIRST_STORY);
    // If the user has switched mode meanwhile, the story is there when they return.
    if (change.tabOf(get().mode) !== "replay") return;
    if (wanting() && get().timeline === null) await Promise.all([lists().runs, lists().stories]);
    if (!wanting()) return;
    const { runs, stories } = get();
    if (get().timeline !== null) {
      update((now) => ({ ...now, trouble }));
      if (get().source?.name === FIRST_STORY) greet();
    } else if (stories !== null && stories.length > 0) await acts.openStory(stories[0].name);
    else if (runs !== null && runs.length > 0) await acts.openRun(runs[0].run);
    else update((now) => ({ ...now, sheet: "runs" }));
  }

  /** Update the hash to match the state, but never overwrite one that the user has entered. @param {App} app */
  function keep(app) {
    if (!settled || location.hash !== known) return;
    const hash = wanted(app);
    if (hash === known) isFollowed = false;
    if (hash === null) return;
    const state = entryState(app, hash);
    if (hash === known && state?.branch === branchOfEntry()) return;
    const nowMs = performance.now();
    writtenMs = writtenMs.filter((ms) => nowMs - ms < COUNTED_MS);
    const left = writtenMs.length < AT_ONCE ? 0 : writtenMs[writtenMs.length - 1] + PAUSE_MS - nowMs;
    window.clearTimeout(late);
    if (left > 0) {
      // During fast stepping, write only the final position.
      late = window.setTimeout(() => keep(get()), left);
      return;
    }
    writtenMs.push(nowMs);
    // Opening something else adds a history entry; stepping through a run does not.
    // `#write` only redirects to the first unsolved exercise, so Back must not return to it.
    const isRedirect = isFollowed || (known === "#write" && app.learn.page === "write");
    const leads = isRedirect || placeOf(known) === placeOf(hash) ? "replaceState" : "pushState";
    isFollowed = false;
    history[leads](state, "", hash === "" ? location.pathname : hash);
    known = location.hash;
  }

  /** @param {App} app @returns {string | null} null while it is not known yet */
  function wanted(app) {
    // If the list is open because a link has failed, that link stays for another try.
    if (app.sheet === "runs") return app.trouble === null && app.busy === null ? RUNS : null;
    if (app.sheet === "reach") return reachHash(app.sandbox.reach.question);
    return hashBelowSheet(app);
  }

  /** @param {App} app @returns {string | null} as above */
  function hashBelowSheet(app) {
    const pageHash = learnHash(app) || compareHash(app);
    if (pageHash !== "") return `#${pageHash}`;
    // A sandbox that is still loading gets its entry in the history now. Its link, if it has one, stays.
    const isLoading = app.mode === "sandbox" && (app.timeline === null || app.sandbox.opening !== null);
    if (isLoading) return placeOf(known) === "sandbox" ? null : "#sandbox";
    if (app.timeline === null) return app.mode === "live" ? "#live" : null;
    // Keep the URL empty on the untouched first screen, so that a reload shows it again.
    if (app.welcome === "fresh") return "";
    if (app.mode !== "sandbox") return hashOf(app);
    if (packed.recipe !== app.recipe) void pack(app.recipe);
    return packed.recipe === app.recipe && packed.text !== "" ? momentHash(app, `sandbox=${packed.text}`) + challengeField(app) : null;
  }

  /** @param {any} recipe */
  async function pack(recipe) {
    packed = { recipe, text: "" };
    if (recipe === null) return;
    // A recipe that is too long for a link leaves the address alone.
    const text = await packRecipe(recipe).catch(() => "");
    if (packed.recipe !== recipe) return;
    packed = { recipe, text };
    if (text !== "") update((now) => ({ ...now }));
  }

  /** @returns {Promise<string>} */
  async function link() {
    const app = get();
    const page = location.href.replace(/#.*$/, "");
    const pageHash = learnHash(app) || compareHash(app);
    if (pageHash !== "") return `${page}#${pageHash}`;
    if (app.timeline === null) throw new Error(words.nothingToLink);
    if (app.mode === "sandbox" && app.recipe !== null) return page + momentHash(app, `sandbox=${await packRecipe(app.recipe)}`) + challengeField(app);
    // The address stays `#live`, so that a reload follows the cluster. A link must outlast the run.
    if (app.source?.kind === "live") return page + momentHash(app, `live&run=${encodeURIComponent(app.source.name)}`);
    const hash = hashOf(app);
    if (hash === "") throw new Error(words.noLinkToFile);
    return page + hash;
  }

  window.addEventListener("hashchange", () => {
    // A browser does not reload the page when the user pastes the URL that a restarted server has printed.
    if (takeToken()) {
      // That URL names no place, so stay at the current one.
      if (location.hash === "" && known !== "") history.replaceState(null, "", known);
      // A message may have asked for this URL.
      update((now) => ({ ...now, trouble: null, toast: null }));
      void live.ask();
    }
    // After two quick changes, both events fire with the second hash.
    if (location.hash !== known) void follow();
  });

  return { begin, follow, showFirst, keep, link };
}
