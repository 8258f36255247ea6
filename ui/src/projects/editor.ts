// The CodeMirror editor, a separate bundle that is loaded on first use. It must share no code with the application.
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { yaml } from '@codemirror/lang-yaml';
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { EditorState, StateEffect, StateField } from '@codemirror/state';
import { Decoration, type DecorationSet, EditorView, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';

export interface Editor {
  /** Replaces the text, unless it is the same. */
  setText(text: string): void;
  /** Marks the line of an error, or none for 0. */
  markLine(line: number): void;
  jumpTo(line: number, column: number): void;
  close(): void;
}

export interface EditorOptions {
  text: string;
  label: string;
  isYaml: boolean;
  isReadOnly: boolean;
  onChange: (text: string) => void;
}

const lineAt = ({ doc }: EditorState, line: number) => doc.line(Math.min(Math.max(line, 1), doc.lines));

const setMark = StateEffect.define<number>();
const markedLine = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(marks, { effects, changes, state }) {
    const line = effects.find((effect) => effect.is(setMark))?.value as number | undefined;
    if (line === undefined) return marks.map(changes);
    return Decoration.set(line ? [Decoration.line({ class: 'at-fault' }).range(lineAt(state, line).from)] : []);
  },
  provide: (field) => EditorView.decorations.from(field),
});

const highlights = HighlightStyle.define([{ tag: tags.propertyName, class: 'is-key' }, { tag: tags.string, class: 'is-string' }, { tag: tags.comment, class: 'is-comment' }]);

/** Chrome would write inline styles to join the lines, which the Content Security Policy forbids. */
function typeOverSelection({ inputType, data }: InputEvent, view: EditorView): boolean {
  if (inputType !== 'insertText' || data === null || view.state.readOnly || view.state.selection.main.empty) return false;
  view.dispatch(view.state.replaceSelection(data), { userEvent: 'input.type', scrollIntoView: true });
  return true;
}

/** Tab is not bound, so that it moves the focus as everywhere else. */
export function openEditor(parent: HTMLElement, { text, label, isYaml, isReadOnly, onChange }: EditorOptions): Editor {
  let current = text;
  let isReplacing = false;
  const listener = EditorView.updateListener.of(({ docChanged, state }) => {
    if (!docChanged || isReplacing) return;
    current = state.doc.sliceString(0, state.doc.length, current.includes('\r\n') ? '\r\n' : '\n');
    onChange(current);
  });
  const view = new EditorView({
    parent,
    doc: text,
    extensions: [
      lineNumbers(), history(), keymap.of([...defaultKeymap, ...historyKeymap]), isYaml ? [yaml(), syntaxHighlighting(highlights)] : [], markedLine, listener,
      EditorState.readOnly.of(isReadOnly), EditorView.contentAttributes.of({ 'aria-label': label }),
      // The page takes a dropped file as a file of the project.
      EditorView.domEventHandlers({ drop: (event) => Boolean(event.dataTransfer?.files.length), beforeinput: typeOverSelection }),
    ],
  });
  return {
    setText(next) {
      if (next === current) return;
      current = next;
      isReplacing = true;
      view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: next } });
      isReplacing = false;
    },
    markLine: (line) => view.dispatch({ effects: setMark.of(line) }),
    jumpTo(line, column) {
      const { from, to } = lineAt(view.state, line);
      view.focus();
      view.dispatch({ selection: { anchor: Math.min(from + column - 1, to) }, scrollIntoView: true });
    },
    close: () => view.destroy(),
  };
}
