// Reports which challenge the web UI shows beside a sandbox run. Reads the guide that the user came
// from, the mode and the sandbox's recipes as JSON from standard input.
import { readFileSync } from "node:fs";
import { CHALLENGES, challengeField, challengeOf, shownChallenge } from "../../../web/state/challenges.js";
import { LEARN_FIRST } from "../../../web/state/learn.js";

/** @param {{challenge: string, mode: string, opening: any, recipes: any[]}} about */
function shown({ challenge, mode, opening, recipes }) {
  const sandbox = { opening, branches: recipes.map((recipe) => ({ recipe })) };
  const app = /** @type {any} */ ({ mode, sandbox, learn: { ...LEARN_FIRST, challenge } });
  return { id: shownChallenge(app)?.id ?? null, field: challengeField(app) };
}

const request = JSON.parse(readFileSync(0, "utf-8"));
const ids = Object.keys(CHALLENGES);
process.stdout.write(
  JSON.stringify({
    challenges: Object.fromEntries(ids.map((id) => [id, challengeOf(id) ?? null])),
    shown: request.map(shown),
  }),
);
