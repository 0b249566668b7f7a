// The code editor. There is one, so that it keeps its undo history while a run is shown in its place.
// CodeMirror is loaded on first use. It is in a shadow root, where the page's security policy allows its styles.

/** @import {Compartment, EditorView} from "../vendor/codemirror/codemirror.js" */

import { loadModule } from "../log/loader.js";
import { sentenceOf } from "../state/actions.js";
import { words } from "./words.js";

/**
 * @typedef {object} Content
 * @property {string} key identifies the text; another key starts a new undo history
 * @property {string} source
 * @property {string} label
 * @property {number} errorLine the line to mark, from 1; 0 for none
 * @property {(source: string) => void} edit
 * @property {() => void} run
 * @property {(error: string) => void} fail reports that CodeMirror could not be loaded
 */

/** The colours and the font are in write.css. */
const THEME = {
  "&": { height: "100%", border: "var(--code-border)", borderRadius: "var(--round)", overflow: "hidden" },
  "&.cm-focused": { outline: "var(--code-outline)" },
  ".cm-scroller": { font: "var(--code-font)", background: "var(--card)" },
  ".cm-content": { caretColor: "var(--ink)" },
  ".cm-gutters": { background: "var(--well)", color: "var(--muted)", border: "none" },
  ".error-line": { background: "var(--code-error)", boxShadow: "inset 3px 0 var(--bad)", forcedColorAdjust: "none" },
};

/** @type {HTMLElement | undefined} */
let host;
/** @type {Content} */
let content;
/** Brings the editor up to date with `content`, once CodeMirror has loaded. */
let refresh = () => {};
let wantsFocus = false;
let isRequested = false;

/**
 * Return the editor's element, showing this content.
 * @param {Content} wanted @param {boolean} mayLoad false while an error is shown, so that the user decides about another try
 */
export function editor(wanted, mayLoad) {
  content = wanted;
  if (host === undefined) {
    host = Object.assign(document.createElement("div"), { className: "editor" });
    // The page's shortcuts and its handler for dropped logs must not see what happens in the editor.
    for (const type of ["keydown", "dragover", "drop"]) host.addEventListener(type, (event) => event.stopPropagation());
    // aria-describedby cannot refer to the visible hint, which is outside the shadow root.
    const hint = Object.assign(document.createElement("p"), {
      id: "keys",
      hidden: true,
      textContent: words.editorHelp,
    });
    host.attachShadow({ mode: "open" }).append(hint);
  }
  if (!isRequested && mayLoad) load(/** @type {ShadowRoot} */ (host.shadowRoot));
  refresh();
  return host;
}

/** @param {ShadowRoot} root */
function load(root) {
  isRequested = true;
  loadModule(words.theEditor, () => import("../vendor/codemirror/codemirror.js")).then(
    (library) => start(library, root),
    (error) => {
      isRequested = false;
      content.fail(sentenceOf(error));
    },
  );
}

/** Move the keyboard focus into the editor as soon as it is shown. */
export function focusEditor() {
  wantsFocus = true;
}

/** @param {typeof import("../vendor/codemirror/codemirror.js")} cm @param {ShadowRoot} root */
function start(cm, root) {
  const view = new cm.EditorView({ root, parent: root });
  const errorMark = new cm.Compartment();
  let shown = { key: "", errorLine: 0 };
  refresh = () => {
    const { key, source, errorLine } = content;
    if (key !== shown.key) view.setState(newState(cm, errorMark));
    else if (source !== view.state.doc.toString()) {
      view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: source } });
    }
    if (errorLine !== shown.errorLine) markLine(cm, view, errorMark, errorLine);
    shown = { key, errorLine };
    if (wantsFocus) requestAnimationFrame(() => view.focus());
    wantsFocus = false;
  };
  refresh();
}

/** @param {Parameters<typeof start>[0]} cm @param {Compartment} errorMark */
function newState(cm, errorMark) {
  const { tags } = cm;
  const colours = cm.HighlightStyle.define([
    { tag: [tags.keyword, tags.null, tags.bool], color: "var(--code-keyword)" },
    { tag: [tags.string, tags.number], color: "var(--code-literal)" },
    { tag: tags.comment, color: "var(--muted)" },
    { tag: tags.function(tags.definition(tags.variableName)), fontWeight: "700" },
  ]);
  const run = () => (content.run(), true);
  // Select the placeholder of an empty body, so that typing replaces it.
  const { source } = content;
  const placeholder = source.endsWith(" ...\n") ? { anchor: source.length - 4, head: source.length - 1 } : undefined;
  return cm.EditorState.create({
    doc: source,
    selection: placeholder,
    extensions: [
      cm.pythonLanguage,
      cm.syntaxHighlighting(colours),
      cm.lineNumbers(),
      cm.history(),
      cm.bracketMatching(),
      cm.indentOnInput(),
      cm.indentUnit.of("    "),
      cm.keymap.of([{ key: "Mod-Enter", run }, cm.indentWithTab, ...cm.defaultKeymap, ...cm.historyKeymap]),
      // A mistake may be at the end of a long line.
      cm.EditorView.lineWrapping,
      cm.EditorView.theme(THEME),
      cm.EditorView.contentAttributes.of({ "aria-label": content.label, "aria-describedby": "keys", tabindex: "0" }),
      cm.EditorView.updateListener.of(({ docChanged, state }) => {
        if (docChanged && state.doc.toString() !== content.source)
          content.edit((content.source = state.doc.toString()));
      }),
      cm.EditorView.domEventHandlers({ beforeinput: replaceSelection }),
      errorMark.of([]),
    ],
  });
}

/**
 * Type over a selection. Chrome would add an inline style for that, and log that the security policy forbids it.
 * @param {InputEvent} event @param {EditorView} view
 */
function replaceSelection({ inputType, data }, view) {
  if (inputType !== "insertText" || data === null || view.state.selection.main.empty) return false;
  view.dispatch(view.state.replaceSelection(data), { userEvent: "input.type", scrollIntoView: true });
  return true;
}

/** @param {Parameters<typeof start>[0]} cm @param {EditorView} view @param {Compartment} errorMark @param {number} number */
function markLine(cm, view, errorMark, number) {
  if (number === 0) return view.dispatch({ effects: errorMark.reconfigure([]) });
  const { from } = view.state.doc.line(Math.min(number, view.state.doc.lines));
  const mark = cm.Decoration.set(cm.Decoration.line({ class: "error-line" }).range(from));
  view.dispatch({
    effects: [errorMark.reconfigure(cm.EditorView.decorations.of(mark)), cm.EditorView.scrollIntoView(from)],
  });
}
