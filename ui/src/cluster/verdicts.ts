// The daemon's verdicts on the workloads, matched with the rows of the change feed.
import type { Card } from '../state/cards';
import type { Cluster } from '../state/cluster';
import type { Verdict } from '../state/verdict';

export function cardsByService(cluster: Cluster): Map<string, Card[]> {
  void cluster.cardsVersion.value;
  const out = new Map<string, Card[]>();
  for (const card of cluster.allCards()) {
    const cards = out.get(card.task.service);
    if (cards) cards.push(card);
    else out.set(card.task.service, [card]);
  }
  return out;
}

/** Returns the ID under which the UI shows a workload. Outside a manager, the containers of a Compose service share one. */
export const serviceOf = (cluster: Cluster, verdict: Verdict): string => cluster.task(verdict.ID)?.service ?? verdict.ID;

/** The feed is ahead of the status, so a service may already be removed. */
export function verdictsOf(cluster: Cluster): Verdict[] {
  void cluster.services.value;
  const isManager = cluster.info.value?.swarm === 'manager';
  return [...cluster.status.verdicts.value.values()].filter((verdict) => !isManager || cluster.service(verdict.ID));
}

/** Whether a service is newer than the status. */
export function awaitsVerdict({ services, status }: Cluster): boolean {
  return !status.report.value?.OmittedWorkloads && services.value.some(({ id, mode }) => mode !== 'container' && !status.verdicts.value.has(id));
}
