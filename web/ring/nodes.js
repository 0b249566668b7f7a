// Draws a node: the acceptor's state inside the circle, the proposer's badge on the top edge, and
// the node's status on the bottom edge.

/** @import {Condition} from "../log/disk_conditions.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Memory, State} from "../log/types.d.ts" */
/** @import {Badge} from "./badges.js" */
/** @import {Box, Circle, Geometry} from "./geometry.js" */

import { isStateGone } from "../log/disk_conditions.js";
import { NO_BALLOT } from "../log/lines.js";
import { isSpare } from "../log/quorums.js";
import { instanceOf } from "../log/reducer.js";
import { MAX_BATCH_CHARS, styleOf, valueText as fullText } from "../log/values.js";
import { nothing, svg } from "../vendor/lit-html/lit-html.js";
import { words } from "../words.js";
import { badgeTexts } from "./badges.js";
import { MIN_TEXT_PX, minNodeText, segment, tagWidth } from "./geometry.js";
import { colourOf, rivalsIn, valueIn } from "./labels.js";
import { ring as texts } from "./ring_words.js";
import { shortenedTo } from "./shorten.js";
import { fitted, startWithin, widthOf } from "./text.js";

/** @typedef {{leader: string | null, disk: string | null}} Role the tags of a Multi-Paxos node */
/** @typedef {{kind: string, text: string, shown: string, font: number, box: Box}} Tag `shown` may be shorter than `text` */
/**
 * @typedef {object} NodeShape
 * @property {string} name
 * @property {Circle} spot
 * @property {string} status
 * @property {string | undefined} change a fault that is starting or ending
 * @property {boolean} isGuest
 * @property {boolean} isSpare whether it has no vote in the slot shown
 * @property {Memory} memory for a node that is down, and on a plain ring, the same as `disk`
 * @property {Memory} disk
 * @property {Condition} diskCondition
 * @property {import("../log/types.d.ts").Value | null} learned
 * @property {Badge | undefined} badge
 * @property {Role | undefined} role
 * @property {Tag[]} tags
 * @property {string[]} rivals the values of the instance, which must not look alike when they are cut
 * @property {boolean} showsBallots
 * @property {boolean} showsPromise
 */

/** @typedef {{text: string, drawing: unknown}} NodeRow a row inside a node, with its visible text */

/** Where the line between `promised` and `accepted` runs, as a fraction of the radius below the centre. */
const CHORD = 0.06;
/** The height of each of the two rows of a long batch name, as a fraction of the radius. */
const BATCH_ROW = 0.21;
/** To stay complete, such a name may be smaller than other texts. */
const MIN_BATCH_PX = 8;

/**
 * @param {State} state @param {number} instance @param {Geometry} geo @param {Badge[]} badges @param {string[]} shared the nodes that are in both majorities
 * @param {(node: string) => Role | undefined} roleOf @param {(node: string) => Condition} diskOf
 * @param {Record<string, string[]>} [lists] each node's own list of voters, to show in place of its role @returns {NodeShape[]}
 */
export function nodesOf(state, instance, geo, badges, shared, roleOf, diskOf = () => "healthy", lists = undefined) {
  const view = instanceOf(state, instance);
  return [...geo.spots].map(([name, spot]) => {
    const { status = "up", change } = state.nodes[name] ?? {};
    const condition = texts.condition(state.nodes[name]);
    const diskCondition = diskOf(name);
    const stored = isStateGone(diskCondition) ? undefined : view.acceptors[name];
    const disk = stored?.disk ?? { promised: NO_BALLOT, accepted: null };
    const memory = status === "down" || geo.isPlain ? disk : (view.acceptors[name]?.memory ?? disk);
    const learned = view.learned[name]?.value ?? null;
    const badge = badges.find(({ node }) => node === name);
    const recovered = diskCondition === "recovered" ? { leader: null, disk: words.diskTags.recovered } : undefined;
    const role = recovered ?? (status === "down" ? undefined : roleOf(name));
    const above = badge?.text ?? role?.leader ?? role?.disk ?? null;
    // A batch's name is too long for a tag, so it is not repeated if the node shows it already.
    const isRepeated = geo.batches && learned === disk.accepted?.value;
    const hasNewVote = memory.accepted?.ballot !== disk.accepted?.ballot;
    const record = disk.accepted === null ? null : hasNewVote ? "vote" : "promise";
    const below = /** @type {[boolean, string, ...string[]][]} */ ([
      [condition !== null, change === undefined ? "halted" : "changing", condition],
      [shared.includes(name), "shared", texts.inBoth],
      [memory.promised !== disk.promised || hasNewVote, "volatile", texts.notOnDisk(record), texts.unsynced(record)],
      [learned !== null, "learned", texts.learned(isRepeated ? "" : valueIn(learned ?? "", geo)).trim()],
    ]).find(([applies]) => applies);
    const roleTag = isSpare(state, name)
      ? tag("spare", [[texts.spare, above].filter(Boolean).join(", "), texts.spare], spot, -1, geo)
      : above && tag(above === role?.disk ? "halted" : "proposer", [above], spot, -1, geo);
    const upper = lists === undefined ? roleTag : tag("list", texts.ownList(lists[name]), spot, -1, geo);
    const tags = [
      ...(upper ? [upper] : []),
      ...(below === undefined ? [] : [tag(below[1], /** @type {string[]} */ (below.slice(2)), spot, 1, geo)]),
    ];
    return {
      name,
      spot,
      status,
      change,
      isGuest: !state.members.includes(name),
      isSpare: lists === undefined && isSpare(state, name),
      memory,
      disk,
      diskCondition,
      learned,
      badge,
      role,
      tags,
      rivals: geo.rivals ?? [],
      showsBallots: !geo.isPlain,
      showsPromise: !geo.hidesPromises,
    };
  });
}

