// The progress of a deployment or a rollback, its questions, and the result that the swarm's leader has decided.
import { useEffect, useRef } from 'preact/hooks';
import { Ago } from '../components/age';
import { stripControls } from '../service/log_lines';
import { useResource } from '../state/use_resource';
import { secondsOf } from '../text/dates';
import { defineMessages } from '../text/messages';
import { type Operation, operations, setOperation, stateOfDeployment } from './operations';
import { Preview } from './plan';
import { type Deployment, stackPath } from './project_api';

const msg = defineMessages({
  deploying: ['Deploying', 'Desplegando'],
  deployed: ['Deployed', 'Desplegado'],
  deploymentFailed: ['The deployment failed', 'El despliegue falló'],
  deploymentUndone: ['The deployment was undone', 'El despliegue se deshizo'],
  rollingBack: ['Rolling back', 'Volviendo atrás'],
  rolledBack: ['Rolled back', 'Vuelta atrás completada'],
  rollbackFailed: ['The rollback failed', 'La vuelta atrás falló'],
  unchanged: ['Nothing has changed', 'No ha cambiado nada'],
  asking: ['Confirm to continue', 'Confirma para continuar'],
  interrupted: ['The connection was lost', 'Se perdió la conexión'],
  mayGoOn: ['The deployment may still be in progress.', 'Puede que el despliegue siga en curso.'],
  dataStays: ['The data keeps what the failed deployment has written.', 'Los datos conservan lo que haya escrito el despliegue fallido.'],
  dataReturned: ['Data has returned to its checkpoint. What it has replaced is listed under Storage, Checkpoints.', 'Los datos han vuelto a su punto de control. Lo que han reemplazado aparece en Datos, Puntos de control.'],
  stale: ['The plan has changed since it was shown. This is the current one:', 'El plan ha cambiado desde que se mostró. Este es el actual:'],
  lastLines: ['Last lines of the output', 'Últimas líneas de la salida'],
  agree: ['Continue', 'Continuar'],
  cancel: ['Cancel', 'Cancelar'],
  close: ['Close', 'Cerrar'],
});

const headings = {
  deployment: { working: 'deploying', done: 'deployed', failed: 'deploymentFailed', undone: 'deploymentUndone' },
  rollback: { working: 'rollingBack', done: 'rolledBack', failed: 'rollbackFailed', undone: 'rollbackFailed' },
} as const;

const headingOf = ({ kind, state }: Operation): string => msg(state === 'asking' || state === 'unchanged' || state === 'interrupted' ? state : headings[kind][state]);

export function Output({ text }: { text: string }) {
  const element = useRef<HTMLPreElement>(null);
  useEffect(() => element.current?.scrollTo(0, element.current.scrollHeight), [text]);
  return text.trim() ? <pre class="last-lines" ref={element} tabIndex={0} aria-label={msg('lastLines')}>{stripControls(text).trim()}</pre> : null;
}

function Steps({ name, operation, close }: { name: string; operation: Operation; close?: () => void }) {
  const section = useRef<HTMLElement>(null);
  const { state, output, warnings, error, deployment, review, answer } = operation;
  useEffect(() => {
    if (close) section.current?.scrollIntoView({ block: 'nearest' });
    section.current?.querySelector<HTMLElement>('.buttons button')?.focus();
  }, [state]);
  const faults = [error, deployment?.Message, deployment?.UndoError].filter(Boolean);
  return (
    <section class={`steps is-${state}`} ref={section} role="status">
      <div class="title">
        <h3>{headingOf(operation)}</h3>
        {!close && deployment && <span class="muted small">{deployment.User} <Ago since={secondsOf(deployment.Started)} /></span>}
        {close && state !== 'working' && state !== 'asking' && <button type="button" class="quiet" onClick={close}>{msg('close')}</button>}
      </div>
      {faults.map((text) => <p key={text} class="fault bad">{text}</p>)}
      <Output text={deployment?.Output || (state === 'done' || state === 'unchanged' ? '' : output)} />
      {state === 'working' && <ul>{Object.entries(deployment?.Progress ?? {}).map(([service, text]) => <li key={service}><b>{service}</b> <span class="muted">{text}</span></li>)}</ul>}
      {[...new Set([...warnings, ...deployment?.Warnings ?? []])].map((text) => <p key={text} class="small">{text}</p>)}
      {state === 'undone' && <p class="muted">{msg(deployment?.HasReturnedData ? 'dataReturned' : 'dataStays')}</p>}
      {state === 'interrupted' && <p>{msg('mayGoOn')}</p>}
      {state === 'asking' && (
        <>
          {review?.Stale && <><p>{msg('stale')}</p><Preview name={name} preview={{ ...review, Warnings: [], Questions: [] }} /></>}
          {review?.Questions?.map((text) => <p key={text} class="fault">{text}</p>)}
          <div class="buttons">
            <button type="button" class="button" onClick={() => answer?.(false)}>{msg('cancel')}</button>
            <button type="button" class="button go" onClick={() => answer?.(true)}>{msg('agree')}</button>
          </div>
        </>
      )}
    </section>
  );
}

/** The operation that this tab has started on a project, if any. */
export function Progress({ name }: { name: string }) {
  const operation = operations.value.get(name);
  return operation ? <Steps name={name} operation={operation} close={() => setOperation(name, null)} /> : null;
}

/** The last deployment by any client, unless it has succeeded or `Progress` shows it. */
export function LastDeployment({ name, last }: { name: string; last: Deployment | undefined }) {
  const isShown = last?.Result !== undefined && !['succeeded', 'superseded'].includes(last.Result) && !operations.value.has(name);
  const { value } = useResource<Deployment>(isShown && stackPath(name, `deployments/${last.ID}`), { pollMs: last?.Result === 'open' ? 2000 : 0 });
  const deployment = value ?? last;
  return isShown && deployment ? <Steps name={name} operation={{ kind: 'deployment', state: stateOfDeployment(deployment), output: '', warnings: [], deployment }} /> : null;
}
