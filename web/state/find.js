// The state of the search. It has no imports, because the main state module imports it.

/** How many results are listed at first. */
export const SHOWN_FIRST = 60;

export const FIND_FIRST = {
  text: "", // the query as it was typed
  only: false, // whether the event list shows only matches
  form: false, // whether the form is open
  shown: SHOWN_FIRST, // how many results are listed
};
/** @typedef {typeof FIND_FIRST} Find */
