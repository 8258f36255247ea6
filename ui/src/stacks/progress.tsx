// The steps of a deployment or a rollback, and the result that the swarm's leader has decided.
import { useEffect, useRef, useState } from 'preact/hooks';
import { defineMessages } from '../text/messages';
import type { Line, StackError } from './stack_api';

const msg = defineMessages({
  deploying: ['Deploying', 'Desplegando'],
  deployed: ['Deployed', 'Desplegado'],
  deploymentFailed: ['The deployment failed', 'El despliegue falló'],
  deploymentUndone: ['The deployment was undone', 'El despliegue se deshizo'],
  rollingBack: ['Rolling back', 'Volviendo atrás'],
  rolledBack: ['Rolled back', 'Vuelta atrás completada'],
  rollbackFailed: ['The rollback failed', 'La vuelta atrás falló'],
  disconnected: ['The connection was lost. The deployment may still be in progress.', 'Se perdió la conexión. Puede que el despliegue siga en curso.'],
});

const headings = {
  deployment: { working: 'deploying', done: 'deployed', failed: 'deploymentFailed', undone: 'deploymentUndone' },
  rollback: { working: 'rollingBack', done: 'rolledBack', failed: 'rollbackFailed', undone: 'rollbackFailed' },
} as const;

export interface Operation {
  lines: readonly Line[];
  /** Unset while it runs, and null after a success. */
  error?: StackError | null;
}

type Work = (onLine: (line: Line) => void) => Promise<StackError | null>;

export function useOperation() {
  const [operation, setOperation] = useState<Operation | null>(null);
  const run = async (work: Work): Promise<StackError | null> => {
    const lines: Line[] = [];
    setOperation({ lines });
    const error = await work((line) => {
      lines.push(line);
      setOperation({ lines });
    });
    setOperation({ lines, error });
    return error;
  };
  return { operation, isWorking: operation !== null && operation.error === undefined, run, clear: () => setOperation(null) };
}

function stateOf({ error }: Operation): keyof typeof headings.deployment {
  if (error === null) return 'done';
  if (!error || error.isDisconnected) return 'working';
  return error.undone ? 'undone' : 'failed';
}

export function Progress({ kind, operation }: { kind: keyof typeof headings; operation: Operation }) {
  const section = useRef<HTMLElement>(null);
  const { lines, error } = operation;
  useEffect(() => section.current?.scrollIntoView({ block: 'nearest' }), [error]);
  return (
    <section class="steps" ref={section} role="status">
      <h3>{msg(headings[kind][stateOf(operation)])}</h3>
      <ul>{lines.map(({ text, isWarning }, i) => <li key={i} class={isWarning ? 'bad' : ''}><code>{text}</code></li>)}</ul>
      {error && (error.isDisconnected ? <p>{msg('disconnected')}</p> : <p class="fault bad">{error.message}</p>)}
    </section>
  );
}
