// What is asked before something happens, in the place where it was clicked: what will happen, the same as a command,
// and a button that repeats the act. What the engine refuses is said in its words.
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { speak } from '../text/messages';
import { Command } from './command';

const say = speak({
  same: ['Equivalent command', 'Comando equivalente'],
  cancel: ['Cancel', 'Cancelar'],
});

export interface Asked {
  title: string;
  what: readonly string[];
  /** What will stop answering, or stands against it. */
  warnings?: readonly string[];
  command: string;
  /** None: the page cannot do it, only the command. */
  go?: string;
  isReady?: boolean;
}

interface Props extends Asked {
  carryOut: () => Promise<unknown>;
  /** After it was done, or not wanted. */
  close: () => void;
  children?: ComponentChildren;
}

export function Question({ title, what, warnings = [], command, go, isReady = true, carryOut, close, children }: Props) {
  const form = useRef<HTMLFormElement>(null);
  const [isBusy, setBusy] = useState(false);
  const [refusal, setRefusal] = useState('');
  useEffect(() => form.current?.querySelector<HTMLElement>('input, textarea, .go, .button')?.focus(), []);
  const submit = (event: Event) => {
    event.preventDefault();
    if (!isReady || isBusy || !go) return;
    setBusy(true);
    setRefusal('');
    carryOut().then(close, (error: unknown) => {
      setRefusal(error instanceof Error ? error.message : String(error));
      setBusy(false);
    });
  };
  const leave = (event: KeyboardEvent) => {
    if (event.key !== 'Escape') return;
    event.stopPropagation();
    close();
  };
  return (
    <form class="question" aria-label={title} ref={form} onSubmit={submit} onKeyDown={leave}>
      <h3>{title}</h3>
      {children}
      {what.map((one) => <p key={one}>{one}</p>)}
      {warnings.map((one) => <p key={one} class="bad">{one}</p>)}
      <div>
        <span class="muted small">{say('same')}</span>
        <Command line={command} />
      </div>
      {refusal && <p class="bad" role="alert">{refusal}</p>}
      <div class="buttons">
        <button type="button" class="button" onClick={close}>{say('cancel')}</button>
        {go && <button class="button go" disabled={!isReady || isBusy}>{go}</button>}
      </div>
    </form>
  );
}
