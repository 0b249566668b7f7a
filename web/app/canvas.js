// Painting and pointer handling for the two canvases of the space-time view. spacetime/spacetime.js does
// the drawing, and spacetime/pointing.js the hit testing.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { grabbed, placeOn, sized, wheeled } from "../spacetime/canvas.js";
import { findMask } from "../find/search.js";
import { hidesFuture } from "../state/learn.js";
import { causality } from "../log/timeline.js";
import * as change from "../state/app.js";
import { seesFuture } from "../details/event_panel.js";
import { geometry, laneWidth, layout } from "../spacetime/layout.js";
import { paintOverview } from "../details/overview.js";
import { readPalette } from "../spacetime/palette.js";
import { pointed } from "../spacetime/pointing.js";
import { paint } from "../spacetime/spacetime.js";
import { pinsOf } from "../ring/proofs.js";
import { shownInstance } from "../ring/shown_instance.js";

const OVERVIEW_HEIGHT = 34;

/**
 * `related` is, per line: 1 led to the one at `at`, 2 followed from it, 3 itself; `counts` is how many of each.
 * @type {{timeline: Timeline, at: number, related: Uint8Array, counts: number[]} | null}
 */
let lit = null;

/** Return the causes and effects of the hovered or current event, if they are highlighted. @param {App} app */
export function litIn({ timeline, hover, causes, cursor }) {
  const at = hover >= 0 ? hover : causes ? cursor : -1;
  if (at < 0 || timeline === null) return null;
  if (lit?.timeline !== timeline || lit.at !== at) {
    const related = causality(timeline, at);
    const counts = [0, 0, 0, 0];
    for (const how of related) counts[how] += 1;
    lit = { timeline, at, related, counts };
  }
  return lit;
}

/* --- painting ------------------------------------------------------------------------ */

/** Return the state to draw. Later events are faint or hidden. @param {App} app @returns {App} */
function asSeen(app) {
  return app.future && (hidesFuture(app) || !seesFuture(app)) ? { ...app, future: false } : app;
}

/** @param {App} app @param {(width: number) => void} resized */
export function paintCanvases(app, resized) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const canvas = /** @type {HTMLCanvasElement | null} */ (document.getElementById("spacetime"));
  if (canvas === null) return;
  const width = /** @type {HTMLElement} */ (canvas.parentElement).clientWidth;
  if (width > 0 && width !== app.width) resized(width);
  const palette = readPalette();
  const seen = asSeen(app);
  const geo = geometry(timeline, seen, app.width);
  const ctx = sized(canvas, geo.width, geo.height);
  const instance = shownInstance(app);
  paint(ctx, geo, { ...seen, timeline, instance, related: litIn(app)?.related ?? findMask(app), pins: pinsOf(app) }, palette);
  const strip = /** @type {HTMLCanvasElement} */ (document.getElementById("overview"));
  paintOverview(sized(strip, app.width, OVERVIEW_HEIGHT), seen, timeline, palette);
  markFirst(timeline.core, app.source?.name);
}

/** The run that was drawn last. @type {WeakRef<object> | null} */
let drawn = null;

/** Set a performance mark when a run is first drawn. Tests and benchmarks read it. @param {object} run @param {string} [name] */
function markFirst(run, name) {
  if (drawn?.deref() === run) return;
  drawn = new WeakRef(run);
  performance.mark("run drawn", { detail: name });
}

/* --- the pointer ----------------------------------------------------------------------- */

/** @param {Pick<Acts, "get" | "update" | "go">} acts @param {(flight: number) => void} pickMessage */
export function canvasActs({ get, update, go }, pickMessage) {
  const pan = (/** @type {number} */ px) => update((now) => change.panned(now, px));

  /** @param {[number, number]} at */
  function under(at) {
    const app = asSeen(get());
    if (app.timeline === null) return null;
    return pointed(app.timeline, geometry(app.timeline, app, app.width), app, at);
  }

  /** @param {[number, number]} at */
  function pickAt(at) {
    const found = under(at);
    if (found === null) return;
    if (found.line >= 0) return go(found.line);
    if (found.flight >= 0) return pickMessage(found.flight);
    go(found.near);
  }

  /** @param {PointerEvent} event */
  function move(event) {
    // A drag pans the lanes and hovers over nothing.
    if (event.pointerType === "touch" || event.buttons !== 0) return;
    const found = under(placeOn(event));
    if (found === null) return;
    const { timeline } = get();
    const hover = found.line >= 0 ? found.line : found.flight >= 0 && timeline !== null ? timeline.flight(found.flight).sent : -1;
    if (hover !== get().hover) update((now) => ({ ...now, hover }));
  }

  return {
    move,
    down: (/** @type {PointerEvent} */ event) => grabbed(event, pan, pickAt),
    wheel: (/** @type {WheelEvent} */ event) => wheeled(event, pan, (factor, px) => update((now) => change.zoomed(now, factor, px))),
    leave: () => update((now) => (now.hover < 0 ? now : { ...now, hover: -1 })),
    /** While the pointer is down on the overview, pan the view to that position. @param {PointerEvent} event */
    overview(event) {
      if (event.buttons === 0) return;
      const canvas = /** @type {HTMLElement} */ (event.currentTarget);
      canvas.setPointerCapture(event.pointerId);
      const part = placeOn(event)[0] / canvas.clientWidth;
      update((now) => {
        if (now.timeline === null) return now;
        const slot = part * layout(now.timeline, now.instance, now.axis).width;
        return change.panned({ ...now, left: slot - laneWidth(now.width) / now.scale / 2 }, 0);
      });
    },
  };
}