/**
 * @param {string} kind
 * @param {string[]} wordings from the longest to the shortest
 * @param {Circle} spot
 * @param {1 | -1} side bottom or top edge
 * @param {Geometry} geo
 * @returns {Tag}
 */
function tag(kind, wordings, spot, side, geo) {
  const { tagFont } = geo;
  const rivals = kind === "learned" ? rivalsIn(geo).map(texts.learned) : [];
  const minSize = Math.min(tagFont, MIN_TEXT_PX);
  const { text: shown, font } = fitted(wordings, tagFont, tagWidth(spot) - tagFont, minSize, rivals);
  return {
    kind,
    text: wordings[0],
    shown,
    font,
    box: {
      x: spot.x,
      y: spot.y + side * (spot.r + tagFont * 0.1),
      width: widthOf(shown, font) + tagFont,
      height: tagFont * 1.55,
    },
  };
}

/**
 * @param {Timeline} timeline
 * @param {NodeShape} node
 * @param {{picked: boolean, dimmed: boolean}} look
 * @param {(name: string) => void} pick
 */
export function drawNode(timeline, node, { picked, dimmed }, pick) {
  const { name, spot, status, isGuest, learned, badge, role } = node;
  const { x, y, r } = spot;
  const gone = isStateGone(node.diskCondition) ? words.diskTags[node.diskCondition] : null;
  const notice = isGuest ? texts.guest : gone;
  const rows = notice === null ? [promised(node), accepted(timeline, node)] : [];
  const visibleRows = node.showsPromise ? rows : rows.slice(1);
  const label = nodeLabel(timeline, node, notice, visibleRows);
  const learnedFill =
    learned === null
      ? nothing
      : svg`<path class="knows v${styleOf(timeline.values, learned).index}" d=${segment(spot, r * CHORD, "above")} />`;
  const contents = isGuest
    ? textRow("minor", x, y + r * 0.32, fitted([texts.guest], r * 0.32, r * 2))
    : gone !== null
      ? diskNotice(spot, gone)
      : rows.map(({ drawing }) => drawing);
  const edgeWidth = Math.max(r * (badge === undefined && !role?.leader ? 0.022 : 0.04), 1.2);
  return svg`
    <circle class="backing" cx=${x} cy=${y} r=${r} />
    <g class="node ${status} ${picked ? "picked" : ""} ${dimmed ? "dimmed" : ""} ${isGuest ? "guest" : ""}"
      role="button" tabindex="0"
      aria-pressed=${picked} aria-label=${label} data-node=${name} data-change=${node.change ?? nothing}
      data-disk=${node.diskCondition} ?data-spare=${node.isSpare} @click=${() => pick(name)}>
      <circle class="body" cx=${x} cy=${y} r=${r} />
      ${learnedFill}
      <text class="name" x=${x} y=${y - r * (isGuest ? 0.2 : 0.52)}
        font-size=${Math.max(r * (isGuest ? 0.5 : 0.35), minNodeText(r))}>${name}</text>
      ${contents}
      <circle class="edge" cx=${x} cy=${y} r=${r} stroke-width=${edgeWidth} />
      ${badge?.timer ? timerArc(spot, badge.timer) : nothing}
      ${node.tags.map(drawTag)}
    </g>`;
}

/** @param {Timeline} timeline @param {import("../log/types.d.ts").Value} value @param {string[]} rivals */
const valueText = (timeline, value, rivals) =>
  shortenedTo(fullText(value), rivals, timeline.multi ? MAX_BATCH_CHARS : 10);

