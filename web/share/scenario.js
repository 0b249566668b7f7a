// Exports the scenario of the displayed run.

/** @import {App} from "../state/app.js" */

import { OWN_CLASSES, runsOwnCode } from "../recipe/own_code.js";
import { getIfThere } from "../log/loader.js";
import { folderOf } from "../log/source.js";
import { currentBranch } from "../state/sandbox.js";
import { ShareError } from "../utils/pace.js";
import { toYaml } from "./yaml.js";
import { shareWords as words } from "./words.js";

/**
 * Return the scenario of the displayed run as YAML.
 * @param {Pick<App, "source" | "timeline" | "sandbox" | "meta">} app
 * @param {(path: string) => Promise<any>} load JSON from the page's own origin; null where there is none
 * @returns {Promise<string>}
 */
export async function scenarioFile({ source, timeline, sandbox, meta }, load = jsonOrNull) {
  if (source?.kind === "sandbox") {
    const branch = currentBranch(sandbox);
    if (branch?.scenario) return toYaml(branch.scenario);
    throw new ShareError(branch?.scenarioWhy ? words.noScenarioOf(branch.scenarioWhy) : words.noScenario);
  }
  if (source?.kind === "story") {
    const own = await load(`${folderOf("story", source.name)}/scenario.json`);
    if (own !== null) return toYaml(own);
  }
  const name = timeline?.run?.scenario;
  const all = name === undefined ? null : ((await load("scenarios.json"))?.scenarios ?? null);
  // The name comes from an untrusted log, so look only at the table's own keys.
  const found = [name, `broken/${name}`, String(name).replace(/^multi-/, "multi/"), `broken-multi/${name}`].find((one) => all !== null && Object.hasOwn(all, one));
  if (found === undefined) throw new ShareError(words.noScenario);
  if (runsOwnCode({ timeline, meta })) return toYaml({ ...all[found], variant: OWN_CLASSES });
  // `paxos-lab scenario NAME --variant` runs a variant that the scenario's file does not name.
  const variant = typeof meta?.variant === "string" ? meta.variant : null;
  return toYaml(variant ? { ...all[found], variant } : all[found]);
}

/**
 * Whether the run is known to have no scenario. The commands of a live run are saved in its directory,
 * but not sent to the web UI.
 * @param {Pick<App, "source" | "timeline">} app
 */
export function hasNoScenario({ source, timeline }) {
  return source?.kind === "live" || (source?.kind !== "sandbox" && timeline?.run?.scenario === "live");
}

/** @param {string} path @returns {Promise<any>} */
const jsonOrNull = async (path) => (await getIfThere(path))?.json() ?? null;
