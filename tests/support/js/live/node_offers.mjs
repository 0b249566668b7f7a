// Lists the steps that a node's menu can build for n2, each with whether it is offered in a condition.
import { readFileSync } from "node:fs";
import { formStep, keyOf } from "../../../../web/command/steps.js";
import { allows, allowsOption, offers, setVerbs } from "../../../../web/command/verbs.js";

const { table, kind, protocol, condition } = JSON.parse(readFileSync(0, "utf-8"));
setVerbs(table);
const world = { kind, protocol, knows: () => true };
const faults = offers(world, "node").filter(({ role }) => role !== "command");
const steps = faults.flatMap((verb) => {
  const [input] = verb.button.inputs;
  const isOffered = allows(verb, condition, world);
  if (input === undefined) return [[formStep(verb, {}, "n2"), isOffered]];
  return input.options.map((option) => [
    formStep(verb, { [keyOf(input)]: option.name }, "n2"),
    isOffered && allowsOption(option, condition, world),
  ]);
});
process.stdout.write(JSON.stringify(steps));
