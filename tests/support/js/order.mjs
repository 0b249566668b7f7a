// Reports the order in which the web UI merges events. Reads JSON from standard input. Given log
// lines ({rows}), it prints the position of each in the merged log. Given the batches of a live run
// ({at, lines}, without `at` for the last), it prints the events that are shown after each batch.
import { readFileSync } from "node:fs";
import { lineOf } from "../../../web/log/lines.js";
import { merge } from "../../../web/log/order.js";
import { CausalOrder } from "../../../web/live/order.js";

/** @param {string[]} rows */
function merged(rows) {
  const places = new Map(rows.map((row, place) => [lineOf(row), place]));
  return merge([...places.keys()]).map((line) => places.get(line));
}

/** @param {{at: number | null, lines: any[]}[]} moments */
function shown(moments) {
  const order = new CausalOrder();
  return moments.map(({ at, lines }) => order.pass(lines, at ?? Infinity));
}

const request = JSON.parse(readFileSync(0, "utf-8"));
process.stdout.write(JSON.stringify(Array.isArray(request) ? shown(request) : merged(request.rows)));
