// Reports the web UI's messages for malformed files, for tests/unit/web/test_malformed_files.py.
// Reads a JSON request from standard input and prints a JSON reply.
import { readFileSync } from "node:fs";

// What the templates ask of a browser when they are loaded; none is drawn here.
globalThis.document = { createTreeWalker: () => ({}), createComment: () => ({}), addEventListener() {}, documentElement: {} };
globalThis.window = globalThis;
globalThis.location = { origin: "null" };
globalThis.requestAnimationFrame = () => 0;
console.warn = () => {};

const { LogError } = await import("../../../web/log/files.js");
const { openDropped, openTexts } = await import("../../../web/open/log.js");
const { LogReader } = await import("../../../web/log/reading.js");
const { makeOpener } = await import("../../../web/open/run.js");
const { makeStore } = await import("../../../web/state/store.js");
const { FIRST, opened } = await import("../../../web/state/app.js");
const { eventPanel } = await import("../../../web/details/event_panel.js");

const request = JSON.parse(readFileSync(0, "utf-8"));
const catalogue = JSON.parse(readFileSync(new URL("../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));

/** All text of a template, its parts included. */
function textOf(part) {
  if (Array.isArray(part)) return part.map(textOf).join("");
  if (part?.strings === undefined) return ["string", "number"].includes(typeof part) ? String(part) : "";
  return part.strings.map((string, place) => string + textOf(part.values[place])).join("");
}

/** An index is made in this thread. */
globalThis.Worker = class {
  async postMessage({ blob, name, catalogue: format, members }) {
    const reader = new LogReader(format, name, members);
    try {
      reader.take(new Uint8Array(await blob.arrayBuffer()));
    } catch (error) {
      this.onmessage({ data: { trouble: error.message } });
      return;
    }
    this.onmessage({ data: { columns: reader.end(blob.size) } });
  }

  terminate() {}
};

const answers = {
  /** What is happening at a line of a log, and with a message of it open. */
  happening({ text, at }) {
    const { timeline } = openTexts(catalogue, new Map([["events.jsonl", text]]), "run");
    const run = { timeline, name: "run", source: { kind: "file", name: "run" }, notice: null, meta: null };
    const shown = { ...opened({ ...FIRST, welcome: null }, run), cursor: at };
    const selected = Math.max(timeline.flightAt[at], 0);
    const acts = { go() {}, unselect() {}, hush() {}, message: () => "" };
    return [shown, { ...shown, selected }].map((app) => textOf(eventPanel(app, acts)).replace(/<[^>]*>/g, " ").replace(/\s+/g, " "));
  },
  /** What comes of opening these files: the sentence, or null. */
  files({ files }) {
    try {
      openTexts(catalogue, new Map(Object.entries(files)), "run");
      return null;
    } catch (error) {
      return error instanceof LogError ? error.message : `threw ${error}`;
    }
  },
  /** What the page's state says when opening files throws what nobody foresaw. */
  async thrown({ message }) {
    const store = makeStore(FIRST, () => {}, (app) => app);
    const file = { name: "mine.jsonl", get size() { throw new TypeError(message); } };
    await makeOpener(store, () => catalogue).openPicked([file]);
    const { busy, trouble } = store.get();
    return { busy, trouble };
  },
  /** Files that were dropped, in base64 by name: the log that is read of them, or what is said. */
  async dropped({ files }) {
    try {
      const given = Object.entries(files).map(([name, data]) => new File([Buffer.from(data, "base64")], name));
      const { timeline } = await openDropped(catalogue, given, given[0].name);
      return { text: await timeline.text(), count: timeline.length };
    } catch (error) {
      return { said: error instanceof LogError ? error.message : `threw ${error.stack}` };
    }
  },
};

process.stdout.write(JSON.stringify(await answers[request.ask](request)));
