// Which story a guide or a variant needs. The functions here are pure; drawn.js loads the story.

/** @import {App} from "../state/app.js" */

import { sceneOf } from "../state/learn.js";
import { isList } from "./list.js";
import { isShown } from "./scenes.js";
import { showsEditor, storyOf } from "./variants.js";

/** @param {App} app */
export const variantKey = (app) => `variant/${app.learn.variant}/${storyOf(app) ?? ""}`;

/** Return the story that the open guide or variant still has to show, or null. @param {App} app */
export function wantedStory(app) {
  const { page, arrived } = app.learn;
  if (page === "variant") return showsEditor(app) || isList(app) || arrived === variantKey(app) ? null : storyOf(app);
  const wanted = sceneOf(app);
  return wanted === null || wanted.key === arrived ? null : wanted.scene.story;
}

/** Return whether the text on the screen is about a story that has not loaded. @param {App} app */
export function lacksStory(app) {
  const story = wantedStory(app);
  return story !== null && !isShown(app, story);
}
