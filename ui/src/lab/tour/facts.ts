// The state that the tour's checks evaluate. Steps complete when the cluster reaches a state, never because of a click.
import type { NodeRow, ServiceRow, TaskRow } from '../../state/rows';
import type { LabNode } from '../lab';

export interface Facts {
  machines: readonly LabNode[];
  nodes: readonly NodeRow[];
  services: readonly ServiceRow[];
  tasks: readonly TaskRow[];
  /** The number of responses from the application since this step began to probe it. */
  answered: number;
}

/** The tour's application. The lab has its images preloaded, because it cannot reach a registry. */
export const app = { name: 'app', port: 3000, image: 'saludos:1', next: 'saludos:2', broken: 'saludos:3', few: 3, many: 6 } as const;

export const isReady = (node: NodeRow | undefined): boolean => node?.state === 'ready';

export const appOf = ({ services }: Facts): ServiceRow | undefined => services.find((service) => service.name === app.name);

/** Returns the application's running tasks on ready nodes. Tasks on a down node are still reported as running. */
export function running(facts: Facts): TaskRow[] {
  const id = appOf(facts)?.id;
  const alive = new Set(facts.nodes.filter(isReady).map((node) => node.id));
  return facts.tasks.filter((task) => task.service === id && task.state === 'running' && task.wanted !== 'shutdown' && alive.has(task.node ?? ''));
}

/** Compares image references, ignoring a pinned digest. */
export const isImage = (image: string | undefined, name: string): boolean => (image ?? '').replace(/@sha256:.*$/, '') === name;

/** Whether at least `count` tasks are running, all with `image`. */
export function runsAll(facts: Facts, image: string, count: number): boolean {
  const tasks = running(facts);
  return tasks.length >= count && tasks.every((task) => isImage(task.image, image));
}

export const nodeOf = (facts: Facts, name: string): NodeRow | undefined => facts.nodes.find((node) => node.name === name);

/** Returns the machine that was added for the user to join manually. */
export const unjoinedMachine = ({ machines }: Facts): LabNode | undefined => machines.findLast((machine) => machine.alone && !machine.unfinished);

/**
 * Selects the node to drain or power off. It prefers a node with tasks, and then a worker. It is never the leader or
 * the first machine, whose terminal the user types in.
 */
export function nodeToDisrupt(facts: Facts): string {
  const busy = new Map<string, number>();
  for (const { node = '' } of running(facts)) busy.set(node, (busy.get(node) ?? 0) + 1);
  const first = facts.machines[0]?.name;
  const candidates = facts.nodes.filter((node) => isReady(node) && !node.leader && node.name !== first && node.availability !== 'drain');
  const rank = (node: NodeRow) => (busy.has(node.id) ? 4 : 0) + (node.role === 'worker' ? 2 : 0);
  return candidates.sort((a, b) => rank(b) - rank(a) || a.name.localeCompare(b.name, 'en', { numeric: true }))[0]?.name ?? '';
}

/** Counts only the application's tasks, because other services may stay on the node. */
export const tasksOn = (facts: Facts, node: string): number => {
  const id = nodeOf(facts, node)?.id;
  return running(facts).filter((task) => task.node === id).length;
};
