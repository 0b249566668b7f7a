// Links to a moment of a run. The hash holds the source (a run, a story or a sandbox recipe), the
// event at the cursor and the instance or Multi-Paxos slot.

/** @import {App} from "../state/app.js" */

import { keep, kept } from "./storage.js";

/** Storage key of the token that authorises commands. The token arrives in the first URL and must not stay there. */
const TOKEN = "paxos-lab-token";

/** @param {App} app @returns {string} empty if there is no link, or if it is built asynchronously (the sandbox's) */
export function hashOf(app) {
  const { source, timeline } = app;
  if (source?.kind === "live") return "#live";
  if (timeline === null || (source?.kind !== "run" && source?.kind !== "story")) return "";
  return momentHash(app, `${source.kind}=${encodeURIComponent(source.name)}`);
}

/** Return the hash for the event at the cursor and the instance. @param {App} app @param {string} what is shown, as it stands in a link */
export function momentHash({ timeline, cursor, instance }, what) {
  if (timeline?.multi) return `#${what}&slot=${timeline.multi.name}&at=${timeline.multi.linkedAt(Math.max(cursor, 0))}`;
  const at = timeline !== null && cursor > 0 ? `&at=${timeline.nameOf(cursor)}` : "";
  return `#${what}${at}${instance === 0 ? "" : `&instance=${instance}`}`;
}

/** Parse a hash into its fields, the run or story that it names, and the moment. @param {string} hash */
export function momentOf(hash) {
  const fields = new URLSearchParams(hash.replace(/^#/, ""));
  const kind = fields.has("run") ? "run" : fields.has("story") ? "story" : null;
  const instance = Number(fields.get("instance") ?? "");
  return {
    fields,
    kind,
    name: fields.get(kind ?? "") ?? "",
    at: fields.get("at") ?? undefined,
    slot: fields.get("slot") ?? undefined,
    instance: Number.isInteger(instance) && instance > 0 ? instance : undefined,
  };
}

/**
 * Move the token from the URL to this tab's storage, so that a screenshot or a copied link does not
 * reveal it. Return whether the URL had one.
 */
export function takeToken() {
  const fields = new URLSearchParams(location.hash.replace(/^#/, ""));
  const token = fields.get("token");
  if (token === null) return false;
  keep("sessionStorage", TOKEN, token);
  fields.delete("token");
  const rest = [...fields].map(([name, value]) => (value === "" ? name : `${name}=${encodeURIComponent(value)}`)).join("&");
  history.replaceState(null, "", `${location.pathname}${location.search}${rest === "" ? "" : `#${rest}`}`);
  return true;
}

/** @returns {string | null} */
export function keptToken() {
  return kept("sessionStorage", TOKEN);
}
