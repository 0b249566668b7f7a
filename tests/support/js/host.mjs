// Runs the scripts of this directory in one long-lived process, so that the web UI's modules are
// loaded only once. Each request is a line with [script, input], and each reply is a line with
// [output, error].
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { createInterface } from "node:readline";

const read = fs.readFileSync;
const write = process.stdout.write.bind(process.stdout);
let given = "";
let written = "";
// What a script takes for its standard input and output.
fs.readFileSync = (file, ...more) => (file === 0 ? given : read(file, ...more));
syncBuiltinESMExports();
process.stdout.write = (text) => {
  written += text;
  return true;
};

let count = 0;
for await (const row of createInterface({ input: process.stdin })) {
  let script = "";
  [script, given] = JSON.parse(row);
  written = "";
  let error = null;
  try {
    // Another address makes the script run anew.
    count += 1;
    await import(`./${script}?${count}`);
  } catch (thrown) {
    error = String(thrown.stack ?? thrown);
  }
  write(`${JSON.stringify([written, error])}\n`);
}
