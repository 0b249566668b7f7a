// Writes JSON data as YAML, in the style of the files in scenarios/: one key per line, with short lists
// and objects inline. A string is quoted if it could be read as another type.

/** A longer line is split. */
const WIDTH = 96;
/** Strings that YAML 1.2 and older parsers always read as text. */
const PLAIN = /^[A-Za-z][A-Za-z0-9_/-]*(?:[ .][A-Za-z0-9_/-]+)*$/;
const NOT_TEXT = /^(?:true|false|null|yes|no|on|off|y|n)$/i;
// Characters that JSON leaves unescaped but YAML does not allow, and bidirectional controls.
const UNPRINTABLE = /[\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ud800-\udfff\ufeff\ufffe\uffff]/gu;

/**
 * @param {any} data an object of strings, whole numbers, booleans, nulls, lists and objects
 * @returns {string}
 */
export function toYaml(data) {
  return `${block(data, 0).join("\n")}\n`;
}

/** @param {string} text */
function quoted(text) {
  if (PLAIN.test(text) && !NOT_TEXT.test(text)) return text;
  const code = (/** @type {string} */ one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(text).replace(UNPRINTABLE, code);
}

/** In one line. @param {any} data @returns {string} */
function flow(data) {
  if (typeof data === "string") return quoted(data);
  if (Array.isArray(data)) return `[${data.map(flow).join(", ")}]`;
  if (data !== null && typeof data === "object") {
    return `{${Object.entries(data).map(([key, entry]) => `${quoted(key)}: ${flow(entry)}`).join(", ")}}`;
  }
  if (typeof data === "number" && !Number.isSafeInteger(data)) throw new Error(`no whole number: ${data}`);
  return String(data);
}

/** @param {any} data */
const isNest = (data) => typeof data === "object" && data !== null && Object.keys(data).length > 0;

/** Whether the data is flat and short enough for one line. @param {any} data @param {number} maxWidth */
function fits(data, maxWidth) {
  if (!isNest(data)) return true;
  const parts = /** @type {any[]} */ (Object.values(data));
  const simple = Array.isArray(data)
    ? parts.every((part) => !isNest(part) || (Array.isArray(part) && !part.some(isNest)))
    : parts.every((part) => !isNest(part) || !Object.values(part).some(isNest));
  return simple && flow(data).length <= maxWidth;
}

/**
 * Over several lines.
 * @param {any} data @param {number} indent @returns {string[]}
 */
function block(data, indent) {
  const pad = " ".repeat(indent);
  if (!isNest(data)) return [pad + flow(data)];
  if (Array.isArray(data)) {
    return data.flatMap((entry) => {
      if (!isNest(entry) || (Array.isArray(entry) && fits(entry, WIDTH - indent - 2))) return [`${pad}- ${flow(entry)}`];
      // The item's first line follows the dash.
      const [first, ...rest] = block(entry, indent + 2);
      return [`${pad}- ${first.trimStart()}`, ...rest];
    });
  }
  return Object.entries(data).flatMap(([key, entry]) => {
    const name = `${pad}${quoted(key)}:`;
    if (fits(entry, WIDTH - name.length - 1)) return [`${name} ${flow(entry)}`];
    return [name, ...block(entry, indent + 2)];
  });
}
