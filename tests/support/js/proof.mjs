// Reports the evidence that the web UI shows for a verdict: in the verdict's tab, beside a broken
// variant, and as marks. Used by tests/unit/web/test_violation_evidence.py. Reads {name, variant,
// lines, verdict, why} as JSON from standard input.
import { readFileSync } from "node:fs";

// What the templates ask of a browser when they are loaded; none is drawn here.
globalThis.document = { createTreeWalker: () => ({}), createComment: () => ({}), addEventListener() {}, documentElement: {} };
document.createElement = () => ({ getContext: () => ({}) });
globalThis.window = globalThis;
globalThis.matchMedia ??= () => ({ matches: false });

const { buildTimeline } = await import("../../../web/log/timeline.js");
const { FIRST, opened } = await import("../../../web/state/app.js");
const { verdictPanel } = await import("../../../web/details/verdict_panel.js");
const { currentSentence } = await import("../../../web/details/event_panel.js");
const { provedBy } = await import("../../../web/ring/proofs.js");
const { evidenceOf } = await import("../../../web/ring/evidence.js");
const { geometry } = await import("../../../web/ring/geometry.js");
const { LEARN_FIRST } = await import("../../../web/state/learn.js");
const { variantStage } = await import("../../../web/learn/variant.js");

/** All text of a template, its parts included. */
function textOf(part) {
  if (Array.isArray(part)) return part.map(textOf).join("");
  if (part?.strings === undefined) return ["string", "number"].includes(typeof part) ? String(part) : "";
  return part.strings.map((string, place) => string + textOf(part.values[place])).join("");
}

/** Of each violation that is told, the lines: name and sentence. */
function quotes(template) {
  const [, list = ""] = textOf(template).split('class="plain violations');
  return list.split('<ol class="plain">').slice(1).map((one) => {
    const items = one.split("</ol>")[0].split("<li>").slice(1);
    return items.map((item) => {
      const [, sentence, name] = /<button[^>]*>([^<]*)<\/button>\s*<span[^>]*>([^<]*)</.exec(item);
      return [name, sentence.trim()];
    });
  });
}

const { name, variant, lines, verdict, why } = JSON.parse(readFileSync(0, "utf-8"));
const catalogue = JSON.parse(readFileSync(new URL("../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));
const timeline = buildTimeline(catalogue, { lines, meta: null, verdict, why });
const source = { kind: "story", name };
const app = { ...opened({ ...FIRST, welcome: null }, { timeline, name, source, notice: null, meta: null }), cursor: lines.length - 1 };
const beside = { ...app, learn: { ...LEARN_FIRST, page: "variant", variant: variant.name, variants: [variant], story: name } };
const marked = timeline.points.filter(({ kind }) => kind === "violation").map(({ at }) => at);

/** Return the events that the ring marks as wrong at a violation, each with the rows of its label. */
function faultsAt(cursor) {
  const proof = provedBy(timeline, timeline.verdict.violations.find(({ at }) => at === cursor));
  const { evidence } = evidenceOf({ ...app, cursor }, geometry(800, 600, timeline.lanes));
  return evidence.filter(({ isFault }) => isFault).map(({ pin, rows }) => [timeline.nameOf(proof[pin - 1].at), rows.map(({ text }) => text)]);
}

process.stdout.write(
  JSON.stringify({
    tab: quotes(verdictPanel(app, { go() {} })),
    variant: quotes(variantStage(beside, { go() {} })),
    steps: timeline.verdict.violations.map((one) => provedBy(timeline, one).map(({ at }) => timeline.eventOf(at))),
    marked: marked.map((at) => timeline.nameOf(at)),
    faults: marked.flatMap(faultsAt),
    headlines: marked.map((cursor) => currentSentence({ ...app, cursor })),
    duties: timeline.points.filter(({ kind }) => kind === "adopt").map(({ at }) => timeline.nameOf(at)),
  }),
);
