// The message kinds, and the replies to each request. This duplicates `messages` in the event
// catalogue, because modules need the data before the catalogue has loaded. A test checks that the
// two are equal.

/** Stored indexes refer to a kind by its position in this list. */
export const KINDS = ["prepare", "promise", "accept", "accepted", "nack", "learn", "learned", "status"];

/** The requests, each with the kinds that answer it. @type {Record<string, string[]>} */
export const ANSWERED_BY = {
  prepare: ["promise", "nack"],
  accept: ["accepted", "nack"],
  learn: ["learned"],
  status: ["learn"],
};

/** The kinds that are requests. */
export const REQUESTS = new Set(Object.keys(ANSWERED_BY));
/** The kinds that are only ever replies. */
export const REPLIES = new Set(KINDS.filter((kind) => !REQUESTS.has(kind)));
