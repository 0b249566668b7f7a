// The kinds of message, and what answers what: `messages` of the catalogue.
// Modules need them while they load, before the catalogue has come; a test holds
// both equal.

/** In the order by which stored columns number them. */
export const KINDS = ["prepare", "promise", "accept", "accepted", "nack", "learn", "learned", "status"];

/** The requests, each with the kinds that answer it. @type {Record<string, string[]>} */
export const ANSWERED_BY = {
  prepare: ["promise", "nack"],
  accept: ["accepted", "nack"],
  learn: ["learned"],
  status: ["learn"],
};

/** The kinds that ask or tell. */
export const REQUESTS = new Set(Object.keys(ANSWERED_BY));
/** The kinds that do nothing but answer. */
export const REPLIES = new Set(KINDS.filter((kind) => !REQUESTS.has(kind)));
