// Runs the web UI's recipe code, for the tests that compare it with the Python version. Reads runs
// and the positions at which to cut them as JSON from standard input, and prints a JSON reply.
import { readFileSync } from "node:fs";
import { forked, isByHandAt, rewound } from "../../../web/sandbox/recipe.js";

const { runs, step } = JSON.parse(readFileSync(0, "utf-8"));

const answers = runs.map(({ run, cuts }) =>
  cuts.map((at) => ({ forked: forked(run, at, step), rewound: rewound(run, at), byHand: isByHandAt(run, at) })),
);
process.stdout.write(JSON.stringify(answers));
