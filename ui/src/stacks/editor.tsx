// The Compose file editor. It accepts typed, pasted, dropped or chosen files, and marks the line of an error.
import { useEffect, useRef, useState } from 'preact/hooks';
import { defineMessages } from '../text/messages';
import type { StackError } from './stack_api';

const msg = defineMessages({
  label: ['Compose file', 'Archivo Compose'],
  choose: ['Choose a file', 'Elegir un archivo'],
  drop: ['or paste it, or drop it here', 'o pégalo, o suéltalo aquí'],
  hint: ['services:\n  web:\n    image: nginx', 'services:\n  web:\n    image: nginx'],
  large: ['This file exceeds the limit of 1 MB. Check that it is a Compose file.', 'Este archivo supera el límite de 1 MB. Comprueba que sea un archivo Compose.'],
});

const lineHeight = 20;
const maxBytes = 1_000_000;

interface Props {
  text: string;
  fault: StackError | undefined;
  change: (text: string, file?: string) => void;
  /** Receives a function that moves the cursor to the error. */
  jumpToError: { current: () => void };
}

/** Converts an error's line and column to an offset in the text. */
const offsetOf = (text: string, { line = 1, column = 1 }: StackError): number =>
  text.split('\n').slice(0, line - 1).reduce((sum, item) => sum + item.length + 1, 0) + column - 1;

export function Editor({ text, fault: problem, change, jumpToError }: Props) {
  const area = useRef<HTMLTextAreaElement>(null);
  const [scrolled, setScrolled] = useState(0);
  const [isOver, setOver] = useState(false);
  const [loadError, setLoadError] = useState('');
  const lines = text.split('\n').length;
  useEffect(() => setLoadError(''), [text]);

  const load = (file: File | null | undefined) => {
    if (!file) return;
    if (file.size > maxBytes) setLoadError(msg('large'));
    else void file.text().then((content) => change(content, file.name));
  };
  const drop = (event: DragEvent) => {
    event.preventDefault();
    setOver(false);
    load(event.dataTransfer?.files[0]);
  };
  jumpToError.current = () => {
    if (!problem || !area.current) return;
    const offset = offsetOf(text, problem);
    area.current.focus();
    area.current.setSelectionRange(offset, offset);
    area.current.scrollTop = ((problem.line ?? 1) - 4) * lineHeight;
  };
  return (
    <div class="file">
      <div class="editor-tools">
        <label class="button">
          {msg('choose')}
          <input type="file" accept=".yaml,.yml,.txt" onChange={(event) => { load(event.currentTarget.files?.[0]); event.currentTarget.value = ''; }} />
        </label>
        <span class="muted">{msg('drop')}</span>
      </div>
      <div
        class={`editor ${isOver ? 'is-over' : ''}`} onDrop={drop}
        onDragOver={(event) => { event.preventDefault(); setOver(true); }} onDragLeave={() => setOver(false)}
      >
        <div class="numbers" aria-hidden="true"><pre style={{ top: `${-scrolled}px` }}>{Array.from({ length: lines }, (_, i) => i + 1).join('\n')}</pre></div>
        {problem?.line && <i class="at" style={{ top: `${8 + (problem.line - 1) * lineHeight - scrolled}px` }} />}
        <textarea
          ref={area} aria-label={msg('label')} wrap="off" spellcheck={false} autocapitalize="off" autocomplete="off" placeholder={msg('hint')} value={text}
          aria-invalid={problem !== undefined} onInput={(event) => change(event.currentTarget.value)} onScroll={(event) => setScrolled(event.currentTarget.scrollTop)}
        />
      </div>
      {loadError && <p class="bad" role="alert">{loadError}</p>}
    </div>
  );
}
