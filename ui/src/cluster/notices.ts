// The answer to "is all well, and if not, what and why": what goes on in the cluster, the worst first.
import type { Shape } from '../state/cards';
import { type Card, answers } from '../state/cards';
import type { Cluster } from '../state/cluster';
import type { Pick } from '../state/view_state';
import { tagOf } from '../state/events';
import { type NodeRow, type ServiceRow, isJob } from '../state/rows';
import { speak } from '../text/messages';
import { needInWords } from './pending_reasons';
import { failureLong } from './format';

const say = speak({
  nodeSilent: ['{node} is down', '{node} está caído'],
  nodeSilentWhy: ['Down for {t}.', 'Desde hace {t}.'],
  nodeSilentMoved: ['Down for {t}. {n} task was rescheduled.|Down for {t}. {n} tasks were rescheduled.', 'Desde hace {t}. Se reasignó {n} tarea.|Desde hace {t}. Se reasignaron {n} tareas.'],
  lastManager: ['Down for {t}. Another manager failure would lose the quorum.', 'Desde hace {t}. Si falla otro manager, se pierde el quórum.'],
  noPlace: ['{task} is pending', '{task} está pendiente'],
  noPlaceMany: ['{service}: {n} tasks pending', '{service}: {n} tareas pendientes'],
  failing: ['{task} keeps failing', '{task} falla una y otra vez'],
  failed: ['{task} failed', '{task} falló'],
  failedMany: ['{service}: {n} tasks failed', '{service}: fallaron {n} tareas'],
  healed: ['{t} ago: {why}. Running again.', 'Hace {t}: {why}. De nuevo en ejecución.'],
  notHealed: ['{t} ago: {why}', 'Hace {t}: {why}'],
  halted: ['{service}: update paused', '{service}: actualización en pausa'],
  updating: ['{service} is updating to {tag}', '{service} se actualiza a {tag}'],
  updatingSame: ['{service} is updating', '{service} se actualiza'],
  returning: ['{service} is rolling back to {tag}', '{service} se revierte a {tag}'],
  progress: ['{a} of {b} done, no failures.', '{a} de {b} listas, sin fallos.'],
  progressFailed: ['{a} of {b} done, {n} failed.', '{a} de {b} listas, {n} fallaron.'],
  starting: ['{service} is starting', '{service} se está iniciando'],
  startingWhy: ['{a} of {b} tasks running.', '{a} de {b} tareas en ejecución.'],
  down: ['{service} is down', '{service} está caído'],
  downWhy: ['None of its tasks are running.', 'Ninguna de sus tareas está en ejecución.'],
});

export interface Notice {
  key: string;
  /** 'down': a service does not answer; 'bad': to look at; 'calm': goes by itself. */
  level: 'down' | 'bad' | 'calm';
  shape: Shape;
  hue?: number;
  title: string;
  /** When it began, for reasons that tell an age. */
  since?: number;
  why: (age: string) => string;
  pick: Pick;
}

interface Sums {
  running: number;
  waiting: Card[];
  failed: Card[];
  /** On their way: no reason to worry yet. */
  coming: number;
  lost: number;
}

const grouped = (cluster: Cluster): Map<string, Sums> => {
  const out = new Map<string, Sums>();
  for (const card of cluster.allCards()) {
    const sums = out.get(card.task.service) ?? { running: 0, waiting: [], failed: [], coming: 0, lost: 0 };
    if (card.shape === 'run') sums.running += 1;
    if (card.shape === 'wait') sums.waiting.push(card);
    if (card.shape === 'fail') sums.failed.push(card);
    if (card.shape === 'prep' || card.shape === 'start') sums.coming += 1;
    if (card.shape === 'lost') sums.lost += 1;
    out.set(card.task.service, sums);
  }
  return out;
};

function ofNode(cluster: Cluster, node: NodeRow, managersLeft: number, managers: number): Notice {
  const moved = cluster.cardsOn(node.id).value.filter((card) => card.shape === 'gone').length;
  const isLast = node.role === 'manager' && managersLeft - 1 <= managers / 2;
  return {
    key: `node ${node.id}`, level: 'bad', shape: 'fail', title: say('nodeSilent', { node: node.name }), since: node.since ?? 0,
    why: (t) => (isLast ? say('lastManager', { t }) : say(moved ? 'nodeSilentMoved' : 'nodeSilentWhy', { t, n: moved })),
    pick: { kind: 'node', id: node.id },
  };
}

