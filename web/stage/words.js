// The English of the stage. What it says of a run stands in paxos/events/catalogue.json.

/** @import {Flight} from "../log/timeline.js" */

import { words } from "../words.js";

export const stage = {
  label: "The nodes and their messages",
  nothingChosen: ["nothing", "chosen yet"],
  chosen: "chosen",
  held: "waits",
  heal: "Heal the network",
  healHow: "Click the wall to heal the network.",
  commands: "What can be done to it",
  /** @param {string} value */
  wants: (value) => `wants ${value}`,
  /** @param {string} value */
  asksFor: (value) => `asks for ${value}`,
  /** @param {string} node @param {string} status @param {string} promised @param {{ballot: string, text: string} | null} accepted @param {string | null} known */
  nodeLabel: (node, status, promised, accepted, known) =>
    [
      words.nodeLabel(node, words.statuses[status], promised),
      ...(accepted === null ? [] : [`has accepted ${accepted.text} ${words.at(accepted.ballot)}`]),
      ...(known === null ? [] : [`knows that ${known} is chosen`]),
    ].join(", "),
  /** @param {Flight} flight @param {string | null} held */
  messageLabel: ({ kind, source, to }, held) => `${words.messageTitle(words.kinds[kind], source, to)}${held === null ? "" : ", held"}`,

  back: "Back",
  play: "Play",
  pause: "Pause",
  again: "Again",
  goOn: "Go on",
  next: "Next",
  why: "Why?",
  speedLabel: "Playback speed",
  slower: "Slower",
  slowerTitle: "Slower (key: [)",
  faster: "Faster",
  fasterTitle: "Faster (key: ])",
  strip: "Turning points",
  toCome: "Still to come",
  /** @param {number} count */
  earlier: (count) => `${count.toLocaleString("en")} before`,
  /** @param {number} count */
  later: (count) => `${count.toLocaleString("en")} more`,
};
