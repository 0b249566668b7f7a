// Loads the web UI's own files: data, modules and style sheets. It retries, because browsers abort requests when the
// machine's network interfaces change, which happens while containers start.
//
// A published site has its files in folders that are named by their content, and its HTML names those folders. So a
// page gets the files of its own version, or none. See orchestrator/course/static_site.py.

import { LogError } from "./files.js";
import { keptToken } from "../utils/link.js";
import { words } from "../words.js";

/** The number of attempts per request, and the delay between them. */
const TRIES = 4;
const TRY_AGAIN_MS = 250;
/** A failure is reported even if the check for a new version gets no response. */
const VERSION_CHECK_MS = 5000;
/** The descriptions of runs. The server includes a user's source code in them only if it gets its token. */
const NEEDS_TOKEN = /^(runs\/[^/]+\/run|live|live\/scenarios)\.json$/;

/** A file could not be loaded, but another try may succeed. */
export class LoadError extends LogError {
  /**
   * @param {string} message
   * @param {"lost" | "refused" | "outdated"} reason no complete response, an error status, or a new version of the site
   */
  constructor(message, reason) {
    super(message);
    this.reason = reason;
  }
}

/** Return whether the server did not respond. @param {unknown} error */
export const isLost = (error) => error instanceof LoadError && error.reason === "lost";

/** The attributes of a published page. On the lab's own server they are all absent. */
const site = () => globalThis.document?.documentElement?.dataset ?? {};

/** Return the URL of a file, relative to the page. @param {string} path as on the lab's own server */
function urlOf(path) {
  const { app = "", runs = "" } = site();
  return (/^runs[/.]/.test(path) ? runs : app) + path;
}

/** Return the URL of Pyodide's folder on a published site, and otherwise null. */
export function pyodideUrl() {
  const { pyodide } = site();
  return pyodide === undefined ? null : new URL(pyodide, document.baseURI).href;
}

/** Return whether the browser asks not to download a published site's files before they are needed. */
export const savesData = () => "version" in site() && /** @type {any} */ (navigator).connection?.saveData === true;

let reportNewVersion = () => {};

/** Report when the site has been published again. The page may itself be an outdated copy from the cache. @param {() => void} report */
export function watchVersion(report) {
  reportNewVersion = report;
  void hasNewVersion();
  document.addEventListener("visibilitychange", () => document.hidden || void hasNewVersion());
}

async function hasNewVersion() {
  const { version } = site();
  if (version === undefined) return false;
  const page = await fetch(location.pathname, { cache: "no-cache", signal: AbortSignal.timeout(VERSION_CHECK_MS) })
    .then((response) => response.text())
    .catch(() => "");
  // An error page, or the login page of a network, has no version at all.
  const isNew = page.includes("data-version=") && !page.includes(version);
  if (isNew) reportNewVersion();
  return isNew;
}

/**
 * Call a function again if its connection was lost, until the attempts are used up.
 * @template T
 * @param {() => Promise<T>} load
 * @returns {Promise<T>}
 */
export async function retried(load) {
  for (let left = TRIES - 1; ; left -= 1) {
    try {
      return await load();
    } catch (error) {
      if (!(error instanceof LoadError)) throw error;
      if (left === 0 || !isLost(error))
        throw (await hasNewVersion()) ? new LoadError(words.fileIsGone, "outdated") : error;
    }
    await new Promise((done) => setTimeout(done, TRY_AGAIN_MS));
  }
}

/**
 * @template T
 * @param {string} message for a lost connection @param {() => Promise<T>} load
 */
function download(message, load) {
  return retried(() =>
    load().catch((error) => {
      // fetch(), import() and the reading of a response all report a network error as a TypeError.
      throw error instanceof TypeError ? new LoadError(message, "lost") : error;
    }),
  );
}

/**
 * Import a module. Older browsers remember a failed import until the page is reloaded, so the error suggests that.
 * @template T
 * @param {string} what its name in the error message @param {() => Promise<T>} load calls `import()`
 */
export function loadModule(what, load) {
  return download(`${words.notLoaded(what)} ${words.orReload}`, load);
}

/** @param {string} path @param {RequestInit} [request] @param {number[]} [allowed] */
async function fetchOnce(path, request, allowed = []) {
  const token = NEEDS_TOKEN.test(path) ? keptToken() : null;
  const headers = new Headers(request?.headers);
  if (token !== null) headers.set("X-Paxos-Lab-Token", token);
  const response = await fetch(urlOf(path), token === null ? request : { ...request, headers });
  if (response.ok || allowed.includes(response.status)) return response;
  // Status 422 means that the log is invalid, and the response body says why.
  if (response.status === 422) throw new LogError(await response.text());
  throw new LoadError(words.notServed(path, response.status), "refused");
}

/**
 * Fetch a path from the server. A failure throws a `LogError` with a message for the user.
 * @param {string} path @param {RequestInit} [request] @param {number[]} [allowed] error statuses to return instead of throwing
 */
export const get = (path, request, allowed) => download(words.notLoaded(path), () => fetchOnce(path, request, allowed));

/**
 * Fetch a file and read it. Unlike `get`, this also retries if the response breaks off.
 * @template T
 * @param {string} path @param {(response: Response) => Promise<T>} read
 */
export function getBody(path, read) {
  return download(words.notLoaded(path), async () => read(await fetchOnce(path)));
}

/**
 * Download a large file.
 * @param {string} path @param {(count: number) => void} counted called with the number of bytes so far
 */
export function getLarge(path, counted) {
  // The lab's own server does not compress a range. On the same machine, that would only cost time.
  /** @type {RequestInit} */
  const request = "version" in site() ? {} : { headers: { Range: "bytes=0-" }, cache: "no-store" };
  return download(words.notLoaded(path), async () => {
    const { body } = await fetchOnce(path, request);
    let count = 0;
    const counter = new TransformStream({
      transform(piece, stream) {
        count += piece.length;
        counted(count);
        stream.enqueue(piece);
      },
    });
    return new Response(body?.pipeThrough(counter)).blob();
  });
}

/** @param {string} path @returns {Promise<any>} */
export const getJson = (path) => getBody(path, (response) => response.json());

/** Fetch an optional file, or return null if the server does not supply it. @param {string} path */
export function getIfThere(path) {
  return get(path).catch((error) => (error.reason === "refused" ? null : Promise.reject(error)));
}

/** Add style sheets to the page, in this order. If one fails, all are removed again. @param {string[]} paths */
export async function addStyles(paths) {
  const links = paths.map((path) =>
    Object.assign(document.createElement("link"), { rel: "stylesheet", href: urlOf(path) }),
  );
  const loads = links.map((link) => new Promise((onload, onerror) => Object.assign(link, { onload, onerror })));
  document.head.append(...links);
  await Promise.all(loads).catch(() => {
    for (const link of links) link.remove();
    throw new TypeError("a style sheet did not load");
  });
}
