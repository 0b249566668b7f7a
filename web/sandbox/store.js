// Access to the sandbox's part of the web UI's state. state/sandbox.js describes the fields.

/** @import {Branch, Sandbox} from "../state/sandbox.js" */
/** @import {Store} from "../state/store.js" */

import { MAX_BRANCHES, unusedName, withRun } from "../state/sandbox.js";

/** @typedef {ReturnType<typeof makeSandboxStore>} SandboxStore */

/** @param {Store} store */
export function makeSandboxStore({ get, update }) {
  /** Change some fields of the sandbox's state. @param {Partial<Sandbox>} fields */
  const set = (fields) => update((app) => ({ ...app, sandbox: { ...app.sandbox, ...fields } }));
  const branches = () => get().sandbox.branches;

  return {
    get,
    update,
    set,
    /** @param {number | null} id */
    findBranch: (id) => branches().find((branch) => branch.id === id),
    canAddBranch: () => branches().length < MAX_BRANCHES,
    /** @param {Branch} branch */
    addBranch: (branch) => set({ branches: [...branches(), { ...branch, name: unusedName(branch.name, branches()) }] }),
    /** Replace the branch that has the same id. @param {Branch} branch */
    replaceBranch: (branch) => set({ branches: withRun(branches(), branch) }),
  };
}
