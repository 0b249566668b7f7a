// Lists the steps that a node's menu can build for n2, each with whether it is offered in a condition.
import { readFileSync } from "node:fs";
import { healthyCluster, withUnavailable } from "../../../../web/command/cluster.js";
import { isOffered, isOptionOffered } from "../../../../web/command/offers.js";
import { formStep, keyOf } from "../../../../web/command/steps.js";
import { offers, setVerbs } from "../../../../web/command/verbs.js";

const { table, kind, protocol, condition, unavailable = [] } = JSON.parse(readFileSync(0, "utf-8"));
setVerbs(table);
const cluster = healthyCluster(["n1", "n2", "n3"]);
cluster.nodes.n2 = { ...cluster.nodes.n2, condition, hasEarlierDisk: true };
const world = { ...withUnavailable(cluster, unavailable), kind, protocol, faults: [], knows: () => true };
const faults = offers(world, "node").filter(({ role }) => role !== "command");
const steps = faults.flatMap((verb) => {
  const [input] = verb.button.inputs;
  const isVerbOffered = isOffered(verb, "n2", world);
  if (input === undefined) return [[formStep(verb, {}, "n2"), isVerbOffered]];
  return input.options.map((option) => [
    formStep(verb, { [keyOf(input)]: option.name }, "n2"),
    isVerbOffered && isOptionOffered(option, "n2", world),
  ]);
});
process.stdout.write(JSON.stringify(steps));
