// Lists the notices about the cluster, most severe first. Live notices follow the nodes and tasks as they change, and the
// daemon's list of problems adds all others.
import type { Shape } from '../state/cards';
import { type Card, isResponding } from '../state/cards';
import type { Cluster } from '../state/cluster';
import type { SelectedItem } from '../state/view_state';
import { tagOf } from '../state/events';
import { type NodeRow, type PathProblem, type ServiceRow, isJob } from '../state/rows';
import { defineMessages } from '../text/messages';
import { describePendingReason } from './pending_reasons';
import { describePathProblem } from './node_paths';
import { problemNotices } from './problems';
import { failureLong } from './format';

const msg = defineMessages({
  nodeSilent: ['{node} is down', '{node} está caído'],
  nodeSilentWhy: ['Down for {t}.', 'Desde hace {t}.'],
  nodeSilentMoved: ['Down for {t}. {n} task was rescheduled.|Down for {t}. {n} tasks were rescheduled.', 'Desde hace {t}. Se reasignó {n} tarea.|Desde hace {t}. Se reasignaron {n} tareas.'],
  lastManager: ['Down for {t}. Another manager failure would lose the quorum.', 'Desde hace {t}. Si falla otro manager, se pierde el quórum.'],
  noPath: ['{node} has a network problem', '{node} tiene un problema de red'],
  plain: ['This swarm should use WireGuard', 'Este swarm debería usar WireGuard'],
  noPlace: ['{task} is pending', '{task} está pendiente'],
  noPlaceMany: ['{service}: {n} tasks pending', '{service}: {n} tareas pendientes'],
  failing: ['{task} keeps failing', '{task} falla una y otra vez'],
  failed: ['{task} failed', '{task} falló'],
  failedMany: ['{service}: {n} tasks failed', '{service}: fallaron {n} tareas'],
  healed: ['{t} ago: {why}. Running again.', 'Hace {t}: {why}. De nuevo en ejecución.'],
  notHealed: ['{t} ago: {why}', 'Hace {t}: {why}'],
  paused: ['{service}: update paused', '{service}: actualización en pausa'],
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
  /** 'down' is an outage, 'bad' needs attention, and 'info' is informational. */
  level: 'down' | 'bad' | 'info';
  shape: Shape;
  hue?: number;
  title: string;
  /** The start time, if the detail includes an age. */
  since?: number;
  detail: (age: string) => string;
  selection: SelectedItem;
  /** It stands for an entry of the daemon's list of problems. */
  isListed?: boolean;
}

interface TaskCounts {
  running: number;
  waiting: Card[];
  failed: Card[];
  /** Tasks that are preparing or starting. */
  starting: number;
  lost: number;
}

const countByService = (cluster: Cluster): Map<string, TaskCounts> => {
  const out = new Map<string, TaskCounts>();
  for (const card of cluster.allCards()) {
    const counts = out.get(card.task.service) ?? { running: 0, waiting: [], failed: [], starting: 0, lost: 0 };
    if (card.shape === 'run') counts.running += 1;
    if (card.shape === 'wait') counts.waiting.push(card);
    if (card.shape === 'fail') counts.failed.push(card);
    if (card.shape === 'prep' || card.shape === 'start') counts.starting += 1;
    if (card.shape === 'lost') counts.lost += 1;
    out.set(card.task.service, counts);
  }
  return out;
};

function nodeNotice(cluster: Cluster, node: NodeRow, managersLeft: number, managers: number): Notice {
  const moved = cluster.cardsOn(node.id).value.filter((card) => card.shape === 'gone').length;
  const isLast = node.role === 'manager' && managersLeft - 1 <= managers / 2;
  return {
    key: `node ${node.id}`, level: 'bad', shape: 'fail', title: msg('nodeSilent', { node: node.name }), since: node.since ?? 0,
    detail: (t) => (isLast ? msg('lastManager', { t }) : msg(moved ? 'nodeSilentMoved' : 'nodeSilentWhy', { t, n: moved })),
    selection: { kind: 'node', id: node.id },
  };
}

/** Returns one notice for each node that misses packets, and one for each warning about the transport. */
function pathNotices(cluster: Cluster): Notice[] {
  const { problems = [], warnings = [] } = cluster.paths.value;
  const byReceiver = new Map<string, PathProblem[]>();
  for (const problem of problems) byReceiver.set(problem.receiver, [...(byReceiver.get(problem.receiver) ?? []), problem]);
  const failures = [...byReceiver].map(([id, own]): Notice => ({
    key: `path ${id}`, level: 'bad', shape: 'fail', title: msg('noPath', { node: cluster.nodeName(id) }),
    detail: () => own.map((problem) => describePathProblem(cluster, problem)).join(' '), selection: { kind: 'node', id },
  }));
  const advice = warnings.map((warning): Notice => ({
    key: `transport ${warning}`, level: 'info', shape: 'wait', title: msg('plain'), detail: () => warning, selection: { kind: 'news' },
  }));
  return [...failures, ...advice];
}

function updateNotice(service: ServiceRow): Omit<Notice, 'selection' | 'hue'> | null {
  const { update } = service;
  if (!update) return null;
  const values = { service: service.name, tag: tagOf(service.image), a: update.done ?? 0, b: update.total ?? service.wanted ?? 0, n: update.failed ?? 0 };
  const key = `update ${service.id}`;
  const progress = () => msg(values.n ? 'progressFailed' : 'progress', values);
  if (update.state === 'paused' || update.state === 'rollback_paused') {
    return { key, level: 'bad', shape: 'fail', title: msg('paused', values), detail: () => update.message || progress() };
  }
  if (update.state === 'rollback_started') return { key, level: 'info', shape: 'start', title: msg('returning', values), detail: progress };
  if (update.state !== 'updating') return null;
  const isSame = update.image_before === service.image;
  return { key, level: 'info', shape: 'start', title: msg(isSame ? 'updatingSame' : 'updating', values), detail: progress };
}

function serviceNotices(cluster: Cluster, service: ServiceRow, counts: TaskCounts | undefined): Notice[] {
  const out: Notice[] = [];
  const add = (notice: Omit<Notice, 'selection' | 'hue'>) =>
    out.push({ ...notice, hue: cluster.hue(service.id), selection: { kind: 'service', id: service.id } });
  const nodeName = (id: string | undefined) => cluster.nodeName(id);
  const { running = 0, waiting = [], failed = [], starting = 0, lost = 0 } = counts ?? {};
  const isUnhealthy = waiting.length + failed.length + lost > 0 || starting === 0;
  if (service.wanted && !running && !isJob(service.mode) && isUnhealthy) {
    const [firstFailed] = failed;
    const reason = firstFailed ? failureLong(firstFailed.task) : waiting[0] && describePendingReason(waiting[0].task.why, nodeName);
    add({ key: `down ${service.id}`, level: 'down', shape: 'fail', title: msg('down', { service: service.name }), detail: () => asSentence(reason ?? msg('downWhy')) });
  }
  const isDown = out.length > 0; // That notice already gives the reason.
  const [first] = waiting;
  if (first && !isDown) {
    const title = waiting.length > 1 ? msg('noPlaceMany', { service: service.name, n: waiting.length }) : msg('noPlace', { task: cluster.taskName(first.task) });
    add({ key: `wait ${service.id}`, level: 'bad', shape: 'wait', title, detail: () => describePendingReason(first.task.why, nodeName) });
  }
  const update = updateNotice(service);
  if (update) add(update);
  if (failed.length && !isDown) {
    const latest = failed.reduce((a, b) => ((b.task.since ?? 0) > (a.task.since ?? 0) ? b : a));
    const isRecovered = failed.every((card) => card.recovered);
    const isRepeated = (latest.failures ?? 1) > 2;
    const task = cluster.taskName(latest.task);
    const reason = failureLong(latest.task);
    const title = failed.length > 1 ? msg('failedMany', { service: service.name, n: failed.length }) : msg(isRepeated && !isRecovered ? 'failing' : 'failed', { task });
    add({
      key: `fail ${service.id}`, level: isRecovered ? 'info' : 'bad', shape: 'fail', title, since: latest.task.since ?? 0,
      detail: (t) => msg(isRecovered ? 'healed' : 'notHealed', { t, why: reason }),
    });
  }
  if (!out.length && starting && running < (service.wanted ?? 0)) {
    const title = msg('starting', { service: service.name });
    add({ key: `start ${service.id}`, level: 'info', shape: 'start', title, detail: () => msg('startingWhy', { a: running, b: service.wanted ?? 0 }) });
  }
  return out;
}

const asSentence = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1).replace(/(\w)$/, '$1.');

const order = { down: 0, bad: 1, info: 2 };

/** Reads the cluster's signals, so a component that calls this is rendered again when they change. */
export function noticesOf(cluster: Cluster): Notice[] {
  void cluster.cardsVersion.value;
  const counts = countByService(cluster);
  const nodes = cluster.nodes.value;
  const managers = nodes.filter((node) => node.role === 'manager');
  const managersUp = managers.filter(isResponding).length;
  // The list of problems explains a node that is down because it was reinstalled.
  const replaced = new Set(cluster.problems.value.map(({ kind, object }) => kind === 'node-replaced' && object));
  const forNodes = nodes.filter((node) => !isResponding(node) && !replaced.has(`node/${node.id}`)).map((node) => nodeNotice(cluster, node, managersUp, managers.length));
  const forServices = cluster.services.value.flatMap((service) => serviceNotices(cluster, service, counts.get(service.id)));
  const live = [...forNodes, ...forServices, ...pathNotices(cluster)];
  return [...live, ...problemNotices(cluster, live)].sort((a, b) => order[a.level] - order[b.level]);
}
