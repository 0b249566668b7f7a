// The actions of the comparison: choosing runs, and navigating.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Compare, Side} from "../state/compare.js" */

import { LogError } from "../log/files.js";
import { ShareError } from "../utils/pace.js";
import { FIRST_STORY } from "../open/run.js";
import { laneWidth } from "../spacetime/layout.js";
import { aligned, keysOf, nextHunk } from "./align.js";
import { dressed } from "./draw.js";
import { LINES_MOST, branchSide, nameOf, shownSide, sideOf } from "./sides.js";
import { shared } from "./view.js";
import { compareWords as words } from "./words.js";

const SCALE_LEAST = 0.02;
const SCALE_MOST = 60;

/** The latest request for each side. An earlier one that finishes later is ignored. @type {{a?: unknown, b?: unknown}} */
const latestLoad = {};

/** @param {Partial<Compare>} part @returns {(app: App) => App} */
export const changed = (part) => (app) => ({ ...app, compare: { ...app.compare, ...part } });

/**
 * Load one side. A failure is shown as a message.
 * @param {Acts} acts @param {"a" | "b"} which @param {string} name @param {() => Promise<Side> | Side} load
 */
export async function take(acts, which, name, load) {
  latestLoad[which] = load;
  acts.update(changed({ busy: words.loading(name), trouble: null }));
  try {
    const side = await load();
    if (latestLoad[which] !== load) return;
    if (side.timeline.length > LINES_MOST) throw new ShareError(words.tooLong(LINES_MOST));
    acts.update(changed({ [which]: side, diff: null, row: 0, left: 0 }));
    await compare(acts);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    if (!(error instanceof LogError || error instanceof ShareError)) console.warn(error);
    if (latestLoad[which] === load) acts.update(changed({ busy: null, trouble: error.message }));
  }
}

/**
 * Keep the comparison true to the sandbox's branches: forget a side whose branch is gone, and load it again if the
 * branch has changed. Call after each render.
 * @param {App} app @param {Acts} acts
 */
export function followBranches({ compare: now, sandbox, sheet }, acts) {
  for (const which of /** @type {const} */ (["a", "b"])) {
    const side = now[which];
    if (side?.kind !== "branch") continue;
    const branch = sandbox.branches.find(({ id }) => String(id) === side.name);
    if (branch?.timeline.core === side.timeline.core && branch.name === side.title) continue;
    if (branch === undefined || sheet === "compare") {
      acts.update(changed({ [which]: null, diff: null }));
      if (branch !== undefined) void take(acts, which, branch.name, () => branchSide(branch));
    } else if (now.diff !== null) {
      // Comparing after every command would be slow, so that waits until the sheet opens.
      acts.update(changed({ diff: null }));
    }
  }
}

/** Align the two runs, and go to their first difference. @param {Acts} acts */
export async function compare(acts) {
  const { a, b, by, exact } = acts.get().compare;
  if (a === null || b === null) return acts.update(changed({ busy: null }));
  acts.update(changed({ busy: words.comparing, diff: null }));
  const [keysA, keysB] = [await keysOf(a.rows, a.timeline.instances, by, exact), await keysOf(b.rows, b.timeline.instances, by, exact)];
  const lines = aligned(keysA, keysB, by);
  const diff = { ...lines, sides: { a, b }, places: shared(lines, a.timeline, b.timeline), worn: dressed(a.timeline, b.timeline) };
  acts.update((app) => {
    const now = app.compare;
    // The choice may have changed meanwhile, in which case a newer comparison is running.
    if (now.a !== a || now.b !== b || now.by !== by || now.exact !== exact) return app;
    const first = diff.hunks.find((hunk) => !hunk.moved) ?? diff.hunks[0];
    return moved(changed({ diff, busy: null })(app), first?.from ?? 0);
  });
}

/** Go to a row, and scroll it into view. @param {App} app @param {number} row @returns {App} */
export function moved(app, row) {
  const now = app.compare;
  if (now.diff === null) return app;
  const at = Math.min(Math.max(row, 0), now.diff.same.length - 1);
  const wide = laneWidth(now.width) / now.scale;
  const slot = now.diff.places.x[at] ?? 0;
  const seen = slot >= now.left + wide * 0.04 && slot <= now.left + wide * 0.92;
  return panned(changed({ row: at, left: seen ? now.left : slot - wide * 0.35 })(app), 0);
}

