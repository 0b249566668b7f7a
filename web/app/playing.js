// Playback, and the state change of each keyboard command.

/** @import {App} from "../state/app.js" */
/** @import {Command} from "../utils/keys.js" */
/** @import {Store} from "../state/store.js" */

import { endOfRepeats } from "../ring/key_moments/index.js";
import { speedChanged } from "../ring/speed.js";
import { readingMs } from "../ring/time.js";
import * as change from "../state/app.js";
import { keptLive, playToggled, played, playedTo, reached, rushed, skippedToNow } from "../state/cursor.js";
import { interrupted, isPlaying } from "../state/playback.js";
import { seesFuture } from "../details/event_panel.js";
import { laneWidth } from "../spacetime/layout.js";

/** The delay at speed 1: between events, and between key moments with reduced motion. */
const PLAY_MS = 260;
const PLAY_CALM_MS = 2500;
/** Automatic playback takes at most BY_ITSELF_MS, unless a step would be shorter than STEP_LEAST_MS. */
const BY_ITSELF_MS = 8000;
const STEP_LEAST_MS = 40;

const calm = matchMedia("(prefers-reduced-motion: reduce)");

/** With reduced motion, a long caption on the stage extends the delay. @param {App} app */
const calmPauseMs = (app) => Math.max(PLAY_CALM_MS, change.isStaged(app) && app.timeline !== null ? readingMs(app) : 0);

/** Advance by one tick. The stage passes over equal retries and rejections at once. @param {App} app */
function ticked(app) {
  const next = played(app, calm.matches);
  const end = change.isStaged(next) && isPlaying(next) ? endOfRepeats(next) : null;
  return end === null ? next : reached(next, end);
}

/** Keep a live run that is followed at its newest event. The store applies this after every change. @param {App} app */
export const settled = (app) => keptLive(app, calm.matches);

/** @param {Store} store */
export function makePlayer({ get, update }) {
  /** @type {number | undefined} */
  let ticking;
  let pace = PLAY_MS;
  calm.addEventListener("change", () => update(settled));

  function tick() {
    const wait = (calm.matches ? calmPauseMs(get()) : pace) / get().speed;
    ticking = window.setTimeout(() => {
      if (!isPlaying(get())) return;
      // ring/time.js animates the stage, so step here only in the details or with reduced motion.
      if (!change.isStaged(get()) || calm.matches) update(ticked);
      tick();
    }, wait);
  }

  return {
    toggle() {
      pace = PLAY_MS;
      update(playToggled);
      window.clearTimeout(ticking);
      tick();
    },
    /**
     * Play up to an event in response to the user. With reduced motion, jump there.
     * @param {number} to @param {boolean} [keepsSlot] otherwise the end of a Multi-Paxos slot stands for the end of the run
     */
    on(to, keepsSlot = false) {
      window.clearTimeout(ticking);
      if (calm.matches) return update((now) => rushed(interrupted(now), to));
      const stops = change.stopsTo(get(), to);
      pace = Math.min(PLAY_MS, Math.max(BY_ITSELF_MS / Math.max(stops, 1), STEP_LEAST_MS));
      update((now) => playedTo(now, to, keepsSlot));
      tick();
    },
  };
}

/** Commands that move the cursor manually, and so stop playback. */
export const STEPS = new Set(["next", "previous", "nextPoint", "previousPoint", "first", "last"]);

/** The fraction of the visible width that one key press pans. */
const PAN_PART = 1 / 3;

/** In pixels. @param {App} app */
const panStep = ({ width }) => laneWidth(width) * PAN_PART;

/** The commands that only change the state. @type {Partial<Record<Command, (now: App) => App>>} */
export const CHANGES = {
  next: (now) => change.stepped(now, 1),
  previous: (now) => change.stepped(now, -1),
  nextPoint: (now) => change.turned(now, 1),
  previousPoint: (now) => change.turned(now, -1),
  first: change.rewound,
  last: (now) => (now.mode === "live" ? skippedToNow(now) : change.ended(now)),
  fit: change.fitted,
  in: (now) => change.zoomed(now, 1.35),
  out: (now) => change.zoomed(now, 1 / 1.35),
  panLeft: (now) => change.panned(now, -panStep(now)),
  panRight: (now) => change.panned(now, panStep(now)),
  future: (now) => (seesFuture(now) ? { ...now, future: false, peeked: false } : { ...now, future: true, peeked: true }),
  causes: (now) => ({ ...now, causes: !now.causes }),
  axis: (now) => change.axisChanged(now, now.axis === "order" ? "time" : "order"),
  why: (now) => ({ ...now, why: !now.why }),
  slower: (now) => speedChanged(now, -1),
  faster: (now) => speedChanged(now, 1),
  help: (now) => change.sheetToggled(now, "help"),
  message: change.messageToggled,
  find: (now) => ({ ...now, panel: "find" }),
  close: change.closed,
};
