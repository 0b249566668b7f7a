// What the ring shows about each active proposer: its value, the replies to its ballot, and its timer.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {State} from "../log/types.d.ts" */
/** @import {Box, Circle, Geometry, Point} from "./geometry.js" */
/** @import {Space} from "./space.js" */
/** @import {Timer} from "./timers.js" */

import { quorum } from "../log/quorums.js";
import { instanceOf } from "../log/reducer.js";
import { nothing, svg } from "../vendor/lit-html/lit-html.js";
import { distance, gapTo, MIN_TEXT_PX, towards } from "./geometry.js";
import { drawLeader, valueIn } from "./labels.js";
import { proposersOf } from "./proposers.js";
import { ring as texts } from "./ring_words.js";
import { widthOf } from "./text.js";
import { runningTimer } from "./timers.js";

/** @typedef {{text: string, have: number, need: number}} Replies */
/** @typedef {{node: string, spot: Circle, text: string, replies: Replies | null, timer: Timer | null}} Badge */
/**
 * @typedef {{badge: Badge, box: Box, leader: Point, font: number}} Progress the box beside a proposer, with its replies and timer
 */

const ROW_HEIGHT = 1.35;
const DOT_STEP = 0.85;
/** How many events to search backwards for a proposer's restart. */
const MAX_RESTART_SEARCH = 2000;

/**
 * @param {Timeline} timeline
 * @param {number} cursor
 * @param {State} state
 * @param {number} instance
 * @param {Geometry} geo
 * @returns {Badge[]}
 */
export function badgesOf(timeline, cursor, state, instance, geo) {
  const view = instanceOf(state, instance);
  return Object.entries(proposersOf(view)).flatMap(([node, { wanted, phase, ballot }]) => {
    const spot = geo.spots.get(node);
    if (!wanted || spot === undefined) return [];
    const { promises_heard = [], accepts_heard = [], value = null } = view.ballots[ballot] ?? {};
    // The phase changes one event before the first Accept is sent.
    const sentAccept = phase === "accepting" && value !== null;
    const kind = sentAccept ? "accepted" : "promise";
    const heard = (sentAccept ? accepts_heard : promises_heard).length;
    // The state counts replies by ballot, but a broken proposer may reuse a ballot after a restart.
    const forgotten = heard > 0 && noReplySinceRestart(timeline, cursor, instance, node, kind);
    const replies = {
      text: texts.replies(kind, ballot),
      have: forgotten ? 0 : heard,
      need: quorum(state, sentAccept ? 2 : 1),
    };
    const isWaiting = phase === "preparing" || phase === "accepting";
    return [
      {
        node,
        spot,
        text: texts.proposer(valueIn(sentAccept ? value : wanted, geo)),
        replies: isWaiting && !geo.isPlain ? replies : null,
        timer: geo.isPlain ? null : runningTimer(timeline, cursor, instance, node),
      },
    ];
  });
}

/**
 * Whether a node has counted no reply of this kind since it last started.
 * @param {Timeline} timeline @param {number} cursor @param {number} instance @param {string} node @param {string} kind
 */
function noReplySinceRestart(timeline, cursor, instance, node, kind) {
  const reply = `${kind}_received`;
  for (let at = cursor; at >= Math.max(cursor - MAX_RESTART_SEARCH, 0); at -= 1) {
    if (timeline.nodeOf(at) !== node) continue;
    const event = timeline.eventOf(at);
    if (event === "node_started") return true;
    if (event === reply && timeline.instanceOf(at) === instance && timeline.line(at).ignored === undefined)
      return false;
  }
  return false;
}

/** The badge in words, for a screen reader. @param {Badge} badge */
export function badgeTexts({ text, replies, timer }) {
  return [
    text,
    ...(replies === null ? [] : [`${replies.text}: ${texts.replyCount(replies.have, replies.need)}`]),
    ...(timer === null ? [] : [texts.timer(timer.timer, timer.leftMs)]),
  ];
}

/**
 * @param {Badge} badge
 * @param {Space} space
 * @param {boolean} outside only outside the ring, where no message passes
 * @returns {Progress | null}
 */
export function placeProgress(badge, space, outside) {
  const { spot, replies, timer } = badge;
  const { geo } = space;
  const font = Math.max(geo.font * 0.8, MIN_TEXT_PX);
  const widths = [
    ...(replies === null ? [] : [widthOf(replies.text, font) + font * (0.4 + replies.need * DOT_STEP)]),
    // Measured for the widest time, so that the box does not move while the timer runs.
    ...(timer === null ? [] : [widthOf(texts.timer(timer.timer, 888), font)]),
  ];
  if (widths.length === 0) return null;
  const centre = { x: geo.cx, y: geo.cy };
  const size = { width: Math.max(...widths) + font * 0.8, height: font * (widths.length * ROW_HEIGHT + 0.4) };
  const penalty = (/** @type {Box} */ box) =>
    outside && distance(box, centre) < distance(spot, centre) * 0.95 ? Infinity : 2 * gapTo(box, spot);
  const box = space.takeNear(size, spot, { reach: spot.r * (outside ? 1.3 : 2.2) + size.width / 2, penalty });
  return box === null ? null : { badge, box, font, leader: towards(spot, box, spot.r) };
}

/** @param {Progress} progress */
export function drawProgress(progress) {
  const {
    badge: { node, replies, timer },
    box,
    font,
  } = progress;
  const [left, top] = [box.x - box.width / 2, box.y - box.height / 2];
  const row = (/** @type {number} */ index) => top + font * (0.2 + (index + 0.5) * ROW_HEIGHT);
  const dot = (/** @type {Replies} */ { have, need }, /** @type {number} */ index) =>
    svg`<circle class=${index < have ? "heard" : ""}
      cx=${left + box.width - font * (0.75 + (need - 1 - index) * DOT_STEP)} cy=${row(0)} r=${font * 0.3} />`;
  /** @param {Replies} replies */
  const dots = (replies) => Array.from({ length: replies.need }, (_, index) => dot(replies, index));
  const replyRow =
    replies === null
      ? nothing
      : svg`<text x=${left + font * 0.4} y=${row(0)} font-size=${font}>${replies.text}</text>${dots(replies)}`;
  const timerRow =
    timer === null
      ? nothing
      : svg`<text class="minor" x=${left + font * 0.4} y=${row(replies === null ? 0 : 1)}
        font-size=${font}>${texts.timer(timer.timer, timer.leftMs)}</text>`;
  return svg`<g class="progress" data-of=${node}>
    ${drawLeader(progress)}
    <rect x=${left} y=${top} width=${box.width} height=${box.height} rx=${font * 0.4} />
    ${replyRow}
    ${timerRow}
  </g>`;
}
