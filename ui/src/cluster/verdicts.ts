// Collects the verdicts on all workloads. They come from the daemon, unless it has none for this user.
import type { Card } from '../state/cards';
import type { Cluster } from '../state/cluster';
import { type ServiceRow, isJob } from '../state/rows';
import type { Verdict, WorkloadState } from '../state/verdict';
import { failureLong } from './format';
import { describePendingReason } from './pending_reasons';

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

/** Stands in for the verdict on older daemons, in the read-only view and for users with stacks. It knows only the tasks. */
function estimate(cluster: Cluster, service: ServiceRow, cards: readonly Card[]): Verdict {
  const { id, name, mode, wanted = 0 } = service;
  const working = cards.filter((card) => card.shape === 'run').length;
  const verdict = (State: WorkloadState, Message = ''): Verdict => ({ Type: isJob(mode) ? 'job' : 'service', ID: id, Name: name, State, Message, Working: working, Desired: wanted });
  const failed = cards.find((card) => card.shape === 'fail' && !card.recovered);
  const pending = cards.find((card) => card.shape === 'wait');
  if (failed) return verdict('failing', failed.verdict?.Message ?? failureLong(failed.task));
  if (pending) return verdict('waiting', describePendingReason(pending.task.why, (node) => cluster.nodeName(node)));
  if (working >= wanted || isJob(mode)) return verdict('working');
  return verdict(cards.some((card) => card.shape === 'prep' || card.shape === 'start') ? 'starting' : 'unknown');
}

/** Returns the ID under which the UI shows a workload. Outside a manager, the containers of a Compose service share one. */
export const serviceOf = (cluster: Cluster, verdict: Verdict): string => cluster.task(verdict.ID)?.service ?? verdict.ID;

export function verdictsOf(cluster: Cluster, cards = cardsByService(cluster)): Verdict[] {
  const services = cluster.services.value;
  const estimated = (rows: readonly ServiceRow[]) => rows.map((service) => estimate(cluster, service, cards.get(service.id) ?? []));
  if (cluster.status.freshness.value !== 'current') return estimated(services);
  // The feed is ahead of the status, so a service may be new or already removed.
  const reported = cluster.status.verdicts.value;
  const isManager = cluster.info.value?.swarm === 'manager';
  return [
    ...[...reported.values()].filter((verdict) => !isManager || cluster.service(verdict.ID)),
    ...estimated(services.filter((service) => service.mode !== 'container' && !reported.has(service.id))),
  ];
}
