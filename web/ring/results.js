// The top corners of the ring: the current instance and what it has chosen on the left, and the
// results of other instances on the right. This is the observer's view; a node may not know it yet.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {InstanceView, Value} from "../log/types.d.ts" */
/** @import {Geometry} from "./geometry.js" */

import { beganEarlier } from "../log/earlier_state.js";
import { compareNodes, sameValue } from "../log/lines.js";
import { pointsUpTo } from "../log/timeline.js";
import { nothing, svg } from "../vendor/lit-html/lit-html.js";
import { MIN_TEXT_PX } from "./geometry.js";
import { colourOf, rivalsIn, valueIn } from "./labels.js";
import { ring as texts } from "./ring_words.js";
import { fitted, widthOf } from "./text.js";

const OTHERS_SHOWN = 2;
/** The space above the first row, in font sizes. */
const TOP = 0.3;
/** The space between the parts of a row, and the padding of a value, in font sizes. */
const SPACE = 0.25;
const PADDING = 0.7;

/** @typedef {string | {value: Value}} Part a word or a value */

/**
 * @param {Timeline} timeline
 * @param {number} cursor
 * @param {number} instance
 * @param {InstanceView} view
 * @param {Geometry} geo
 * @param {string} [decider] the only acceptor, in the tour's first idea
 */
export function drawResults(timeline, cursor, instance, view, geo, decider) {
  const {
    font,
    corners: [left, right],
  } = geo;
  const x = left.x - left.width / 2;
  const line = (
    /** @type {string} */ name,
    /** @type {string} */ text,
    /** @type {number} */ y,
    /** @type {number} */ size,
  ) => {
    const shown = fitted([text], size, left.width);
    return svg`<text class=${name} x=${x} y=${font * (TOP + y)} font-size=${shown.font}>${shown.text}</text>`;
  };
  const [first] = view.chosen;
  const second = view.chosen.find(({ value }) => !sameValue(value, first.value));
  const chosen = (/** @type {Part[]} */ parts) => phrase(timeline, geo, parts, x, font * (TOP + 2.2), font, "start");
  const minor = Math.max(font * 0.84, MIN_TEXT_PX);
  const { shown, more } = otherResults(timeline, cursor, instance);
  const end = right.x + right.width / 2;
  const noChoice = line("minor", decider === undefined ? texts.nothingChosen : texts.decidesAlone(decider), 2.2, font);
  const isEarlier = !timeline.core.isMine(instance) || (first === undefined && beganEarlier(timeline, instance));
  const chosenBy = () =>
    geo.isPlain
      ? nothing
      : line("minor", texts.chosenBy(first.acceptors.toSorted(compareNodes), first.ballot), 3.5, minor);
  /** Long values get the whole row. @param {{value: Value}[]} values */
  const violation = (...values) => {
    const sentence = [texts.chosen, values[0], texts.and, values[1]];
    const fits = values.every(({ value }) => widthOf(valueIn(value, geo), MIN_TEXT_PX) <= valueWidth(geo, sentence));
    return svg`${chosen(fits ? sentence : values)}${line("violated", fits ? texts.twoChosen : texts.bothChosen, 3.5, minor)}`;
  };
  const result =
    first === undefined || isEarlier
      ? svg`<g class="result-empty">${isEarlier ? line("minor", texts.earlier, 2.2, font) : noChoice}</g>`
      : second === undefined
        ? svg`<g class="result-chosen">${chosen([texts.chosen, first])}${chosenBy()}</g>`
        : svg`<g class="result-broken">${violation(first, second)}</g>`;
  /** @param {(typeof shown)[number]} choice @param {number} row */
  const otherResult = (choice, row) =>
    phrase(
      timeline,
      geo,
      [texts.instanceChose(choice.instance), choice],
      end,
      font * (TOP + 0.8 + row * 1.4),
      minor,
      "end",
    );
  const others = shown.map((choice, row) => svg`<g>${otherResult(choice, row)}</g>`);
  const moreNote =
    more === 0
      ? nothing
      : svg`<text class="minor end" x=${end} y=${font * (TOP + 3.5)}
        font-size=${minor}>${texts.moreChosen(more)}</text>`;
  const { multi } = timeline;
  const titles = multi ? [multi.title, multi.words.slotTitle(multi.name), multi.name] : [texts.instance(instance)];
  const heading = () => line("instance", fitted(titles, font * 1.2, left.width).text, 0.8, font * 1.2);
  return svg`<g class="results" data-slot=${timeline.multi?.slot ?? nothing}>
    ${geo.isPlain || (instance === 0 && !multi) ? nothing : heading()}
    ${result}
    <g class="other-instances">
      ${others}
      ${moreNote}
    </g>
  </g>`;
}

/**
 * The latest choices of other instances up to the cursor, and how many more there are.
 * @param {Timeline} timeline @param {number} cursor @param {number} instance
 */
function otherResults({ chosen }, cursor, instance) {
  const count = pointsUpTo(chosen, cursor);
  const shown = [];
  let rest = count;
  for (; rest > 0 && (shown.length < OTHERS_SHOWN || chosen[rest - 1].instance === instance); rest -= 1) {
    if (chosen[rest - 1].instance !== instance) shown.push(chosen[rest - 1]);
  }
  return { shown, more: rest };
}

/** Return the width that a row leaves for each of its values, in the smallest font. @param {Geometry} geo @param {Part[]} parts */
function valueWidth(geo, parts) {
  const words = parts.filter((part) => typeof part === "string");
  const wordsWidth = widthOf(words.join(""), MIN_TEXT_PX) + (parts.length - 1) * SPACE * MIN_TEXT_PX;
  return (geo.corners[0].width - wordsWidth) / (parts.length - words.length) - PADDING * MIN_TEXT_PX;
}

/**
 * One row of words and values, scaled to fit a corner. Each value is on its colour.
 * @param {Timeline} timeline @param {Geometry} geo @param {Part[]} parts
 * @param {number} x @param {number} y @param {number} font @param {"start" | "end"} anchor
 */
function phrase(timeline, geo, parts, x, y, font, anchor) {
  const fit = (/** @type {Value} */ value) =>
    fitted([valueIn(value, geo)], font, valueWidth(geo, parts), MIN_TEXT_PX, rivalsIn(geo)).text;
  const pieces = parts.map((part) => {
    const value = typeof part === "string" ? null : part.value;
    const text = typeof part === "string" ? part : fit(part.value);
    return { text, value, ems: widthOf(text, font) / font + (value === null ? 0 : PADDING) };
  });
  const ems = pieces.reduce((sum, piece) => sum + piece.ems + SPACE, -SPACE);
  const size = Math.max(Math.min(font, geo.corners[0].width / ems), MIN_TEXT_PX);
  let left = anchor === "start" ? x : x - ems * size;
  return pieces.map(({ text, value, ems: wide }) => {
    const [from, width] = [left, wide * size];
    left += width + SPACE * size;
    if (value === null) return svg`<text class="word" x=${from} y=${y} font-size=${size}>${text}</text> `;
    return svg`<rect class="band ${colourOf(timeline, value)}" x=${from} y=${y - size * 0.66} width=${width}
      height=${size * 1.32} rx=${size * 0.35} /><text class="strong on-value" x=${from + width / 2} y=${y}
      font-size=${size}>${text}</text> `;
  });
}
