// The English of the stage. What it says of a run stands in paxos/events/catalogue.json.

export const stage = {
  label: "The nodes and their messages",
  healHow: "Click the partition to heal the network.",
  commands: "What can be done to it",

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