/** @param {App} app @param {1 | -1} direction @returns {App} */
export function toHunk(app, direction) {
  const { diff, row } = app.compare;
  const hunk = diff === null ? undefined : nextHunk(diff, row, direction);
  return hunk === undefined ? app : moved(app, hunk.from);
}

/** @param {App} app @param {number} px @returns {App} */
export function panned(app, px) {
  const now = app.compare;
  if (now.diff === null) return app;
  const most = Math.max(now.diff.places.width - laneWidth(now.width) / now.scale, 0);
  return changed({ left: Math.min(Math.max(now.left + px / now.scale, 0), most) })(app);
}

/** @param {App} app @param {number} factor @param {number} [px] the fixed point, from the left of the lanes; the cursor by default @returns {App} */
export function zoomed(app, factor, px) {
  const now = app.compare;
  if (now.diff === null) return app;
  const scale = Math.min(Math.max(now.scale * factor, SCALE_LEAST), SCALE_MOST);
  const fixed = px ?? (now.diff.places.x[now.row] - now.left) * now.scale;
  return panned(changed({ scale, left: now.left + fixed / now.scale - fixed / scale })(app), 0);
}

/* --- links and the sandbox --------------------------------------------------------------------- */

const LINKABLE = new Set(["run", "story"]);

/** @param {App} app @returns {string} the URL fragment without "#", if the open comparison can be linked to */
export function compareHash(app) {
  const { a, b, by, exact, link } = app.compare;
  if (app.sheet === "compare" && link !== null) return link;
  if (app.sheet !== "compare" || a === null || b === null || !LINKABLE.has(a.kind) || !LINKABLE.has(b.kind)) return "";
  const sides = [a, b].map(({ kind, name }) => `${kind}:${encodeURIComponent(name)}`).join(",");
  return `compare=${sides}${by === "order" ? "&by=order" : ""}${exact ? "&exact=1" : ""}`;
}

/** @param {URLSearchParams} fields @param {Acts} acts @returns {boolean} whether the link names a comparison */
export function compareFollow(fields, acts) {
  const wanted = fields.get("compare");
  if (wanted === null) return false;
  const sides = wanted.split(",");
  const now = acts.get().compare;
  acts.sheet("compare");
  if (sides.length !== 2 || !sides.every((side) => /^(run|story):./.test(side))) {
    // The default run then opens behind the sheet that shows the error.
    acts.update(changed({ trouble: words.badLink }));
    return false;
  }
  const [a, b] = sides;
  const [by, exact] = [/** @type {"order" | "lines"} */ (fields.get("by") === "order" ? "order" : "lines"), fields.get("exact") === "1"];
  // The UI also writes the fragment, so this comparison may already be open.
  const open = now.a !== null && now.b !== null && nameOf(now.a) === a && nameOf(now.b) === b;
  if (open && now.by === by && now.exact === exact) return true;
  // Keep the link unchanged until both runs have loaded.
  acts.update(changed({ a: null, b: null, diff: null, by, exact, link: String(fields) }));
  void followed(acts, a, b);
  return true;
}

/** @param {Acts} acts @param {string} a @param {string} b */
async function followed(acts, a, b) {
  await take(acts, "a", a, () => sideOf(a, acts));
  if (acts.get().compare.trouble === null) await take(acts, "b", b, () => sideOf(b, acts));
  acts.update(changed({ link: null }));
  if (acts.get().timeline !== null) return;
  // Show the first run behind the sheet.
  const shown = acts.get().compare.a;
  if (shown === null) await acts.openStory(FIRST_STORY);
  else await (shown.kind === "run" ? acts.openRun : acts.openStory)(shown.name);
}

/** Compare a sandbox branch with the current run. @param {Acts} acts @param {import("../state/sandbox.js").Branch} branch */
export async function compareWith(acts, branch) {
  acts.sheet("compare");
  acts.update(changed({ a: null, b: null }));
  await take(acts, "a", words.first, () => shownSide(acts));
  await take(acts, "b", branch.name, () => branchSide(branch));
}