/**
 * Return a node's accessible name. It starts with the visible text, so that speech input can find the node.
 * Whatever a small node abbreviates then follows in full.
 * @param {Timeline} timeline @param {NodeShape} node @param {string | null} notice shown instead of the acceptor's state
 * @param {NodeRow[]} rows
 */
function nodeLabel(timeline, node, notice, rows) {
  const { name, status, change = status, memory, disk, learned, badge, role, tags, rivals, showsBallots } = node;
  const withBallot = (/** @type {string} */ word, /** @type {string} */ ballot) =>
    showsBallots ? `${word} ${ballot}` : word;
  const vote = (/** @type {Memory["accepted"]} */ one) =>
    one === null
      ? texts.nothingAccepted
      : `${withBallot(texts.accepted, one.ballot)} ${valueText(timeline, one.value, rivals)}`;
  const promise = memory.promised === NO_BALLOT ? texts.nothingPromised : withBallot(texts.promised, memory.promised);
  const parts = new Set([
    name,
    notice,
    ...rows.map(({ text }) => text),
    ...tags.map(({ shown }) => shown),
    ...(notice === null ? [promise, vote(disk.accepted ?? memory.accepted)] : []),
    ...tags.map(({ text }) => text),
    words.changes[change] ?? words.statuses[change],
    memory.accepted && vote(memory.accepted),
    learned !== null && texts.learned(valueText(timeline, learned, rivals)),
    ...(badge === undefined ? [role?.leader, role?.disk] : badgeTexts(badge)),
  ]);
  return [...parts].filter(Boolean).join(", ");
}

/** Join the words that are not empty. @param {string[]} parts */
const joinWords = (parts) => parts.filter(Boolean).join(" ");

/** The font size of `promised` and `accepted`. @param {number} r */
const wordSize = (r) => Math.min(Math.max(r * 0.195, 11), r * 0.235);

/** @param {string} look CSS classes @param {number} x @param {number} y @param {{text: string, font: number}} row */
function textRow(look, x, y, { text, font }) {
  return svg`<text class=${look} x=${x} y=${y} font-size=${font}>${text}</text>`;
}

/** Say that a node's disk is gone, in two rows if the node is small. @param {Circle} spot @param {string} text */
function diskNotice({ x, y, r }, text) {
  const rows = widthOf(text, minNodeText(r)) <= r * 1.7 ? [text] : text.split(/(?<= )/);
  const fit = (/** @type {string} */ row) => fitted([row], r * 0.29, r * 1.7, minNodeText(r));
  return rows.map((row, index) =>
    textRow("value", x, y + r * (0.12 + (index - (rows.length - 1) / 2) * 0.36), fit(row)),
  );
}

/**
 * Fit a word and a ballot into one row. Only the word is shortened.
 * @param {"promised" | "accepted"} name @param {string} ballot @param {number} r @param {number} width
 */
function wordBefore(name, ballot, r, width) {
  const choices = [texts[name], texts.short[name], ""];
  const wordings = choices.map((word) => `${word} ${ballot}`);
  const { text, font } = fitted(wordings, wordSize(r), width, minNodeText(r));
  return { word: choices[wordings.indexOf(text)] ?? "", font };
}

/** @param {NodeShape} node @returns {NodeRow} */
function promised({ spot: { x, y, r }, memory, disk, showsBallots }) {
  const top = y - r * 0.14;
  if (memory.promised === NO_BALLOT) {
    const noPromise = fitted([texts.nothingPromised], wordSize(r), r * 1.9, minNodeText(r));
    return { text: noPromise.text, drawing: textRow("promised minor", x, top, noPromise) };
  }
  const ballot = showsBallots ? memory.promised : "";
  const { word, font } = wordBefore("promised", ballot, r, r * 1.8);
  const drawing = svg`<text class="promised state ${memory.promised === disk.promised ? "" : "volatile"}" x=${x} y=${top}
    font-size=${font}>${word} <tspan class="ballot">${ballot}</tspan></text>`;
  return { text: joinWords([word, ballot]), drawing };
}

/**
 * The lower half: filled with the value's colour once it is on disk, and dashed before that.
 * @param {Timeline} timeline @param {NodeShape} node @returns {NodeRow}
 */
