// The captions of an exported space-time picture. Few fit between two steps, so the diagram numbers
// its steps, and the captions follow below it.

/** @import {Geometry} from "../spacetime/layout.js" */
/** @import {Palette} from "../spacetime/palette.js" */
/** @import {Scene} from "../spacetime/spacetime.js" */

import { xOf } from "../spacetime/layout.js";
import { FACE } from "../spacetime/palette.js";

const FONT = `14px ${FACE}`;
const [LINE_PX, MARGIN_PX, INDENT_PX] = [20, 12, 28];
/** A picture with more captions keeps the shortened ones of the screen, because the list would dwarf it. */
const CAPTION_LIMIT = 60;

/** Break a text into lines at its spaces. @param {string} text @param {(line: string) => boolean} fits */
function wrapped(text, fits) {
  /** @type {string[]} */
  const lines = [];
  for (const word of text.split(/\s+/)) {
    const longer = `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && fits(longer)) lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines;
}

/** List the steps that have a caption and are at least partly in the picture. @param {Geometry} geo @param {Scene} scene */
function stepsInSight(geo, { timeline: { steps, stepTexts }, cursor, future }) {
  return [...steps.keys()].filter((index) => {
    const endX = index + 1 < steps.length ? xOf(geo, steps[index + 1]) : geo.width;
    const isInSight = endX > geo.gutter && xOf(geo, steps[index]) < geo.width;
    return isInSight && stepTexts[index] !== "" && (future || steps[index] <= cursor);
  });
}

/**
 * Lay out the captions, and return the labels that refer to them.
 * @param {Geometry} geo @param {Scene} scene @param {Palette} palette
 * @param {(font: string, text: string) => number} measure
 */
export function captionsOf(geo, scene, palette, measure) {
  const { stepTexts } = scene.timeline;
  const inSight = stepsInSight(geo, scene);
  const listed = inSight.length > CAPTION_LIMIT ? [] : inSight;
  const fits = (/** @type {string} */ line) => measure(FONT, line) <= geo.width - INDENT_PX - 2 * MARGIN_PX;
  const rows = listed.flatMap((index) =>
    wrapped(stepTexts[index], fits).map((line, row) => ({ number: row === 0 ? `${index + 1}.` : "", line })),
  );
  return {
    labels: stepTexts.map((text, index) => (listed.includes(index) ? `${index + 1}.` : text)),
    height: rows.length === 0 ? 0 : rows.length * LINE_PX + MARGIN_PX,
    /** @param {CanvasRenderingContext2D} ctx @param {number} top */
    draw(ctx, top) {
      ctx.font = FONT;
      ctx.textAlign = "left";
      ctx.fillStyle = palette.ink;
      rows.forEach(({ number, line }, row) => {
        const y = top + (row + 1) * LINE_PX - 4;
        if (number !== "") ctx.fillText(number, MARGIN_PX, y);
        ctx.fillText(line, MARGIN_PX + INDENT_PX, y);
      });
    },
  };
}
