// The addresses of pages. app/pages.tsx maps them back.
import type { Cluster } from './cluster';

export const hrefOf = (...segments: string[]): string => `#/${segments.filter(Boolean).map((segment) => encodeURIComponent(segment).replaceAll('%40', '@')).join('/')}`;

/** A plain Compose project has the key NAME@NODE, because several nodes can have one of that name. */
export const projectKey = (name: string, node = ''): string => (node ? `${name}@${node}` : name);

export const containerHref = (node: string, container: string): string => hrefOf('containers', node, container);

/** A row that stands for containers has no page, so it leads to that of its first container. */
export function serviceHref(cluster: Cluster, id: string): string {
  const [task] = cluster.service(id)?.mode === 'container' ? cluster.tasksOf(id) : [];
  return task ? containerHref(task.node ?? '', cluster.taskName(task)) : hrefOf('services', id);
}
