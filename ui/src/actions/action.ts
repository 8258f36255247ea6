// An action that awaits the user's confirmation, and the tasks that it will affect.
import { hasEnded } from '../state/cards';
import type { Cluster } from '../state/cluster';
import { type NodeRow, type ServiceRow, type TaskRow, isJob } from '../state/rows';
import { type Draft, applyDraft } from '../form/draft';
import { type Pairs, mapOf } from '../form/pairs';
import { satisfiesConstraint } from './constraints';
import { type Service, type ServiceSpec, hasSameTasks } from './spec';

export type Mode = Exclude<ServiceRow['mode'], 'container'>;

export type ServiceActionKind = 'create' | 'edit' | 'scale' | 'update' | 'rollback' | 'restart' | 'remove';
/** Actions on containers that are not tasks. */
export type ContainerActionKind = 'start' | 'stop' | 'again' | 'discard';
export type NodeActionKind = 'drain' | 'pause' | 'activate' | 'promote' | 'demote' | 'labels' | 'forget';
export type ActionKind = ServiceActionKind | ContainerActionKind | NodeActionKind;

export const isContainerAction = (kind: ActionKind): kind is ContainerActionKind => ['start', 'stop', 'again', 'discard'].includes(kind);

/** Whether the action removes its target, so that the panel must close. */
export const removesTarget = (kind: ActionKind): boolean => ['remove', 'discard', 'forget'].includes(kind);

export interface ActionPreview {
  title: string;
  effects: string[];
  /** Consequences that need attention, such as an outage. */
  warnings: string[];
  /** Commands that avoid a consequence, and what they do. */
  advice?: { text: string; commands: string[] };
  command: string;
  submitLabel: string;
  /** Whether the action is valid and would change something. */
  isReady: boolean;
  isDestructive?: boolean;
}

/** Specs that are loaded after the dialog opens. */
export interface LoadedSpecs {
  service?: Service;
  /** The specs of all services, keyed by ID. */
  specs?: ReadonlyMap<string, ServiceSpec>;
  clusterVolumes?: ReadonlySet<string>;
}

export interface Action {
  kind: ActionKind;
  /** The ID of the service or node, or '' when creating a service. */
  target: string;
  replicas?: number;
  /** The mode of a new service. */
  mode?: Mode;
  maxConcurrent?: number;
  image?: string;
  /** Whether to send the user's registry credentials to the nodes. */
  login?: boolean;
  /** The name of a new service, and its optional port, such as "8080:80". */
  name?: string;
  port?: string;
  /** The service's remaining settings. */
  draft?: Draft;
  /** A node's edited labels and its original ones. */
  labels?: Pairs;
  labelsBefore?: Pairs;
  loaded?: LoadedSpecs;
}

/** Returns "web" for "registry:5000/shop/web:1.2". */
export const defaultServiceName = (image: string): string => (image.split('/').pop() ?? '').replace(/[:@].*/, '').replace(/[^\w.-]/g, '');

/** The count that `docker service scale` sets. For a job, it is the number of completions. */
export const replicasOf = ({ mode, wanted = 0, total = 0 }: ServiceRow): number => (isJob(mode) ? total : wanted);
export const maxReplicas = 100_000;

/** Official images, whose names have no slash, need no credentials. */
export const mayNeedLogin = (image = ''): boolean => image.includes('/');
/** Returns the image whose registry credentials should be sent, or ''. */
export const loginFor = ({ image = '', login }: Action): string => (login && mayNeedLogin(image) ? image : '');

export interface Port {
  published: number;
  target: number;
}

/** Parses "8080:80", or "80" for the same port on both sides. Returns null for invalid input. */
export function parsePort(text: string): Port | null {
  const [, first = '', second] = /^(\d{1,5})(?::(\d{1,5}))?$/.exec(text.trim()) ?? [];
  const port = { published: Number(first), target: Number(second ?? first) };
  return [port.published, port.target].every((item) => item > 0 && item < 65_536) ? port : null;
}

const isServing = (task: TaskRow): boolean => task.state === 'running';

export const desiredTasks = (cluster: Cluster, service: string): TaskRow[] =>
  cluster.tasksOf(service).filter((task) => task.wanted === 'running' || task.wanted === undefined || (task.wanted === 'complete' && !hasEnded(task)));

/**
 * Predicts which tasks a scale-down stops: first those not running, then those on the fullest nodes, then the highest
 * slots.
 */
