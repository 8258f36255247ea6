// What the tour looks at to see whether a step is done: the cluster and the playground as they are, never a click.
import type { NodeRow, ServiceRow, TaskRow } from '../../state/rows';
import type { LabNode } from '../lab';

export interface Facts {
  machines: readonly LabNode[];
  nodes: readonly NodeRow[];
  services: readonly ServiceRow[];
  tasks: readonly TaskRow[];
  /** How often the application has answered since the step asks it. */
  answered: number;
}

/** The application of the tour, and its images: the playground has them, since it reaches no registry. */
export const app = { name: 'app', port: 3000, image: 'saludos:1', next: 'saludos:2', broken: 'saludos:3', few: 3, many: 6 } as const;

export const answers = (node: NodeRow | undefined): boolean => node?.state === 'ready';

export const appOf = ({ services }: Facts): ServiceRow | undefined => services.find((service) => service.name === app.name);

/** Those that really run: a silent node's tasks are still told as running. */
export function running(facts: Facts): TaskRow[] {
  const id = appOf(facts)?.id;
  const alive = new Set(facts.nodes.filter(answers).map((node) => node.id));
  return facts.tasks.filter((task) => task.service === id && task.state === 'running' && task.wanted !== 'shutdown' && alive.has(task.node ?? ''));
}

/** A service's image may name its digest, too. */
export const isOf = (image: string | undefined, name: string): boolean => (image ?? '').replace(/@sha256:.*$/, '') === name;

/** That many run, and all of that image. */
export function runsAll(facts: Facts, image: string, count: number): boolean {
  const tasks = running(facts);
  return tasks.length >= count && tasks.every((task) => isOf(task.image, image));
}

export const nodeOf = (facts: Facts, name: string): NodeRow | undefined => facts.nodes.find((node) => node.name === name);

/** The machine that waits to be joined by hand, or was. */
export const newcomer = ({ machines }: Facts): LabNode | undefined => machines.findLast((machine) => machine.alone && !machine.unfinished);

/**
 * The node that a lesson is about to take away: one with tasks of the application, a worker before a manager, never the
 * leader and never the first, on whose terminal one types.
 */
export function victim(facts: Facts): string {
  const busy = new Map<string, number>();
  for (const { node = '' } of running(facts)) busy.set(node, (busy.get(node) ?? 0) + 1);
  const first = facts.machines[0]?.name;
  const fit = facts.nodes.filter((node) => answers(node) && !node.leader && node.name !== first && node.availability !== 'drain');
  const rank = (node: NodeRow) => (busy.has(node.id) ? 4 : 0) + (node.role === 'worker' ? 2 : 0);
  return fit.sort((a, b) => rank(b) - rank(a) || a.name.localeCompare(b.name, 'en', { numeric: true }))[0]?.name ?? '';
}

/** Of the application alone: others may have tasks that stay. */
export const tasksOn = (facts: Facts, node: string): number => {
  const id = nodeOf(facts, node)?.id;
  return running(facts).filter((task) => task.node === id).length;
};
