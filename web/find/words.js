// The texts of the message search.

import { words } from "../words.js";

const { counted } = words;
/** @param {string} meant */
const perhaps = (meant) => (meant === "" ? "" : ` Did you mean “${meant}”?`);

const FIELD_FORMS = /** @type {Record<string, string>} */ ({
  from: "a node, such as n3",
  to: "a node, such as n3",
  with: "a node, such as n3",
  ballot: "a ballot, such as 2.n3",
  promised: "a ballot, such as 2.n3",
  fate: "received, lost, wall, dropped, failed, died or open",
  answer: "none, any, nack, promise, accepted, learned or learn",
  held: "yes or no",
});
const TYPES = /** @type {Record<string, string>} */ ({ node: "a node", ballot: "a ballot", value: "a value" });

export const findWords = {
  title: "Find messages by pattern",
  query: "Query",
  hint: "promise reports:any",
  how: "Type a message type and conditions, such as accept from:n1 ballot>2.n3. Join up to three messages with then, answered-by or leads-to. A variable such as $v refers to what an earlier condition matched.",
  presets: "Examples",
  choosePreset: "Choose a pattern…",
  form: "Syntax and query builder",
  only: "Show only matches in the event list",
  /** @param {number} count @param {boolean} stopped */
  found: (count, stopped) => `${count === 0 ? "No match" : counted(count, "match", "matches")}${stopped ? " before the search was stopped at its limit. Add conditions to the first message." : "."}`,
  previous: "Previous match",
  next: "Next match",
  results: "Matches",
  /** @param {number} count */
  more: (count) => `Show ${counted(count, "more match", "more matches")}`,
  /** @param {number} at @param {string} text */
  errorAt: (at, text) => `At character ${at + 1}: ${text}`,

  // The description of a match
  /** @param {string} value */
  carries: (value) => `'${value}'`,
  /** @param {string} value @param {string} ballot */
  reports: (value, ballot) => `reports '${value}' at ${ballot}`,
  /** @param {string} ballot */
  promised: (ballot) => `has promised ${ballot}`,
  to: "to",

  // The form
  messageNumber: ["First message", "Second message", "Third message"],
  links: /** @type {Record<string, string>} */ ({
    then: "then (later, in the same instance)",
    "answered-by": "answered by",
    "leads-to": "leads to (sent by its receiver)",
  }),
  linkName: "Joined by",
  addMessage: "Add a message",
  removeMessage: "Remove this message",
  kind: "Type",
  anyKind: "any message",
  groups: { request: "any request", reply: "any reply" },
  from: "From",
  toNode: "To",
  ballot: "Ballot",
  value: "Value",
  reported: "Reports",
  fate: "Outcome",
  answer: "Reply",
  any: "any",
  comparison: "comparison",
  ops: /** @type {Record<string, string>} */ ({ ":": "is", "!=": "is not", "<": "below", "<=": "at most", ">": "above", ">=": "at least" }),
  fates: /** @type {Record<string, string>} */ ({
    received: "received",
    lost: "lost, for any reason",
    wall: "lost in a partition",
    dropped: "dropped by an injected fault",
    failed: "its call failed",
    died: "lost in a crash",
    open: "never seen to arrive",
  }),
  answers: /** @type {Record<string, string>} */ ({
    none: "no reply",
    any: "any reply",
    nack: "a Nack (rejected)",
    promise: "a Promise",
    accepted: "an Accepted",
    learned: "a Learned",
    learn: "a Learn",
  }),
  valueHint: "any, none, apple, $v",
  ballotHint: "2.n3 or $b",

  errors: /** @satisfies {Record<string, string | ((...parts: string[]) => string)>} */ ({
    sign: (sign) => `“${sign}” is not allowed here. A query consists of keywords such as accept, and conditions such as from:n1.`,
    word: (word, meant) => `“${word}” is not a message type or a keyword.${perhaps(meant)}`,
    field: (field, meant) => `there is no field “${field}”.${perhaps(meant)}`,
    order: (field, op) => `“${field}” cannot be compared with “${op}”: use : or !=.`,
    value: (field, value) => `“${value}” is not valid for ${field}. Expected ${FIELD_FORMS[field] ?? "a word"}.`,
    noValue: (field) => `${field} needs a value${FIELD_FORMS[field] === undefined ? "" : `: ${FIELD_FORMS[field]}`}.`,
    oneBallot: (op) => `“${op}” compares with one ballot, not with a list.`,
    quote: "the closing quotation mark is missing.",
    noName: "“$” needs a name, such as $v.",
    noVariable: "only nodes, ballots and values can be given a $name.",
    unbound: (name) => `${name} is not defined yet: an earlier condition must set it, such as value:${name}.`,
    otherType: (name, was, is) => `${name} is already ${TYPES[was]}, so it cannot be ${TYPES[is]}.`,
    nothingBefore: (link) => `“${link}” joins two messages, and there is none before it.`,
    nothingAfter: (link) => `“${link}” joins two messages, and none follows it.`,
    tooMany: "at most 3 messages can be joined.",
  }),

  /** Example queries, each with a name and an explanation. */
  patterns: /** @type {{name: string, query: string, teaches: string}[]} */ ([
    {
      name: "A Promise that reports a value",
      query: "promise reports:any",
      teaches: "The key idea of Paxos: the proposer must propose the reported value with the highest ballot instead of its own.",
    },
    {
      name: "A Promise reports a value, an Accept proposes another",
      query: "promise reports:$v ballot:$b then accept ballot:$b value!=$v",
      teaches: "This is correct only if another Promise reported a higher ballot, or if the proposer's majority did not include this Promise. Otherwise it violates R4 (justified accept).",
    },
    {
      name: "An Accept rejected by a Nack",
      query: "accept answered-by nack",
      teaches: "The acceptor promised a higher ballot before this Accept arrived.",
    },
    {
      name: "A rejected Accept at or above the promised ballot",
      query: "accept ballot:$b answered-by nack promised<=$b",
      teaches: "A correct acceptor accepts such a proposal, so there should be no match.",
    },
    {
      name: "A request that got no reply",
      query: "request unanswered",
      teaches: "The request or its reply is lost or late, or the acceptor is down. The proposer cannot tell which.",
    },
    {
      name: "An Accepted that never reached the proposer",
      query: "accept received answered-by accepted lost",
      teaches: "The value may be chosen although no node knows it. In that case, every majority of Promises for a higher ballot reports it.",
    },
    {
      name: "A Nack, then a higher ballot",
      query: "nack promised:$p leads-to prepare ballot>$p",
      teaches: "A Nack reports the ballot that the proposer must exceed.",
    },
    {
      name: "Another proposer's Prepare comes in between",
      query: "prepare ballot:$b from:$p then prepare ballot>$b from!=$p then accept ballot:$b",
      teaches: "Duelling proposers: an acceptor that received the higher Prepare first rejects this Accept.",
    },
    {
      name: "A second value is proposed",
      query: "accept value:$v ballot:$b then accept ballot>$b value!=$v",
      teaches: "This is safe only if the lower ballot has not chosen its value and never can. Check what the Promises in between reported.",
    },
    { name: "Lost in a partition", query: "fate:wall", teaches: "Messages that could not cross a partition." },
    { name: "Part of a violation", query: "rule:any", teaches: "Messages that the checker cites as evidence." },
  ]),
};
