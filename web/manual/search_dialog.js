/** The manual's search dialog. Its markup and its fixed texts are in search.jinja. */
import { render } from "../vendor/lit-html/lit-html.js";
import { SearchIndex } from "./search_index.js";
import { resultView } from "./search_result.js";

const RESULT_LIMIT_COUNT = 50;

const dialog = /** @type {HTMLDialogElement} */ (document.getElementById("search-dialog"));
const input = /** @type {HTMLInputElement} */ (dialog.querySelector("input"));
const list = /** @type {HTMLElement} */ (dialog.querySelector("ol"));
const countLine = /** @type {HTMLElement} */ (dialog.querySelector("[data-count]"));
const indexUrl = new URL(dialog.dataset.index ?? "", location.href);

/** @type {SearchIndex | undefined} */
let index;
let isLoading = false;
/** Whether the reader pressed Enter on the current query while the index was loading. */
let isEnterPending = false;
/** @type {import("./search_index.js").Result[]} */
let results = [];
let selected = 0;
let isPressOnBackdrop = false;

function openDialog() {
  isEnterPending = false;
  dialog.showModal();
  input.select();
  if (!index && !isLoading) loadIndex();
}

async function loadIndex() {
  isLoading = true;
  showStatus("loading");
  try {
    const response = await fetch(indexUrl);
    const loaded = new SearchIndex(await response.json());
    await loaded.build();
    index = loaded;
  } catch {
    showStatus("failed");
  }
  isLoading = false;
  search();
  if (isEnterPending && dialog.open) selectedLink()?.click();
}

function search() {
  if (!index) return;
  const matches = index.search(input.value);
  results = matches.slice(0, RESULT_LIMIT_COUNT);
  countLine.textContent = countText(matches.length);
  if (results.length === 0) {
    showStatus(index.words(input.value).length > 0 ? "none" : null);
  } else {
    showStatus(results.some((result) => result.hasAllWords) ? null : "nearest");
  }
  showResults(0);
}

/** @param {number} count of all results, including those beyond the limit */
function countText(count) {
  if (count === 0) return "";
  const { one = "", all = "", cut = "" } = countLine.dataset;
  if (count === 1) return one;
  const text = count > RESULT_LIMIT_COUNT ? cut : all;
  return text.replace("LIMIT", String(RESULT_LIMIT_COUNT)).replace("COUNT", String(count));
}

/** @param {"loading" | "failed" | "none" | "nearest" | null} status */
function showStatus(status) {
  for (const message of dialog.querySelectorAll("[data-status]")) {
    message.toggleAttribute("hidden", message.getAttribute("data-status") !== status);
  }
}

/** @param {number} position of the result to select */
function showResults(position) {
  selected = position;
  const words = index?.words(input.value) ?? [];
  const views = results.map((result, place) => {
    const url = new URL(result.location, indexUrl);
    // With `search.highlight`, the theme marks these words on the page.
    url.searchParams.set("h", words.join(" "));
    const id = `search-result-${place}`;
    return resultView(result, { id, href: url.href, isSelected: place === selected, query: input.value });
  });
  render(views, list);
  input.setAttribute("aria-expanded", String(results.length > 0));
  input.setAttribute("aria-activedescendant", selectedLink()?.id ?? "");
  selectedLink()?.scrollIntoView({ block: "nearest" });
}

function selectedLink() {
  return document.getElementById(`search-result-${selected}`);
}

document.getElementById("search-open")?.addEventListener("click", openDialog);

/** @param {KeyboardEvent} event */
function isControlK(event) {
  return (event.ctrlKey || event.metaKey) && event.key === "k";
}

/** The web UI has the switch for single-key shortcuts. */
function areShortcutsOn() {
  try {
    return localStorage.getItem("shortcuts") !== "off";
  } catch {
    // The browser blocks site data.
    return true;
  }
}

document.addEventListener("keydown", (event) => {
  if (isControlK(event) || (event.key === "/" && !event.ctrlKey && !event.metaKey && areShortcutsOn())) {
    event.preventDefault();
    openDialog();
  }
  // The theme listens on the window for its own shortcuts, such as n for the next page.
  if (event.key.length === 1 && !areShortcutsOn()) event.stopPropagation();
});

input.addEventListener("input", () => {
  isEnterPending = false;
  search();
});

dialog.addEventListener("keydown", (event) => {
  // The theme's shortcuts, such as n for the next page, must not act behind the dialog.
  event.stopPropagation();
  if (event.isComposing) return;
  const opensResult = event.key === "Enter" && !(event.target instanceof HTMLButtonElement);
  if (isControlK(event)) dialog.close();
  else if (opensResult && isLoading) isEnterPending = true;
  else if (results.length === 0) return;
  else if (event.key === "ArrowDown") showResults(Math.min(selected + 1, results.length - 1));
  else if (event.key === "ArrowUp") showResults(Math.max(selected - 1, 0));
  else if (opensResult) selectedLink()?.click();
  else return;
  event.preventDefault();
});

// An event on the backdrop has the dialog as its target. So has the click that ends a drag from
// the field to the backdrop, which must not close the dialog.
dialog.addEventListener("pointerdown", (event) => {
  isPressOnBackdrop = event.target === dialog;
});

dialog.addEventListener("click", (event) => {
  const target = /** @type {Element} */ (event.target);
  // A link within this page loads no new page.
  const followsLinkHere = target.closest("a") && !event.ctrlKey && !event.metaKey;
  if ((target === dialog && isPressOnBackdrop) || followsLinkHere) dialog.close();
});
