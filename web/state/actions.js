// The actions that all features share. main.js creates one such object and passes it to each.

/** @import {App, Panel, Sheet} from "./app.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Step} from "./command.js" */
/** @import {Recipe} from "./sandbox.js" */
/** @import {Store} from "./store.js" */

import { words } from "../words.js";

/**
 * @typedef {object} Acts
 * @property {() => App} get the present state
 * @property {(step: (app: App) => App) => void} update
 * @property {(at: number) => void} go to a moment, and stop playing
 * @property {(name: string, at?: string | number, instance?: number, slot?: string) => Promise<void>} openStory at an event's ID or index
 * @property {(name: string, isWanted: () => boolean) => Promise<void>} openStoryIf open a story, unless it is no longer wanted when it has loaded
 * @property {(files: File[]) => Promise<void>} openPicked open a log and the files that accompany it
 * @property {() => Promise<unknown>} refreshRuns fetch the list of runs again
 * @property {() => void} stay cancel any pending load and keep the current run
 * @property {(name: string, at?: string | number, instance?: number, slot?: string) => Promise<void>} openRun
 * @property {(recipe: Recipe, at?: string | number, slot?: string) => Promise<void>} openSandbox
 * @property {(step?: Step) => Promise<void>} fork copy the run into the sandbox, and apply a command at the cursor
 * @property {() => Promise<any>} engine the sandbox's engine, started on demand; an Error's message can be shown to the user
 * @property {() => void} judge check a run that has no verdict
 * @property {(text: string) => void} announce show a toast, which screen readers also announce
 * @property {(sentence: string) => void} trouble
 * @property {(panel: Panel) => void} panel open a side panel
 * @property {(sheet: Sheet | null) => void} sheet open a sheet, or close it
 * @property {() => Promise<string>} link the address of this moment
 * @property {(kind: "run" | "story", name: string) => Promise<{timeline: Timeline, meta: any, name: string}>} load a run without showing it
 */

/** How long a toast stays on the screen. */
const TOAST_MS = 6000;

/**
 * Create the actions that need only the store.
 * @param {Store} store
 */
export function plainActs({ get, update }) {
  /** @type {number | undefined} */
  let fading;
  return {
    get,
    update,
    /** @param {string} text */
    announce(text) {
      update((now) => ({ ...now, toast: text }));
      window.clearTimeout(fading);
      fading = window.setTimeout(() => update((now) => (now.toast === text ? { ...now, toast: null } : now)), TOAST_MS);
    },
    /** @param {string} sentence */
    trouble: (sentence) => update((now) => ({ ...now, busy: null, trouble: sentence })),
    /** @param {Panel} panel */
    panel: (panel) => update((now) => ({ ...now, panel })),
    /** @param {Sheet | null} sheet */
    sheet: (sheet) => update((now) => ({ ...now, sheet, trouble: null })),
  };
}

/** Return an error as a message for the user. @param {unknown} error */
export function sentenceOf(error) {
  return error instanceof Error ? error.message : words.wentWrong(String(error));
}
