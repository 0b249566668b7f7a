// Reports what the web UI derives from a table of step verbs: the descriptions of steps, the
// actions that a node's menu offers, and the steps that result from filling in the forms for n2.
import { readFileSync } from "node:fs";
import { formStep } from "../../../web/command/steps.js";
import { inRecipe, offers, setVerbs, describeStep, verbOf } from "../../../web/command/verbs.js";

const { table, steps = [], forms = [] } = JSON.parse(readFileSync(0, "utf-8"));
setVerbs(table);
const made = forms.map(([name, filled]) => {
  const verb = verbOf({ [name]: true });
  return formStep(verb, filled, verb.button.group === "node" ? "n2" : null, ["n1", "n2", "n3"]);
});
const offered = offers({ knows: (name) => inRecipe(name, false) }, "node").map(({ name }) => name);
process.stdout.write(JSON.stringify({ told: [...steps, ...made].map(describeStep), made, offered }));
