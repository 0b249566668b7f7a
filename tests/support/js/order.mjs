// In what order the page puts lines, for the tests. Takes as JSON on standard
// input rows of logs ({rows}), and answers with where in the merged log each
// stands; or what arrived live, moment by moment ({at, lines}, at the end without
// `at`), and answers with the lines that were shown at each.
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
