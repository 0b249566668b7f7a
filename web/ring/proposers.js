// The proposers whose logged state has the shape that the web UI expects. The log format leaves
// that shape to the implementation.

/** @import {InstanceView} from "../log/types.d.ts" */

import { isOfKind } from "../log/lines.js";

/** @param {InstanceView} view @returns {InstanceView["proposers"]} */
export function proposersOf({ proposers }) {
  return Object.fromEntries(
    Object.entries(proposers).filter(([, { phase, ballot, wanted }]) => isOfKind("text", phase) && isOfKind("ballot", ballot) && isOfKind("value?", wanted)),
  );
}
