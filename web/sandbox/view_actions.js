// The actions of the controls that view.js draws: start the engine, set up a new run, and return to the previous run.

/** @import {Acts} from "../state/actions.js" */
/** @import {Opener} from "./opener.js" */
/** @import {SandboxStore} from "./store.js" */
/** @import {SandboxActs} from "./view.js" */

import { answersOf, OWN_CLASSES, withAnswers } from "../recipe/own_code.js";
import { rememberOwnRun } from "../state/challenges.js";
import { focusField } from "../utils/field.js";

/**
 * @param {object} dependencies
 * @param {SandboxStore} dependencies.store
 * @param {Opener} dependencies.opener
 * @param {Acts["engine"]} dependencies.engine
 * @param {() => void} dependencies.loadVariants fetches the list of broken variants, which the form offers
 * @returns {SandboxActs}
 */
export function makeViewActions({ store, opener, engine, loadVariants }) {
  const { get, set } = store;

  /** Set a field of the form. @param {string} name @param {string} value */
  function fill(name, value) {
    const { form } = get().sandbox;
    // Each protocol has its own variants.
    const reset = name === "protocol" && value !== (form.protocol ?? "single") ? { variant: "" } : null;
    set({ form: { ...form, ...reset, [name]: value } });
  }

  /** Open or close the form for a new run. */
  function toggleForm() {
    loadVariants();
    const { sandbox, timeline } = get();
    if (!sandbox.making) fill("protocol", timeline?.multi ? "multi" : "single");
    // A new run keeps the student's code, unless they choose another variant.
    if (answersOf(get().recipe)) fill("variant", OWN_CLASSES);
    else if (sandbox.form.variant === OWN_CLASSES) fill("variant", "");
    set({ making: !sandbox.making });
    focusField(".new-run");
  }

  return {
    // The engine's loader shows a failure itself.
    start: () => void engine().catch(() => {}),
    open(recipe) {
      rememberOwnRun(true);
      void opener.open(withAnswers(recipe, answersOf(get().recipe)));
    },
    making: toggleForm,
    back: () => opener.reopen(get().sandbox.earlier[0]),
    fill,
  };
}
