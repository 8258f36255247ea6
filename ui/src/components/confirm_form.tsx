// An inline confirmation form. It shows the effects of an operation, the equivalent command, and any error from the
// daemon.
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { messageOf } from '../api/client';
import { defineMessages } from '../text/messages';
import { Command } from './command';

const msg = defineMessages({
  same: ['Equivalent command', 'Comando equivalente'],
  cancel: ['Cancel', 'Cancelar'],
});

export interface Confirmation {
  title: string;
  effects: readonly string[];
  /** Consequences that need attention, and reasons that the operation cannot run. */
  warnings?: readonly string[];
  command: string;
  /** If unset, the UI cannot run the operation and only shows its command. */
  submitLabel?: string;
  isReady?: boolean;
}

interface Props extends Confirmation {
  execute: () => Promise<unknown>;
  /** Called after success or cancellation. */
  close: () => void;
  /** False while closing the form would hide the result of an operation that goes on. */
  canCancel?: boolean;
  /** `execute` closes the form itself, or replaces it with its result. */
  staysOpen?: boolean;
  children?: ComponentChildren;
}

export function ConfirmForm({ title, effects, warnings = [], command, submitLabel, isReady = true, canCancel = true, staysOpen = false, execute, close, children }: Props) {
  const form = useRef<HTMLFormElement>(null);
  const [isBusy, setBusy] = useState(false);
  const [serverError, setServerError] = useState('');
  useEffect(() => form.current?.querySelector<HTMLElement>('input, select, textarea, .button')?.focus(), []);
  const submit = (event: Event) => {
    event.preventDefault();
    if (!isReady || isBusy || !submitLabel) return;
    setBusy(true);
    setServerError('');
    execute().then(staysOpen ? undefined : close, (error: unknown) => {
      setServerError(messageOf(error));
      setBusy(false);
    });
  };
  const closeOnEscape = (event: KeyboardEvent) => {
    if (event.key !== 'Escape') return;
    event.stopPropagation();
    if (canCancel) close();
  };
  return (
    <form class="confirm-form" aria-label={title} ref={form} onSubmit={submit} onKeyDown={closeOnEscape}>
      <h3>{title}</h3>
      {children}
      {effects.map((item) => <p key={item}>{item}</p>)}
      {warnings.map((item) => <p key={item} class="bad">{item}</p>)}
      <div>
        <span class="muted small">{msg('same')}</span>
        <Command line={command} />
      </div>
      {serverError && <p class="bad" role="alert">{serverError}</p>}
      <div class="buttons">
        <button type="button" class="button" disabled={!canCancel} onClick={close}>{msg('cancel')}</button>
        {submitLabel && <button class="button go" disabled={!isReady || isBusy}>{submitLabel}</button>}
      </div>
    </form>
  );
}
