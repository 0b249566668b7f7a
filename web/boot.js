// The page's first script, which loads main.js with retries. A browser aborts its requests when the
// machine's networks change, and the page would then show "Loading…" forever. If the retries fail too,
// it shows an error. It has no static imports, because they could fail as well.

/** The delay before each retry, in milliseconds. */
const PAUSES_MS = [300, 1000, 3000];
const words = {
  lost: "Paxos Lab did not load: the connection was lost, or the server has stopped. Check both, then load the page again.",
  /** @param {string} what */
  broken: (what) => `Paxos Lab did not start (${what}). Its files may be from different versions: load the page again.`,
  again: "Reload the page",
};

/** @param {number} ms */
const pause = (ms) => new Promise((done) => setTimeout(done, ms));

/** Request the style sheets that failed again. By now each has either loaded or failed. */
function styleAgain() {
  for (const link of /** @type {NodeListOf<HTMLLinkElement>} */ (document.querySelectorAll("link[rel=stylesheet]"))) {
    if (!hasCome(link)) link.replaceWith(link.cloneNode());
  }
}

/** @param {HTMLLinkElement} link */
function hasCome({ sheet }) {
  try {
    return sheet !== null && sheet.cssRules !== null;
  } catch {
    // For a failed sheet, a browser may provide an empty object that throws when it is read.
    return false;
  }
}

/** Return whether a module could not be fetched, as opposed to being invalid. @param {unknown} error */
const isLost = (error) => error instanceof TypeError;

/** Show an error with a button to reload the page. @param {unknown} error */
function giveUp(error) {
  const sentence = document.createElement("p");
  sentence.setAttribute("role", "alert");
  sentence.textContent = isLost(error) ? words.lost : words.broken(String(error));
  const button = document.createElement("button");
  button.textContent = words.again;
  button.className = "primary";
  button.addEventListener("click", () => location.reload());
  const card = document.createElement("main");
  card.className = "card start";
  const heading = document.createElement("h1");
  heading.textContent = document.title;
  card.append(heading, sentence, button);
  document.getElementById("page")?.replaceChildren(card);
}

async function begin() {
  // This script reports its own failures, so the advice for a page without scripts no longer applies.
  document.querySelector(".stays")?.remove();
  styleAgain();
  for (const ms of PAUSES_MS) {
    try {
      return await import("./main.js");
    } catch (error) {
      if (!isLost(error)) break;
      await pause(ms);
    }
    styleAgain();
  }
  return import("./main.js").catch((error) => {
    giveUp(error);
    // Rethrow, so that the console shows the cause.
    throw error;
  });
}

void begin();
