// How cards, tasks and nodes are said, for every view of the cluster.
import type { Card, Shape } from '../state/cards';
import { now, span } from '../state/clock';
import type { Cluster } from '../state/cluster';
import { tagOf } from '../state/events';
import { type NodeRow, type ServiceRow, type TaskRow, isContainer } from '../state/rows';
import { speak } from '../text/messages';

const say = speak({
  run: ['running', 'en ejecución'],
  start: ['starting', 'iniciando'],
  prep: ['pulling image', 'descargando imagen'],
  wait: ['pending', 'pendiente'],
  fail: ['failed', 'falló'],
  gone: ['rescheduled', 'reasignada'],
  lost: ['unknown', 'desconocido'],
  done: ['complete', 'completada'],
  stopped: ['stopped', 'detenido'],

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

export const shapeWord = (shape: Shape): string => say(shape);

/** 128 and the number of SIGKILL. */
const killedExit = 137;

const isOutOfMemory = (task: TaskRow): boolean => /out of memory/i.test(task.error ?? '');
const isIll = (task: TaskRow): boolean => task.health === 'unhealthy' || /unhealthy/i.test(task.error ?? '');

/** Why a task failed, in a word for a card. */
export function failureShort(task: TaskRow): string {
  if (isOutOfMemory(task)) return say('memory');
  if (isIll(task)) return say('ill');
  return task.exit ? say('exit', { n: String(task.exit) }) : say('refused');
}

/** Why a task failed, in a sentence's end. What we have no words for is the engine's own text. */
export function failureLong(task: TaskRow): string {
  if (isOutOfMemory(task)) return say('outOfMemory');
  if (isIll(task)) return say('unwell');
  const own = (task.error ?? '').replace(/^task: non-zero exit \(\d+\)(: )?/, '');
  if (own) return own;
  if (task.exit === killedExit) return say('killed');
  return task.exit ? say('ended', { n: String(task.exit) }) : say('fail');
}

export const isUpdating = (service: ServiceRow | undefined): boolean =>
  service?.update?.state === 'updating' || service?.update?.state === 'rollback_started';

/** Whether a task is one of those that the present update has made. */
export const isNew = (service: ServiceRow, task: TaskRow): boolean => (task.created ?? 0) >= (service.update?.started ?? Infinity);

export interface Note {
  text: string;
  /** 'from': an arrow, and a name that goes where there is no room for it. */
  tone: '' | 'new' | 'from';
}

/** What stands at the right of a card. */
export function noteOf(cluster: Cluster, card: Card): Note {
  const { task, shape } = card;
  const plain = (text: string): Note => ({ text, tone: '' });
  if (shape === 'fail') {
    const why = failureShort(task);
    return plain((card.failures ?? 1) > 1 ? `${why} \u00d7${card.failures}` : why);
  }
  if (shape === 'gone') return plain(cluster.nodeName(card.to));
  if (shape === 'prep') return plain(say('prepShort'));
  if (shape === 'done' && isContainer(task)) return plain(say('stopped'));
  if (shape === 'start' || shape === 'lost' || shape === 'done') return plain(say(shape));
  const service = cluster.service(task.service);
  if (service && isUpdating(service) && service.update?.image_before !== service.image) {
    return { text: tagOf(task.image), tone: isNew(service, task) ? 'new' : '' };
  }
  return card.from ? { text: cluster.nodeName(card.from), tone: 'from' } : plain('');
}

/** A card in words: for pointing at it, and for those who do not see it. */
export function cardInWords(cluster: Cluster, card: Card): string {
  const { task, shape } = card;
  let what = say(shape);
  if (shape === 'gone') what = say('movedTo', { node: cluster.nodeName(card.to) });
  if (shape === 'fail') {
    const why = failureLong(task);
    what = `${say('fail')}: ${(card.failures ?? 1) > 1 ? say('times', { why, n: card.failures ?? 1 }) : why}`;
  }
  const from = card.from ? `, ${say('movedFrom', { node: cluster.nodeName(card.from) })}` : '';
  const age = task.since ? `, ${span(now.peek() - task.since)}` : '';
  return `${cluster.taskName(task)}: ${what}${from}${age}`;
}

/** "manager, leader", "drained". */
export function roleWords(node: NodeRow): string {
  if (node.availability === 'drain') return say('drained');
  if (node.availability === 'pause') return say('paused');
  if (!node.role) return say('engine');
  return node.leader ? `${say('manager')}, ${say('leader')}` : say(node.role);
}

/** What sets a node apart from the many: "leader", "manager", "drained"; of a worker nothing. */
export function roleWord(node: NodeRow): string {
  if ((node.availability ?? 'active') !== 'active') return roleWords(node);
  return node.role === 'manager' ? say(node.leader ? 'leader' : 'manager') : '';
}

export const silentWord = (): string => say('silent');
export const onNode = (node: string): string => say('on', { node });

const units = ['B', 'KB', 'MB', 'GB', 'TB'] as const;

/** 17179869184 is "16 GB": memory counts in 1024, as the machines' labels do. */
export function bytesInWords(bytes: number, step = 1024): [value: number, unit: string] {
  let value = bytes;
  let unit = 0;
  while (value >= step && unit < units.length - 1) {
    value /= step;
    unit += 1;
  }
  return [value, units[unit] ?? ''];
}