function accepted(timeline, { spot, memory, disk, rivals, showsBallots }) {
  const { x, y, r } = spot;
  const shown = disk.accepted ?? memory.accepted;
  if (shown === null) {
    const noVote = fitted([texts.nothingAccepted, texts.short.nothingAccepted], wordSize(r), r * 1.75, minNodeText(r));
    const drawing = svg`<path class="chord" d="M${x - r} ${y + r * CHORD}h${2 * r}" />
      ${textRow("minor", x, y + r * 0.34, noVote)}`;
    return { text: noVote.text, drawing };
  }
  const text = valueText(timeline, shown.value, rivals);
  const rivalTexts = rivals.map((rival) => valueText(timeline, rival, rivals));
  const single = fitted([text], r * 0.29, r * 1.45, minNodeText(r), rivalTexts);
  const isTooLong = single.text !== text || single.font < r * 0.19;
  const hasRoomForTwo = r * BATCH_ROW >= MIN_BATCH_PX;
  const rows = timeline.multi && isTooLong && hasRoomForTwo ? twoRows(text, r, rivalTexts) : [single];
  const size = Math.min(...rows.map(({ font }) => font));
  const unsaved = memory.accepted?.ballot === disk.accepted?.ballot ? null : memory.accepted;
  const tone = disk.accepted === null ? "volatile" : "on-value";
  const savedFill =
    disk.accepted === null
      ? nothing
      : svg`<path class="lower v${styleOf(timeline.values, disk.accepted.value).index}"
        d=${segment(spot, r * CHORD, "below")} />`;
  const unsavedOutline =
    unsaved === null
      ? nothing
      : svg`<path class="unsaved ${colourOf(timeline, unsaved.value)}" stroke-width=${r * 0.06}
        stroke-dasharray="${r * 0.1} ${r * 0.07}" d=${segment({ ...spot, r: r * 0.95 }, r * CHORD, "below")} />`;
  const ballot = showsBallots ? shown.ballot : "";
  const { word, font } = wordBefore("accepted", ballot, r, r * 1.72);
  const valueRows = rows.map(
    ({ text: row }, index) =>
      svg`<text class="value ${tone}" x=${x} y=${y + r * (rows.length > 1 ? 0.44 + index * BATCH_ROW : 0.56)}
        font-size=${size}>${row}</text>${row.endsWith(" ") ? " " : nothing}`,
  );
  const drawing = svg`
    ${savedFill}
    ${unsavedOutline}
    <text class="state ${tone}" x=${x} y=${y + r * (rows.length > 1 ? 0.21 : 0.26)}
      font-size=${font}>${word} <tspan>${ballot}</tspan></text>
    ${valueRows}`;
  return { text: joinWords([word, ballot, rows.map((row) => row.text).join("")]), drawing };
}

/**
 * Fit a batch's name into two rows. If its halves do not fit, fill the first row.
 * @param {string} text @param {number} r @param {string[]} rivals
 */
function twoRows(text, r, rivals) {
  const widths = [r * 1.6, r * 1.3];
  const even = halves(text);
  const minSize = Math.min(MIN_TEXT_PX, r * BATCH_ROW);
  const start = startWithin(text, minSize, widths[0]);
  const fits = even.every((half, index) => widthOf(half, minSize) <= widths[index]);
  const rows = fits ? even : [start, text.slice(start.length)];
  const rivalEnds = rivals.filter((rival) => rival.startsWith(rows[0])).map((rival) => rival.slice(rows[0].length));
  return rows.map((row, index) => fitted([row], r * 0.19, widths[index], minSize, rivalEnds));
}

/**
 * Split a batch's name into two rows, after the space or equals sign that is nearest to its middle.
 * @param {string} text
 */
function halves(text) {
  const letters = [...text];
  const middle = Math.ceil(letters.length * 0.55);
  const breaks = letters.flatMap((letter, index) =>
    " =".includes(letter) && Math.abs(index + 1 - middle) < letters.length * 0.3 ? [index + 1] : [],
  );
  const [cut = middle] = breaks.sort((one, other) => Math.abs(one - middle) - Math.abs(other - middle));
  return [letters.slice(0, cut).join(""), letters.slice(cut).join("")];
}

/**
 * An arc around the node that shrinks as the timer runs.
 * @param {Circle} spot @param {import("./timers.js").Timer} timer
 */
function timerArc({ x, y, r }, { timer, leftMs, totalMs }) {
  const radius = r * 1.075;
  const length = 2 * Math.PI * radius;
  return svg`<circle class="timer ${timer}" cx=${x} cy=${y} r=${radius} stroke-width=${r * 0.045}
    stroke-dasharray="${(length * leftMs) / totalMs} ${length}" transform="rotate(-90 ${x} ${y})" />`;
}

/** @param {Tag} tag */
function drawTag({ kind, shown, font, box: { x, y, width, height } }) {
  return svg` <g class="tag ${kind}"><rect x=${x - width / 2} y=${y - height / 2} width=${width} height=${height}
    rx=${height / 2} /><text x=${x} y=${y} font-size=${font}>${shown}</text></g>`;
}
