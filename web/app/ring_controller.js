// The stage's controller. It paints the ring once per frame, and handles clicks and drags on it.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Store} from "../state/store.js" */
/** @import {SplitActs} from "../ring/partition_drag.js" */
/** @import {Geometry} from "../ring/geometry.js" */

import { makeAlgorithm } from "../algorithm/index.js";
import { stateAt } from "../log/timeline.js";
import { CHANGES } from "./playing.js";
import * as change from "../state/app.js";
import { placeOf } from "../state/learn.js";
import { interrupted, paused } from "../state/playback.js";
import { render } from "../vendor/lit-html/lit-html.js";
import { keepFocus } from "../ring/focus.js";
import { geometry } from "../ring/geometry.js";
import { violationAt } from "../ring/proofs.js";
import { ring } from "../ring/ring.js";
import { drawLine, sides } from "../ring/partition_drag.js";
import { sceneFor } from "../ring/scene.js";
import { fitScreen } from "./screen.js";
import { hasPlainRing } from "./welcome.js";
import { speedChanged } from "../ring/speed.js";
import { makeTime } from "../ring/time.js";
import { keyMomentAt, keyMomentIndexAt, keyMomentsOf } from "../ring/key_moments/index.js";

/** The ring is not painted in an area smaller than this. */
const LEAST_PX = 60;

/**
 * @param {Store} store @param {Acts} acts
 * @param {{on: (to: number, keepsSlot: boolean) => void, toggle: () => void}} player
 * @param {{splits: (app: App) => boolean, split: SplitActs, heal: () => void, appliesTool: (node: string) => boolean, delivers: (flight: number) => boolean, waits: (flight: number) => boolean}} commands
 */