function ofUpdate(service: ServiceRow): Omit<Notice, 'pick' | 'hue'> | null {
  const { update } = service;
  if (!update) return null;
  const values = { service: service.name, tag: tagOf(service.image), a: update.done ?? 0, b: update.total ?? service.wanted ?? 0, n: update.failed ?? 0 };
  const key = `update ${service.id}`;
  const progress = () => say(values.n ? 'progressFailed' : 'progress', values);
  if (update.state === 'paused' || update.state === 'rollback_paused') {
    return { key, level: 'bad', shape: 'fail', title: say('halted', values), why: () => update.message || progress() };
  }
  if (update.state === 'rollback_started') return { key, level: 'calm', shape: 'start', title: say('returning', values), why: progress };
  if (update.state !== 'updating') return null;
  const isSame = update.image_before === service.image;
  return { key, level: 'calm', shape: 'start', title: say(isSame ? 'updatingSame' : 'updating', values), why: progress };
}

function ofService(cluster: Cluster, service: ServiceRow, sums: Sums | undefined): Notice[] {
  const out: Notice[] = [];
  const add = (notice: Omit<Notice, 'pick' | 'hue'>) =>
    out.push({ ...notice, hue: cluster.hue(service.id), pick: { kind: 'service', id: service.id } });
  const nodeName = (id: string | undefined) => cluster.nodeName(id);
  const { running = 0, waiting = [], failed = [], coming = 0, lost = 0 } = sums ?? {};
  const isUnwell = waiting.length + failed.length + lost > 0 || coming === 0;
  if (service.wanted && !running && !isJob(service.mode) && isUnwell) {
    const [one] = failed;
    const why = one ? failureLong(one.task) : waiting[0] && needInWords(waiting[0].task.why, nodeName);
    add({ key: `down ${service.id}`, level: 'down', shape: 'fail', title: say('down', { service: service.name }), why: () => asSentence(why ?? say('downWhy')) });
  }
  const isDown = out.length > 0; // with the reason: nothing more to say about its tasks
  const [first] = waiting;
  if (first && !isDown) {
    const title = waiting.length > 1 ? say('noPlaceMany', { service: service.name, n: waiting.length }) : say('noPlace', { task: cluster.taskName(first.task) });
    add({ key: `wait ${service.id}`, level: 'bad', shape: 'wait', title, why: () => needInWords(first.task.why, nodeName) });
  }
  const update = ofUpdate(service);
  if (update) add(update);
  if (failed.length && !isDown) {
    const latest = failed.reduce((a, b) => ((b.task.since ?? 0) > (a.task.since ?? 0) ? b : a));
    const isHealed = failed.every((card) => card.healed);
    const isRepeated = (latest.failures ?? 1) > 2;
    const task = cluster.taskName(latest.task);
    const why = failureLong(latest.task);
    const title = failed.length > 1 ? say('failedMany', { service: service.name, n: failed.length }) : say(isRepeated && !isHealed ? 'failing' : 'failed', { task });
    add({
      key: `fail ${service.id}`, level: isHealed ? 'calm' : 'bad', shape: 'fail', title, since: latest.task.since ?? 0,
      why: (t) => say(isHealed ? 'healed' : 'notHealed', { t, why }),
    });
  }
  if (!out.length && coming && running < (service.wanted ?? 0)) {
    const title = say('starting', { service: service.name });
    add({ key: `start ${service.id}`, level: 'calm', shape: 'start', title, why: () => say('startingWhy', { a: running, b: service.wanted ?? 0 }) });
  }
  return out;
}

const asSentence = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1).replace(/(\w)$/, '$1.');

const order = { down: 0, bad: 1, calm: 2 };

/** Reads the cluster's signals: a view that shows it is drawn again when something of it changes. */
export function noticesOf(cluster: Cluster): Notice[] {
  void cluster.beat.value;
  const sums = grouped(cluster);
  const nodes = cluster.nodes.value;
  const managers = nodes.filter((node) => node.role === 'manager');
  const left = managers.filter(answers).length;
  const ofNodes = nodes.filter((node) => !answers(node)).map((node) => ofNode(cluster, node, left, managers.length));
  const ofServices = cluster.services.value.flatMap((service) => ofService(cluster, service, sums.get(service.id)));
  return [...ofNodes, ...ofServices].sort((a, b) => order[a.level] - order[b.level]);
}
