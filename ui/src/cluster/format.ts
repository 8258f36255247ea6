// Labels and descriptions of cards, tasks and nodes, shared by all views.
import type { Card } from '../state/cards';
import { now, formatAge } from '../state/clock';
import type { Cluster } from '../state/cluster';
import { tagOf } from '../state/events';
import { type NodeRow, type ServiceRow, type Shape, type TaskRow, isContainer } from '../state/rows';
import { type Verdict, type WorkloadState, isUnknown } from '../state/verdict';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  run: ['running', 'en ejecución'],
  start: ['starting', 'iniciando'],
  prep: ['pulling image', 'descargando imagen'],
  wait: ['pending', 'pendiente'],
  fail: ['failed', 'falló'],
  gone: ['rescheduled', 'reasignada'],
  lost: ['unknown', 'desconocido'],
  done: ['complete', 'completada'],
  stopped: ['stopped', 'detenido'],

  working: ['working', 'funciona'],
  starting: ['starting', 'iniciando'],
  waiting: ['waiting', 'en espera'],
  failing: ['failing', 'falla'],
  'crash-loop': ['crash loop', 'en bucle'],
  'port-closed': ['port closed', 'puerto cerrado'],

  prepShort: ['pulling', 'descarga'],
  memory: ['memory', 'memoria'],
  ill: ['unhealthy', 'unhealthy'],
  exit: ['exit {n}', 'código {n}'],
  refused: ['rejected', 'rechazada'],
  times: ['{why}, {n} times', '{why}, {n} veces'],
  outOfMemory: ['out of memory', 'sin memoria'],
  ended: ['exit code {n}', 'código de salida {n}'],
  killed: ['killed (exit code 137)', 'terminada a la fuerza (código de salida 137)'],
  unwell: ['health check failed', 'falló el control de salud'],
  movedTo: ['moved to {node}', 'se movió a {node}'],
  movedFrom: ['moved from {node}', 'se movió desde {node}'],
  on: ['on {node}', 'en {node}'],

  engine: ['standalone', 'independiente'],
  manager: ['manager', 'manager'],
  worker: ['worker', 'worker'],
  leader: ['leader', 'líder'],
  drained: ['drained', 'drenado'],
  paused: ['paused', 'en pausa'],
  silent: ['down', 'caído'],
});

export const shapeLabel = (shape: Shape): string => msg(shape);
export const stateLabel = (state: WorkloadState): string => msg(isUnknown(state) ? 'lost' : (state as Exclude<WorkloadState, 'unknown'>));

export const asSentence = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1).replace(/(\w)$/, '$1.');

/** Returns text such as "Failing: nothing listens on port 80." */
export const describeVerdict = ({ State, Message }: Verdict): string => asSentence(Message ? `${stateLabel(State)}: ${Message}` : stateLabel(State));

function verdictShort({ State, Reason, ExitCode }: Verdict): string {
  if (Reason === 'crash-loop' || Reason === 'port-closed') return msg(Reason);
  if (Reason === 'unhealthy') return msg('ill');
  return Reason === 'exited' && ExitCode ? msg('exit', { n: String(ExitCode) }) : stateLabel(State);
}

/** 128 plus the number of SIGKILL. */
const sigkillExitCode = 137;

const isOutOfMemory = (task: TaskRow): boolean => /out of memory/i.test(task.error ?? '');
const isUnhealthy = (task: TaskRow): boolean => task.health === 'unhealthy' || /unhealthy/i.test(task.error ?? '');

/** Returns a failure reason that is short enough for a card. */
export function failureShort(task: TaskRow): string {
  if (isOutOfMemory(task)) return msg('memory');
  if (isUnhealthy(task)) return msg('ill');
  return task.exit ? msg('exit', { n: String(task.exit) }) : msg('refused');
}

/** Returns a failure reason as a phrase. Unrecognized errors are shown as the daemon reported them. */
export function failureLong(task: TaskRow): string {
  if (isOutOfMemory(task)) return msg('outOfMemory');
  if (isUnhealthy(task)) return msg('unwell');
  const detail = (task.error ?? '').replace(/^task: non-zero exit \(\d+\)(: )?/, '');
  if (detail) return detail;
  if (task.exit === sigkillExitCode) return msg('killed');
  return task.exit ? msg('ended', { n: String(task.exit) }) : msg('fail');
}

export const isUpdating = (service: ServiceRow | undefined): boolean =>
  service?.update?.state === 'updating' || service?.update?.state === 'rollback_started';

/** Whether the current update created the task. */
export const isNew = (service: ServiceRow, task: TaskRow): boolean => (task.created ?? 0) >= (service.update?.started ?? Infinity);

export interface Note {
  text: string;
  /** 'from' shows an arrow and a node name, which is hidden if it does not fit. */
  tone: '' | 'new' | 'from';
}

/** Returns the note at the right edge of a card. */
export function noteOf(cluster: Cluster, card: Card): Note {
  const { task, shape } = card;
  const plain = (text: string): Note => ({ text, tone: '' });
  if (card.verdict) return plain(verdictShort(card.verdict));
  if (shape === 'fail') {
    const reason = failureShort(task);
    return plain((card.failures ?? 1) > 1 ? `${reason} \u00d7${card.failures}` : reason);
  }
  if (shape === 'gone') return plain(cluster.nodeName(card.to));
  if (shape === 'prep') return plain(msg('prepShort'));
  if (shape === 'done' && isContainer(task)) return plain(msg('stopped'));
  if (shape === 'start' || shape === 'lost' || shape === 'done') return plain(msg(shape));
  const service = cluster.service(task.service);
  if (service && isUpdating(service) && service.update?.image_before !== service.image) {
    return { text: tagOf(task.image), tone: isNew(service, task) ? 'new' : '' };
  }
  return card.from ? { text: cluster.nodeName(card.from), tone: 'from' } : plain('');
}

export function describeCardState(cluster: Cluster, card: Card): string {
  const { task, shape, verdict, failures = 1 } = card;
  if (verdict) return verdict.Message || stateLabel(verdict.State);
  if (shape === 'gone') return msg('movedTo', { node: cluster.nodeName(card.to) });
  if (shape !== 'fail') return msg(shape);
  return `${msg('fail')}: ${failures > 1 ? msg('times', { why: failureLong(task), n: failures }) : failureLong(task)}`;
}

/** Describes a card for its tooltip and for screen readers. */
export function describeCard(cluster: Cluster, card: Card): string {
  const { task } = card;
  const from = card.from ? `, ${msg('movedFrom', { node: cluster.nodeName(card.from) })}` : '';
  const age = task.since && !card.verdict ? `, ${formatAge(now.peek() - task.since)}` : '';
  return `${cluster.taskName(task)}: ${describeCardState(cluster, card)}${from}${age}`;
}

/** Returns text such as "manager, leader" or "drained". */
export function describeRole(node: NodeRow): string {
  if (node.availability === 'drain') return msg('drained');
  if (node.availability === 'pause') return msg('paused');
  if (!node.role) return msg('engine');
  return node.leader ? `${msg('manager')}, ${msg('leader')}` : msg(node.role);
}

/** Returns one word such as "leader", "manager" or "drained", or '' for an active worker. */
export function roleBadge(node: NodeRow): string {
  if ((node.availability ?? 'active') !== 'active') return describeRole(node);
  return node.role === 'manager' ? msg(node.leader ? 'leader' : 'manager') : '';
}

export const downLabel = (): string => msg('silent');
export const onNode = (node: string): string => msg('on', { node });