export function makeStage(store, acts, player, commands) {
  const { get, update } = store;
  /** @type {Geometry | null} */
  let geo = null;
  /** Whether the user has asked for the messages that the caption does not mention. */
  let expanded = false;

  const algorithm = makeAlgorithm(store);
  const time = makeTime(store, paint);
  const redraw = () => update((now) => ({ ...now }));
  // Repaint when the ring's area changes size.
  const sizes = new ResizeObserver(redraw);
  /** @type {Element | null} */
  let watched = null;
  void document.fonts.ready.then(redraw);
  document.addEventListener("fullscreenchange", redraw);

  const ringActs = {
    expand() {
      expanded = !expanded;
      redraw();
    },
    node: (/** @type {string} */ node) =>
      commands.appliesTool(node) || update((now) => change.nodePicked({ ...interrupted(now), selected: -1 }, node)),
    message: (/** @type {number} */ flight) =>
      commands.delivers(flight) || update((now) => change.messagePicked({ ...interrupted(now), node: null }, flight)),
  };

  /** @param {App} app @param {Float64Array} ms @param {number} now */
  function paint(app, ms, now) {
    const element = /** @type {SVGSVGElement | null} */ (/** @type {unknown} */ (document.getElementById("ring")));
    const { timeline } = app;
    if (element === null || timeline === null) return;
    if (watched !== element) {
      sizes.disconnect();
      sizes.observe(element);
      watched = element;
    }
    const { clientWidth: width, clientHeight: height } = element;
    // The first render creates the element, so it may have no size yet.
    if (Math.min(width, height) < LEAST_PX) return;
    const picker = /** @type {HTMLElement | null} */ (timeline.multi && document.querySelector(".slot-picker"));
    geo = {
      ...geometry(
        width,
        height,
        timeline.lanes,
        picker && { width: picker.offsetWidth + 4, height: picker.offsetHeight + 4 },
      ),
      batches: timeline.multi !== null,
      isPlain: hasPlainRing(app),
      hidesPromises: placeOf(app)?.beat.hides?.includes("promises"),
    };
    // Setting the attribute makes the browser lay out the whole drawing again, even if the value is the same.
    const viewBox = `0 0 ${width} ${height}`;
    if (element.getAttribute("viewBox") !== viewBox) element.setAttribute("viewBox", viewBox);
    const scene = sceneFor(app, geo, { ms, now }, { isManual: commands.waits, expanded });
    if (scene.count === null) expanded = false;
    const hadFocus = element.contains(document.activeElement);
    const heal = scene.state.cuts.length > 0 && commands.splits(app) ? commands.heal : null;
    render([sides(app, geo), ring(scene, { ...ringActs, heal })], /** @type {any} */ (element));
    const message = scene.messages.find(({ place }) => place === app.selected);
    beside(geo, message === undefined ? geo.spots.get(app.node ?? "") : { ...message.dot, r: geo.font });
    if (change.isStaged(app)) keepFocus(app, element, hadFocus);
  }

  /**
   * Position the menu beside the selected node or message.
   * @param {Geometry} geo @param {{x: number, y: number, r: number} | undefined} spot
   */
  function beside({ width, height }, spot) {
    const menu = document.getElementById("at");
    if (menu === null || spot === undefined) return;
    const { offsetWidth: wide, offsetHeight: high } = menu;
    const below = spot.y < height / 2;
    menu.style.left = `${Math.min(Math.max(spot.x - wide / 2, 4), width - wide - 4)}px`;
    const menuTop = below ? Math.min(spot.y + spot.r + 8, height - high) : Math.max(spot.y - spot.r - 8 - high, 0);
    menu.style.top = `${menuTop}px`;
  }

  /** @param {1 | -1} direction */
  function moveToKeyMoment(direction) {
    const app = get();
    const moments = keyMomentsOf(app);
    const place = keyMomentIndexAt(app, app.cursor);
    const { stopAt } = moments[place];
    const across = app.staysInSlot ? null : app.timeline?.multi?.keyMomentInOtherSlot(app, direction);
    if (across) return update((now) => ({ ...paused(now), slotWanted: { ...across, by: direction } }));
    if (direction < 0) return acts.go(app.cursor > stopAt ? stopAt : moments[Math.max(place - 1, 0)].stopAt);
    // The start has no stop of its own, so go straight to the first key moment.
    const next =
      app.cursor < stopAt && place > 0 ? stopAt : (moments[place + 1]?.stopAt ?? (app.timeline?.length ?? 1) - 1);
    // A second press during the animation skips to its end.
    if (app.playback.to === next) return acts.go(next);
    player.on(next, true);
  }

  /**
   * Finish a Next or Back that has changed the Multi-Paxos slot.
   * @param {1 | -1} direction @param {number} from a cursor
   */
  function settle(direction, from) {
    const { at, stopAt } = keyMomentAt(get(), from);
    const view = get().timeline?.multi;
    if (view && at !== null && view.run.log.route.isInStop(view.positionAt(at), view.momentAt(from)))
      return direction > 0 ? player.on(stopAt, true) : acts.go(stopAt);
    moveToKeyMoment(direction);
  }

  return {
    drawn(/** @type {App} */ app) {
      void app.timeline?.multi?.follow(acts, settle);
      algorithm.drawn(app);
      fitScreen();
      time.drawn(app);
    },
    moveToKeyMoment,
    /** @type {import("../ring/view.js").StageActs} */
    acts: {
      goToKeyMoment: ({ stopAt }) => acts.go(stopAt),
      proof: (at) => {
        const violation = violationAt(get());
        acts.go(at);
        update((now) => ({ ...now, proof: violation?.at ?? -1 }));
      },
      back: () => moveToKeyMoment(-1),
      next: () => moveToKeyMoment(1),
      algorithm: algorithm.view,
      speed: (direction) => update((now) => speedChanged(now, direction)),
      play: () => player.toggle(),
      why: () => update(/** @type {(app: App) => App} */ (CHANGES.why)),
      heals: (app) =>
        change.tabOf(app.mode) !== "replay" &&
        app.timeline !== null &&
        stateAt(app.timeline, app.cursor).cuts.length > 0 &&
        commands.splits(app),
      down(event) {
        const app = get();
        if (/** @type {Element} */ (event.target).closest("[role=button]") !== null) return;
        if (document.getElementById("at") !== null) update(change.closed);
        if (geo !== null && app.timeline !== null && commands.splits(app))
          drawLine(event, geo, app.timeline.members, commands.split);
      },
    },
  };
}
