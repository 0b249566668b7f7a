// The texts of the stage. The captions are in paxos/events/catalogue.json.

export const stage = {
  label: "The nodes and their messages",
  healHow: "Click the partition to heal the network.",
  commands: "Commands for the selected node or message",

  back: "Back",
  play: "Play",
  pause: "Pause",
  again: "Replay",
  goOn: "Continue",
  next: "Next",
  why: "Why?",
  speedLabel: "Playback speed",
  slower: "Slower",
  slowerTitle: "Slower (key: [)",
  faster: "Faster",
  fasterTitle: "Faster (key: ])",
  strip: "Key moments",
  asking: "question",
  /** @param {number} count */
  times: (count) => (count === 1 ? "once" : `${count.toLocaleString("en")} times`),
  /** @param {string} first @param {string} last */
  ballots: (first, last) => (first === last ? `ballot ${first}` : `ballots ${first} to ${last}`),
  toCome: "Still to come",
  /** @param {number} count */
  earlier: (count) => `${count.toLocaleString("en")} earlier`,
  /** @param {number} count */
  later: (count) => `${count.toLocaleString("en")} more`,
};