export function surplusTasks(tasks: readonly TaskRow[], replicas: number): TaskRow[] {
  const remaining = [...tasks];
  const out: TaskRow[] = [];
  const perNode = new Map<string, number>();
  for (const { node = '' } of tasks) perNode.set(node, (perNode.get(node) ?? 0) + 1);
  const rank = (task: TaskRow) => [isServing(task) ? 0 : 1, perNode.get(task.node ?? '') ?? 0, task.slot ?? 0] as const;
  const isWorse = (a: TaskRow, b: TaskRow) => {
    const first = rank(a);
    const second = rank(b);
    const i = first.findIndex((value, index) => value !== second[index]);
    return i >= 0 && (first[i] ?? 0) > (second[i] ?? 0);
  };
  while (remaining.length > replicas) {
    const worst = remaining.reduce((a, b) => (isWorse(b, a) ? b : a));
    remaining.splice(remaining.indexOf(worst), 1);
    perNode.set(worst.node ?? '', (perNode.get(worst.node ?? '') ?? 1) - 1);
    out.push(worst);
  }
  return out;
}

/** Omits the node's own containers, which no action on the node affects. */
export const tasksOn = (cluster: Cluster, node: string): TaskRow[] =>
  cluster.cardsOn(node).value.filter((card) => card.shape !== 'gone' && !hasEnded(card.task) && cluster.service(card.task.service)?.mode !== 'container').map((card) => card.task);

export const constraintsOf = (spec: ServiceSpec | undefined): readonly string[] => spec?.TaskTemplate.Placement?.Constraints ?? [];

const mayRun = (node: NodeRow | undefined, constraints: readonly string[]): boolean => !node || constraints.every((item) => satisfiesConstraint(item, node));

/**
 * A change to the task template replaces every task. A change to the placement moves only the tasks that violate it.
 */
function affectedByEdit(cluster: Cluster, tasks: TaskRow[], draft: Draft | undefined): TaskRow[] {
  if (!draft?.service) return [];
  const before = draft.service.Spec;
  const after = applyDraft(draft, before);
  if (!hasSameTasks(before, after)) return tasks;
  return tasks.filter((task) => !mayRun(cluster.node(task.node), constraintsOf(after)));
}

/** Returns the tasks whose constraints the node's new labels would violate. */
function affectedByLabels(cluster: Cluster, { target, labels, loaded }: Action): TaskRow[] {
  const node = cluster.node(target);
  if (!node || !labels) return [];
  const after = { ...node, labels: mapOf(labels) };
  return tasksOn(cluster, target).filter((task) => !mayRun(after, constraintsOf(loaded?.specs?.get(task.service))));
}

/** Returns the services with a pending task whose constraints the new labels would satisfy. */
export function unblockedByLabels(cluster: Cluster, { target, labels, loaded }: Action): string[] {
  const node = cluster.node(target);
  if (!node || !labels) return [];
  const after = { ...node, labels: mapOf(labels) };
  const waiting = cluster.cardsOn('').value.map((card) => card.task.service);
  return [...new Set(waiting)].filter((service) => {
    const constraints = constraintsOf(loaded?.specs?.get(service));
    return !mayRun(node, constraints) && mayRun(after, constraints);
  });
}

/** Returns the tasks that the action will stop, move or replace. The cluster view highlights them. */
export function affectedTasks(cluster: Cluster, action: Action): TaskRow[] {
  void cluster.cardsVersion.value;
  const { kind, target } = action;
  if (kind === 'drain') return tasksOn(cluster, target);
  if (kind === 'labels') return affectedByLabels(cluster, action);
  if (['create', 'pause', 'activate', 'promote', 'demote', 'forget'].includes(kind)) return [];
  if (kind === 'start' || kind === 'discard') return cluster.tasksOf(target);
  const tasks = desiredTasks(cluster, target);
  if (isJob(cluster.service(target)?.mode)) return tasks; // Any change reruns a job.
  if (kind === 'scale') return surplusTasks(tasks, action.replicas ?? 0);
  if (kind === 'edit') return affectedByEdit(cluster, tasks, action.draft);
  const service = cluster.service(target);
  const isPartial = kind === 'rollback' && service?.update?.state !== 'completed' && service?.update?.image_before !== service?.image;
  return isPartial ? tasks.filter((task) => task.image === service?.image) : tasks;
}
