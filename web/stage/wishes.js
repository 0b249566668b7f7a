// What nodes' clients want: a hat on each node that proposes, with how many
// answers it has of those that it needs.

/** @import {State} from "../log/types.d.ts" */
/** @import {Geometry} from "./geometry.js" */

import { instanceOf, quorum } from "../log/reducer.js";
import { shortText } from "../log/values.js";
import { proposersOf } from "./proposers.js";
import { widthOf } from "./text.js";
import { stage as said } from "./words.js";

/** @typedef {{x: number, y: number, width: number, height: number, size: number, text: string, wide: number, need: number, heard: number}} Wish `x` is its left side, `y` its middle; `wide` is its text */

/** Around more nodes there is no room for answers. */
const ROOMY = 5;

/** @param {State} state @param {number} instance @param {Geometry} geo @returns {Wish[]} */
export function wishesOf(state, instance, geo) {
  const view = instanceOf(state, instance);
  return Object.entries(proposersOf(view)).flatMap(([node, { wanted, phase, ballot }]) => {
    const spot = geo.spots.get(node);
    if (!wanted || spot === undefined) return [];
    const { promises_heard = undefined, accepts_heard = undefined, value = null } = view.ballots[ballot] ?? {};
    // Until it has asked for a value, promises are what it has heard.
    const heard = { preparing: promises_heard, accepting: value === null ? promises_heard : accepts_heard }[phase];
    const need = heard === undefined || geo.spots.size > ROOMY ? 0 : quorum(state);
    const size = geo.font * 0.96;
    const letters = geo.small ? 8 : 14;
    const text = phase === "accepting" && value !== null ? said.asksFor(shortText(value, letters)) : said.wants(shortText(wanted, letters));
    const wide = widthOf(text, size);
    const width = wide + (need === 0 ? 0 : (need + 0.3) * size * 0.9) + size * 1.3;
    const x = Math.min(Math.max(spot.x - width / 2, 2), geo.width - width - 2);
    return [{ x, y: Math.max(spot.y - spot.r * 1.02, size), width, height: size * 1.76, size, text, wide, need, heard: heard?.length ?? 0 }];
  });
}
