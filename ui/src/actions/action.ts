// What is asked before something is done to the cluster, and whom it will touch.
import { hasEnded } from '../state/cards';
import type { Cluster } from '../state/cluster';
import { type NodeRow, type ServiceRow, type TaskRow, isJob } from '../state/rows';
import { type Draft, written } from '../form/draft';
import { type Pairs, mapOf } from '../form/pairs';
import { isMet } from './constraints';
import type { Mode } from './mode';
import { type Service, type ServiceSpec, hasSameTasks } from './spec';

export type ServiceAct = 'create' | 'edit' | 'scale' | 'update' | 'rollback' | 'restart' | 'remove';
/** With the containers of an engine without a swarm. */
export type ContainerAct = 'start' | 'stop' | 'again' | 'discard';
export type NodeAct = 'drain' | 'pause' | 'activate' | 'promote' | 'demote' | 'labels' | 'forget';
export type QuestionKind = ServiceAct | ContainerAct | NodeAct;

export const isAboutContainers = (kind: QuestionKind): kind is ContainerAct => ['start', 'stop', 'again', 'discard'].includes(kind);

/** After these there is nothing left to look at. */
export const isLast = (kind: QuestionKind): boolean => ['remove', 'discard', 'forget'].includes(kind);

/** What only the specs tell: it is not there yet when the question is asked. */
export interface Known {
  service?: Service;
  /** Of all services, by their ids. */
  specs?: ReadonlyMap<string, ServiceSpec>;
}

export interface Question {
  kind: QuestionKind;
  /** The id of the service or node; '' for one that is to be created. */
  about: string;
  replicas?: number;
  /** Of a new service; and how many tasks of a job run at a time. */
  mode?: Mode;
  atOnce?: number;
  image?: string;
  /** The nodes get the user's login for the image's registry. */
  login?: boolean;
  /** Of a new service: its name, and a port as "8080:80", or empty. */
  name?: string;
  port?: string;
  /** A service's other settings. */
  draft?: Draft;
  /** A node's labels, and as they were. */
  labels?: Pairs;
  labelsBefore?: Pairs;
  known?: Known;
}

/** "web" of "registry:5000/shop/web:1.2": the name that a new service gets unless somebody writes another. */
export const nameOf = (image: string): string => (image.split('/').pop() ?? '').replace(/[:@].*/, '').replace(/[^\w.-]/g, '');

/** As `docker service scale` counts them: a job's are those that it has to complete. */
export const replicasOf = ({ mode, wanted = 0, total = 0 }: ServiceRow): number => (isJob(mode) ? total : wanted);
export const mostReplicas = 100_000;

/** Docker's own images, without a slash, need no login. */
export const mayNeedLogin = (image = ''): boolean => image.includes('/');
/** The image whose registry the nodes log in at; '' for none. */
export const loginFor = ({ image = '', login }: Question): string => (login && mayNeedLogin(image) ? image : '');

export interface Port {
  published: number;
  target: number;
}

/** "8080:80", or "80" for both; null for what is neither. */
export function portOf(text: string): Port | null {
  const [, first = '', second] = /^(\d{1,5})(?::(\d{1,5}))?$/.exec(text.trim()) ?? [];
  const port = { published: Number(first), target: Number(second ?? first) };
  return [port.published, port.target].every((one) => one > 0 && one < 65_536) ? port : null;
}

const isServing = (task: TaskRow): boolean => task.state === 'running';

export const wantedTasks = (cluster: Cluster, service: string): TaskRow[] =>
  cluster.tasksOf(service).filter((task) => task.wanted === 'running' || task.wanted === undefined || (task.wanted === 'complete' && !hasEnded(task)));

