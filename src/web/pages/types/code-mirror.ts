// The only file that uses CodeMirror. Load it with `import()`.

import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { bracketMatching, StreamLanguage, syntaxHighlighting } from "@codemirror/language";
import { toml } from "@codemirror/legacy-modes/mode/toml";
import { type Diagnostic, lintGutter, setDiagnostics } from "@codemirror/lint";
import { EditorState, type Extension, type Text } from "@codemirror/state";
import { EditorView, highlightActiveLine, keymap, lineNumbers } from "@codemirror/view";
import { classHighlighter } from "@lezer/highlight";

import type { TypeProblem } from "../../../core/task-type/task-type.ts";

export interface CodeEditor {
  setText(text: string): void;
  mark(problems: readonly TypeProblem[]): void;
  goTo(problem: TypeProblem): void;
  destroy(): void;
}

export interface CodeOptions {
  readonly label: string;
  readonly text: string;
  /** Without it, the text is read-only. */
  readonly onText?: ((text: string) => void) | undefined;
}

const ink = (token: string): string => `color-mix(in srgb, var(--${token}) 62%, var(--text))`;

const theme = EditorView.theme({
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { font: "inherit" },
  ".cm-content": {
    padding: "12px 0",
    minHeight: "var(--code-height, 0)",
    caretColor: "var(--text)",
  },
  ".cm-line": { padding: "0 16px 0 6px" },
  ".cm-gutters": { border: "none", background: "none", color: "var(--muted)" },
  ".cm-lineNumbers .cm-gutterElement": { minWidth: "40px", paddingRight: "8px" },
  ".cm-activeLine": { background: "none" },
  "&.cm-focused .cm-activeLine": {
    background: "color-mix(in srgb, var(--accent) 7%, transparent)",
  },
  ".cm-tooltip": {
    overflow: "hidden",
    border: "1px solid var(--border-strong)",
    borderRadius: "var(--radius-small)",
    background: "var(--surface)",
    fontFamily: "var(--sans)",
  },
  ".cm-lint-marker": { width: "8px", height: "8px", margin: "3px" },
  ".cm-lint-marker-error": { content: "normal", borderRadius: "50%", background: "var(--danger)" },
  ".cm-lintRange-error": {
    background: "none",
    textDecoration: "underline wavy var(--danger)",
    textUnderlineOffset: "3px",
  },
  ".tok-comment": { color: "var(--muted)" },
  ".tok-propertyName": { color: "var(--accent-text)" },
  ".tok-string": { color: ink("success") },
  ".tok-number": { color: ink("active") },
  ".tok-atom": { fontWeight: "600" },
});

/** If Chromium replaces a selection itself, it adds inline styles, which violate the policy. */
const typeOverSelection = EditorView.domEventHandlers({
  beforeinput({ inputType, data }, view) {
    if (inputType !== "insertText" || data === null || view.state.selection.main.empty)
      return false;
    view.dispatch(view.state.replaceSelection(data), {
      userEvent: "input.type",
      scrollIntoView: true,
    });
    return true;
  },
});

function editing(onText: (text: string) => void): Extension {
  return [
    history(),
    typeOverSelection,
    keymap.of([...defaultKeymap, ...historyKeymap]),
    bracketMatching(),
    highlightActiveLine(),
    lintGutter(),
    EditorView.updateListener.of(({ docChanged, state, transactions }) => {
      if (docChanged && !transactions.some((each) => each.isUserEvent("load")))
        onText(state.doc.toString());
    }),
  ];
}

export function createEditor(host: HTMLElement, { label, text, onText }: CodeOptions): CodeEditor {
  // In a document, CodeMirror adds a style element, which the content security policy forbids.
  // In a shadow root, it uses a constructed style sheet.
  const root = host.shadowRoot ?? host.attachShadow({ mode: "open" });
  const view = new EditorView({
    root,
    parent: root,
    doc: text,
    extensions: [
      lineNumbers(),
      StreamLanguage.define(toml),
      syntaxHighlighting(classHighlighter),
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ "aria-label": label }),
      theme,
      onText ? editing(onText) : [EditorState.readOnly.of(true), EditorView.editable.of(false)],
    ],
  });
  return {
    setText(next) {
      const { doc } = view.state;
      if (doc.eq(view.state.toText(next))) return;
      view.dispatch({ changes: { from: 0, to: doc.length, insert: next }, userEvent: "load" });
    },
    mark(problems) {
      const placed = problems.filter(({ line }) => line !== undefined);
      view.dispatch(
        setDiagnostics(
          view.state,
          placed.map((each) => diagnosticOf(view.state.doc, each)),
        ),
      );
    },
    goTo(problem) {
      const { from } = diagnosticOf(view.state.doc, problem);
      view.dispatch({ selection: { anchor: from }, scrollIntoView: true });
      view.focus();
    },
    destroy: () => view.destroy(),
  };
}

/** The node reports where a problem starts, so the mark covers the word there. */
function diagnosticOf(doc: Text, { line = 1, column = 1, message }: TypeProblem): Diagnostic {
  const { from: start, text } = doc.line(Math.min(line, doc.lines));
  const offset = Math.min(column - 1, text.length);
  const length = /^\S*/.exec(text.slice(offset))?.[0].length ?? 0;
  return { from: start + offset, to: start + offset + length, severity: "error", message };
}
