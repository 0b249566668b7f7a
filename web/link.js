// A link is a moment: the hash holds what is shown (a run, a story or the
// sandbox's recipe), the line at the cursor and the instance.

/** @import {App} from "./state.js" */

import { keep, kept } from "./kept.js";

/** The token that allows commands comes in the first address; it must not stay there. */
const TOKEN = "paxos-lab-token";

/** @param {App} app @returns {string} empty when no link can lead here, or when making it takes time (the sandbox's) */
export function hashOf(app) {
  const { source, timeline } = app;
  if (source?.kind === "live") return "#live";
  if (timeline === null || (source?.kind !== "run" && source?.kind !== "story")) return "";
  return momentHash(app, `${source.kind}=${encodeURIComponent(source.name)}`);
}

/** The line at the cursor, and the instance. @param {App} app @param {string} what is shown, as it stands in a link */
export function momentHash({ timeline, cursor, instance }, what) {
  const at = timeline !== null && cursor > 0 ? `&at=${timeline.nameOf(cursor)}` : "";
  return `#${what}${at}${instance === 0 ? "" : `&instance=${instance}`}`;
}

/** What a link names: a run or a story by its kind, or a room by its fields; and the moment. @param {string} hash */
export function momentOf(hash) {
  const fields = new URLSearchParams(hash.replace(/^#/, ""));
  const kind = fields.has("run") ? "run" : fields.has("story") ? "story" : null;
  const instance = Number(fields.get("instance") ?? "");
  return {
    fields,
    kind,
    name: fields.get(kind ?? "") ?? "",
    at: fields.get("at") ?? undefined,
    instance: Number.isInteger(instance) && instance > 0 ? instance : undefined,
  };
}

/**
 * Take the token out of the address, where a picture of the screen or a copied
 * link would give it away, and keep it for this tab.
 */
export function takeToken() {
  const fields = new URLSearchParams(location.hash.replace(/^#/, ""));
  const token = fields.get("token");
  if (token === null) return;
  keep("sessionStorage", TOKEN, token);
  fields.delete("token");
  const rest = [...fields].map(([name, value]) => (value === "" ? name : `${name}=${encodeURIComponent(value)}`)).join("&");
  history.replaceState(null, "", `${location.pathname}${location.search}${rest === "" ? "" : `#${rest}`}`);
}

/** @returns {string | null} */
export function keptToken() {
  return kept("sessionStorage", TOKEN);
}
