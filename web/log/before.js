// Validates `before` in run.json: what the nodes held when a live run started. state/live.js has its type.

import { isOfKind } from "./lines.js";

/** @typedef {(field: any) => boolean} Test */

/** @param {string} kind a type of the event catalogue @returns {Test} */
const of = (kind) => (field) => isOfKind(kind, field);
/** @param {Test} fits @returns {Test} */
const optional = (fits) => (field) => field === undefined || fits(field);
/** @param {Test} fits @returns {Test} */
const listOf = (fits) => (field) => Array.isArray(field) && field.every(fits);
/** @param {Test} fits @returns {Test} */
const mapOf = (fits) => (field) => isOfKind("object", field) && Object.values(field).every(fits);
/** @param {Record<string, Test>} parts @returns {Test} */
const objectOf = (parts) => (field) =>
  isOfKind("object", field) && Object.entries(parts).every(([name, fits]) => fits(field[name]));

const isProposal = objectOf({ ballot: of("ballot?"), value: of("value") });
/** @type {Test} */
const isProposalOrNone = (field) => field === undefined || field === null || isProposal(field);

const isNode = objectOf({
  promised: of("ballot?"),
  accepted: isProposalOrNone,
  learned: isProposalOrNone,
  leads: optional(of("ballot?")),
  applied_slot: optional(of("slot")),
  checkpoint_slot: optional(of("slot")),
  proposals: optional(of("pairs")),
});

const isEntry = objectOf({
  key: of("key"),
  value: of("data"),
  lease: optional(of("text")),
  created: of("int"),
  modified: of("int"),
  version: of("int"),
});

const isStore = objectOf({
  slot: of("slot"),
  key_count: of("int"),
  entries: listOf(isEntry),
  sessions: mapOf(of("int")),
  leases: mapOf(objectOf({ ttl_s: of("int"), stamp: of("int") })),
  disks: mapOf(of("text")),
  revision: of("int"),
  stamp: of("int"),
  epoch: of("int"),
});

export const isValidBefore = objectOf({
  nodes: mapOf(isNode),
  instance: optional(of("instance")),
  slot: optional(of("slot")),
  store: optional(isStore),
  voters: optional(mapOf((voters) => voters === null || listOf(of("node"))(voters))),
});
