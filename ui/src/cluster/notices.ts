// Lists the notices about the cluster, most severe first: the nodes, the updates, the verdicts on the workloads, and
// then the rest of the daemon's list of problems.
import { type Card, isResponding } from '../state/cards';
import type { Cluster } from '../state/cluster';
import { shortImage } from '../state/events';
import { type NodeRow, type PathProblem, type ServiceRow } from '../state/rows';
import { type Verdict, needsAttention } from '../state/verdict';
import { defineMessages } from '../text/messages';
import { describePathProblem } from './node_paths';
import type { Notice } from './notice';
import { problemNotices } from './problems';
import { asSentence, failureLong } from './format';
import { cardsByService, serviceOf, verdictsOf } from './verdicts';

const msg = defineMessages({
  nodeSilent: ['{node} is down', '{node} está caído'],
  nodeSilentWhy: ['Down for {t}.', 'Desde hace {t}.'],
  nodeSilentMoved: ['Down for {t}. {n} task was rescheduled.|Down for {t}. {n} tasks were rescheduled.', 'Desde hace {t}. Se reasignó {n} tarea.|Desde hace {t}. Se reasignaron {n} tareas.'],
  lastManager: ['Down for {t}. Another manager failure would lose the quorum.', 'Desde hace {t}. Si falla otro manager, se pierde el quórum.'],
  noPath: ['{node} has a network problem', '{node} tiene un problema de red'],
  plain: ['This swarm should use WireGuard', 'Este swarm debería usar WireGuard'],
  waiting: ['{service} is waiting', '{service} está en espera'],
  failing: ['{service} is failing', '{service} está fallando'],
  onNode: ['{name} on {node}', '{name} en {node}'],
  failed: ['{task} failed', '{task} falló'],
  failedMany: ['{service}: {n} tasks failed', '{service}: fallaron {n} tareas'],
  healed: ['{t} ago: {why}. Running again.', 'Hace {t}: {why}. De nuevo en ejecución.'],
  paused: ['{service}: update paused', '{service}: actualización en pausa'],
  updating: ['{service} is updating to {tag}', '{service} se actualiza a {tag}'],
  updatingSame: ['{service} is updating', '{service} se actualiza'],
  returning: ['{service} is rolling back to {tag}', '{service} se revierte a {tag}'],
  progress: ['{a} of {b} done, no failures.', '{a} de {b} listas, sin fallos.'],
  progressFailed: ['{a} of {b} done, {n} failed.', '{a} de {b} listas, {n} fallaron.'],
  starting: ['{service} is starting', '{service} se está iniciando'],
  count: ['{a} of {b} tasks working.', '{a} de {b} tareas funcionan.'],
  down: ['{service} is down', '{service} está caído'],
});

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
  const values = { service: service.name, tag: shortImage(service.image), a: update.done ?? 0, b: update.total ?? service.wanted ?? 0, n: update.failed ?? 0 };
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

function verdictNotice(cluster: Cluster, verdict: Verdict): Notice {
  const { State: state, Working: a, Desired: b } = verdict;
  const id = serviceOf(cluster, verdict);
  const isElsewhere = verdict.Type === 'container' && cluster.nodes.value.length > 1;
  const service = isElsewhere ? msg('onNode', { name: verdict.Name, node: verdict.Node }) : verdict.Name;
  const level = !needsAttention(state) ? 'info' : a === 0 && b > 0 && verdict.Type !== 'job' ? 'down' : 'bad';
  const title = level === 'down' ? 'down' : state === 'failing' || state === 'waiting' ? state : 'starting';
  return {
    key: `workload ${verdict.ID}`, level, shape: level === 'info' ? 'start' : title === 'waiting' ? 'wait' : 'fail', hue: cluster.hue(id), verdict,
    title: msg(title, { service }), detail: () => (verdict.Message ? asSentence(verdict.Message) : msg('count', { a, b })),
    selection: cluster.service(id) ? { kind: 'service', id } : { kind: 'news' },
  };
}

/** Keeps a recent failure visible after its slot has recovered. */
function recoveryNotice(cluster: Cluster, service: ServiceRow, cards: readonly Card[]): Omit<Notice, 'selection' | 'hue'> | null {
  const failed = cards.filter((card) => card.recovered);
  if (!failed.length) return null;
  const { task } = failed.reduce((a, b) => ((b.task.since ?? 0) > (a.task.since ?? 0) ? b : a));
  const title = failed.length > 1 ? msg('failedMany', { service: service.name, n: failed.length }) : msg('failed', { task: cluster.taskName(task) });
  return { key: `fail ${service.id}`, level: 'info', shape: 'fail', title, since: task.since ?? 0, detail: (t) => msg('healed', { t, why: failureLong(task) }) };
}

function workloadNotices(cluster: Cluster): Notice[] {
  const cards = cardsByService(cluster);
  const verdicts = verdictsOf(cluster);
  const broken = verdicts.filter(({ State }) => needsAttention(State));
  const brokenIds = new Set(broken.map(({ ID }) => ID));
  const changes = cluster.services.value.flatMap((service) => {
    const recovery = brokenIds.has(service.id) ? null : recoveryNotice(cluster, service, cards.get(service.id) ?? []);
    const common = { hue: cluster.hue(service.id), selection: { kind: 'service', id: service.id } } as const;
    return [updateNotice(service), recovery].flatMap((notice): Notice[] => (notice ? [{ ...notice, ...common }] : []));
  });
  const keys = new Set(changes.map(({ key }) => key));
  const starting = verdicts.filter(({ ID, State }) => State === 'starting' && !keys.has(`update ${ID}`) && !keys.has(`fail ${ID}`));
  const toNotice = (verdict: Verdict) => verdictNotice(cluster, verdict);
  return [...broken.map(toNotice), ...changes, ...starting.map(toNotice)];
}

const order = { down: 0, bad: 1, info: 2 };

/** Reads the cluster's signals, so a component that calls this is rendered again when they change. */
export function noticesOf(cluster: Cluster): Notice[] {
  const nodes = cluster.nodes.value;
  const managers = nodes.filter((node) => node.role === 'manager');
  const managersUp = managers.filter(isResponding).length;
  // The list of problems explains a node that is down because it was reinstalled.
  const replaced = new Set(cluster.problems.value.map(({ kind, object }) => kind === 'node-replaced' && object));
  const forNodes = nodes.filter((node) => !isResponding(node) && !replaced.has(`node/${node.id}`)).map((node) => nodeNotice(cluster, node, managersUp, managers.length));
  const live = [...forNodes, ...workloadNotices(cluster), ...pathNotices(cluster)];
  return [...live, ...problemNotices(cluster, live)].sort((a, b) => order[a.level] - order[b.level]);
}
