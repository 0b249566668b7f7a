// Shortens a text so that it still differs from the texts that are shown beside it.

/** The characters that separate the words of a value or of a batch's name. */
const SEPARATORS = " =";

/**
 * Cut a text at its end until it fits. If that would hide where it differs from a rival, cut out other parts instead:
 * `cas lock=alice` beside `cas lock=bob` becomes `cas…alice`.
 * @param {string} text @param {string[]} rivals @param {(text: string) => boolean} fits
 */
export function shortened(text, rivals, fits) {
  if (fits(text)) return text;
  const letters = [...text];
  const start = keptOf(letters, [0], letters.keys(), fits);
  const differences = rivals.filter((rival) => rival !== text).map((rival) => firstDifference(letters, [...rival]));
  // A trailing space is not drawn, so it shows no difference.
  const visibleCount = [...letters.slice(0, start.size).join("").trimEnd()].length;
  const hidden = differences.filter((index) => index >= visibleCount).sort((one, other) => other - one);
  if (hidden.length === 0) return elided(letters, start);
  const wanted = [0, ...hidden.flatMap((index) => wordAround(letters, index)), ...letters.keys()];
  return elided(letters, keptOf(letters, differences, wanted, fits));
}

/**
 * Return the index of the first visible letter that differs, or else of the last letter.
 * @param {string[]} letters @param {string[]} others
 */
function firstDifference(letters, others) {
  const index = letters.findIndex((letter, at) => letter !== others[at] && letter !== " ");
  return index < 0 ? letters.length - 1 : index;
}

/** Return the indexes of a word, from one of its letters to its end and then back to its start. @param {string[]} letters @param {number} index */
function wordAround(letters, index) {
  const indexes = [];
  for (let at = index + 1; at < letters.length && !SEPARATORS.includes(letters[at]); at += 1) indexes.push(at);
  for (let at = index - 1; at >= 0 && !SEPARATORS.includes(letters[at]); at -= 1) indexes.push(at);
  return indexes;
}

/**
 * Return the indexes of the letters to keep: all that are needed, and the wanted ones for as long as they fit.
 * @param {string[]} letters @param {number[]} needed @param {Iterable<number>} wanted @param {(text: string) => boolean} fits
 */
function keptOf(letters, needed, wanted, fits) {
  let kept = new Set(needed);
  for (const index of wanted) {
    const more = new Set([...kept, index]);
    if (!fits(elided(letters, more))) break;
    kept = more;
  }
  return kept;
}

/** Join the kept letters, with an ellipsis for each gap. @param {string[]} letters @param {Set<number>} kept */
function elided(letters, kept) {
  const indexes = [...kept].sort((one, other) => one - other);
  const text = indexes.map((index) => (index === 0 || kept.has(index - 1) ? "" : "…") + letters[index]).join("");
  return (kept.has(letters.length - 1) ? text : `${text}…`).replace(/ *…[ …]*/g, "…");
}

/** Shorten a text to a number of characters. @param {string} text @param {string[]} rivals @param {number} maxChars */
export const shortenedTo = (text, rivals, maxChars) => shortened(text, rivals, (cut) => [...cut].length <= maxChars);