/** Which tasks the managers stop first: those that do not run, then those on crowded nodes, then the highest slots. */
export function surplus(tasks: readonly TaskRow[], replicas: number): TaskRow[] {
  const left = [...tasks];
  const out: TaskRow[] = [];
  const crowd = new Map<string, number>();
  for (const { node = '' } of tasks) crowd.set(node, (crowd.get(node) ?? 0) + 1);
  const rank = (task: TaskRow) => [isServing(task) ? 0 : 1, crowd.get(task.node ?? '') ?? 0, task.slot ?? 0] as const;
  const isWorse = (a: TaskRow, b: TaskRow) => {
    const one = rank(a);
    const other = rank(b);
    const i = one.findIndex((value, at) => value !== other[at]);
    return i >= 0 && (one[i] ?? 0) > (other[i] ?? 0);
  };
  while (left.length > replicas) {
    const worst = left.reduce((a, b) => (isWorse(b, a) ? b : a));
    left.splice(left.indexOf(worst), 1);
    crowd.set(worst.node ?? '', (crowd.get(worst.node ?? '') ?? 1) - 1);
    out.push(worst);
  }
  return out;
}

export const tasksOn = (cluster: Cluster, node: string): TaskRow[] =>
  cluster.cardsOn(node).value.filter((card) => card.shape !== 'gone' && !hasEnded(card.task)).map((card) => card.task);

export const constraintsOf = (spec: ServiceSpec | undefined): readonly string[] => spec?.TaskTemplate.Placement?.Constraints ?? [];

const mayRun = (node: NodeRow | undefined, constraints: readonly string[]): boolean => !node || constraints.every((one) => isMet(one, node));

/** A change of the task itself replaces all; one of the placement moves those that no longer fit. */
function touchedByEdit(cluster: Cluster, tasks: TaskRow[], draft: Draft | undefined): TaskRow[] {
  if (!draft?.service) return [];
  const before = draft.service.Spec;
  const after = written(draft, before);
  if (!hasSameTasks(before, after)) return tasks;
  return tasks.filter((task) => !mayRun(cluster.node(task.node), constraintsOf(after)));
}

/** Tasks whose service asks for a label that the node would no longer have. */
function touchedByLabels(cluster: Cluster, { about, labels, known }: Question): TaskRow[] {
  const node = cluster.node(about);
  if (!node || !labels) return [];
  const after = { ...node, labels: mapOf(labels) };
  return tasksOn(cluster, about).filter((task) => !mayRun(after, constraintsOf(known?.specs?.get(task.service))));
}

/** Services with a task that waits for a place, and would get one by these labels. */
export function placedByLabels(cluster: Cluster, { about, labels, known }: Question): string[] {
  const node = cluster.node(about);
  if (!node || !labels) return [];
  const after = { ...node, labels: mapOf(labels) };
  const waiting = cluster.cardsOn('').value.map((card) => card.task.service);
  return [...new Set(waiting)].filter((service) => {
    const constraints = constraintsOf(known?.specs?.get(service));
    return !mayRun(node, constraints) && mayRun(after, constraints);
  });
}

/** The tasks that stop, move or are replaced: they are marked in the cluster while one decides. */
export function touchedBy(cluster: Cluster, question: Question): TaskRow[] {
  void cluster.beat.value;
  const { kind, about } = question;
  if (kind === 'drain') return tasksOn(cluster, about);
  if (kind === 'labels') return touchedByLabels(cluster, question);
  if (['create', 'pause', 'activate', 'promote', 'demote', 'forget'].includes(kind)) return [];
  if (kind === 'start' || kind === 'discard') return cluster.tasksOf(about);
  const tasks = wantedTasks(cluster, about);
  if (isJob(cluster.service(about)?.mode)) return tasks; // it runs anew with each change
  if (kind === 'scale') return surplus(tasks, question.replicas ?? 0);
  if (kind === 'edit') return touchedByEdit(cluster, tasks, question.draft);
  const service = cluster.service(about);
  const isHalfWay = kind === 'rollback' && service?.update?.state !== 'completed' && service?.update?.image_before !== service?.image;
  return isHalfWay ? tasks.filter((task) => task.image === service?.image) : tasks;
}
