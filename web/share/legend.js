// The legend below an exported space-time picture.

/** @import {Drawn} from "../spacetime/arrows.js" */
/** @import {Geometry} from "../spacetime/layout.js" */
/** @import {Palette} from "../spacetime/palette.js" */

import { STROKES } from "../spacetime/arrows.js";
import { arrow, cross, label, mark, square } from "../spacetime/shapes.js";
import { words } from "../words.js";
import { shareWords } from "./words.js";

/** @typedef {{text: string, draw: (ctx: CanvasRenderingContext2D, x: number, y: number) => void}} Entry */

const [COLUMN_PX, ROW_PX] = [195, 24];

/** List the kinds of message in a picture, and the main marks. @param {Drawn[]} arrows @param {Palette} palette */
function entriesOf(arrows, palette) {
  /** @type {Entry[]} */
  const entries = [];
  /** @type {(text: string, draw: Entry["draw"]) => void} */
  const add = (text, draw) => void entries.push({ text, draw });
  if (arrows.length === 0) return entries;
  for (const [kind, stroke] of Object.entries(STROKES)) {
    const example = arrows.find(({ flight }) => flight.kind === kind);
    if (example === undefined) continue;
    // A message with a value has that value's colour, so its entry is neutral.
    const style = {
      ...stroke,
      colour: palette[example.flight.value === null ? stroke.colour : "ink"],
      hole: palette.card,
    };
    add(words.messageName(example.flight), (ctx, x, y) =>
      arrow(
        ctx,
        [-18, 0, 18].map((offset) => [x + offset, y]),
        style,
        true,
      ),
    );
  }
  if (arrows.some(({ flight }) => flight.accepted !== null))
    add(shareWords.reportedValue, (ctx, x, y) => square(ctx, x, y, 10, palette.lane, palette.ink, "v"));
  if (arrows.some(({ way }) => way.lost !== Infinity))
    add(shareWords.lostSign, (ctx, x, y) => cross(ctx, x, y, 5, palette.bad, 2.6));
  for (const [shape, text] of Object.entries(shareWords.marks))
    add(text, (ctx, x, y) => mark(ctx, shape, x, y, palette, null));
  return entries;
}

/** Lay out the legend of some arrows. @param {Geometry} geo @param {Palette} palette @param {Drawn[]} arrows */
export function legendOf(geo, palette, arrows) {
  const entries = entriesOf(arrows, palette);
  const columnCount = Math.max(Math.floor(geo.width / COLUMN_PX), 1);
  return {
    height: Math.ceil(entries.length / columnCount) * ROW_PX + ROW_PX / 2,
    /** @param {CanvasRenderingContext2D} ctx */
    draw(ctx) {
      entries.forEach(({ text, draw }, index) => {
        const x = (index % columnCount) * COLUMN_PX + 30;
        const y = geo.height + Math.floor(index / columnCount) * ROW_PX + 18;
        draw(ctx, x, y);
        label(ctx, text, x + 24, y + 4, palette.ink, palette.card, "left");
      });
    },
  };
}
