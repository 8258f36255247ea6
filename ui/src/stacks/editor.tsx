// The file: written, pasted, dropped or chosen, with numbers at its lines. The line of what is
// wrong is marked.
import { useEffect, useRef, useState } from 'preact/hooks';
import { speak } from '../text/messages';
import type { Fault } from './stack_api';

const say = speak({
  label: ['Compose file', 'Archivo Compose'],
  choose: ['Choose a file', 'Elegir un archivo'],
  drop: ['or paste it, or drop it here', 'o pégalo, o suéltalo aquí'],
  hint: ['services:\n  web:\n    image: nginx', 'services:\n  web:\n    image: nginx'],
  large: ['This file exceeds the limit of 1 MB. Check that it is a Compose file.', 'Este archivo supera el límite de 1 MB. Comprueba que sea un archivo Compose.'],
});

const lineHeight = 20;
const mostBytes = 1_000_000;

interface Props {
  text: string;
  fault: Fault | undefined;
  change: (text: string, file?: string) => void;
  /** Gets what leads to the place of the fault. */
  toFault: { current: () => void };
}

/** Where a place in the text begins, as the text field counts. */
const offsetOf = (text: string, { line = 1, column = 1 }: Fault): number =>
  text.split('\n').slice(0, line - 1).reduce((sum, one) => sum + one.length + 1, 0) + column - 1;

export function Editor({ text, fault, change, toFault }: Props) {
  const area = useRef<HTMLTextAreaElement>(null);
  const [scrolled, setScrolled] = useState(0);
  const [isOver, setOver] = useState(false);
  const [trouble, setTrouble] = useState('');
  const lines = text.split('\n').length;
  useEffect(() => setTrouble(''), [text]);

  const take = (file: File | null | undefined) => {
    if (!file) return;
    if (file.size > mostBytes) setTrouble(say('large'));
    else void file.text().then((content) => change(content, file.name));
  };
  const drop = (event: DragEvent) => {
    event.preventDefault();
    setOver(false);
    take(event.dataTransfer?.files[0]);
  };
  toFault.current = () => {
    if (!fault || !area.current) return;
    const at = offsetOf(text, fault);
    area.current.focus();
    area.current.setSelectionRange(at, at);
    area.current.scrollTop = ((fault.line ?? 1) - 4) * lineHeight;
  };
  return (
    <div class="file">
      <div class="editor-tools">
        <label class="button">
          {say('choose')}
          <input type="file" accept=".yaml,.yml,.txt" onChange={(event) => { take(event.currentTarget.files?.[0]); event.currentTarget.value = ''; }} />
        </label>
        <span class="muted">{say('drop')}</span>
      </div>
      <div
        class={`editor ${isOver ? 'is-over' : ''}`} onDrop={drop}
        onDragOver={(event) => { event.preventDefault(); setOver(true); }} onDragLeave={() => setOver(false)}
      >
        <div class="numbers" aria-hidden="true"><pre style={{ top: `${-scrolled}px` }}>{Array.from({ length: lines }, (_, i) => i + 1).join('\n')}</pre></div>
        {fault?.line && <i class="at" style={{ top: `${8 + (fault.line - 1) * lineHeight - scrolled}px` }} />}
        <textarea
          ref={area} aria-label={say('label')} wrap="off" spellcheck={false} autocapitalize="off" autocomplete="off" placeholder={say('hint')} value={text}
          aria-invalid={fault !== undefined} onInput={(event) => change(event.currentTarget.value)} onScroll={(event) => setScrolled(event.currentTarget.scrollTop)}
        />
      </div>
      {trouble && <p class="bad" role="alert">{trouble}</p>}
    </div>
  );
}
