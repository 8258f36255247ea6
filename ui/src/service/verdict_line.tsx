// The daemon's verdict at the top of the panel of a service or container.
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { isViewer } from '../api/session';
import { describeVerdict } from '../cluster/format';
import type { ServiceRow } from '../state/rows';
import { type Freshness, poll } from '../state/status';
import { type Verdict, needsAttention } from '../state/verdict';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  checking: ['Checking the status', 'Comprobando el estado'],
  outdated: ['The status is unknown', 'Se desconoce el estado'],
});

/** Requests the verdict separately if the status lacks it, as it does for a new service and in a very large swarm. */
function useVerdict({ id, mode }: ServiceRow): [Freshness, Verdict | undefined] {
  const { cluster } = useViewState();
  const { status } = cluster;
  const own = useSignal<[Freshness, Verdict | undefined]>(['checking', undefined]);
  const verdicts = status.verdicts.value;
  const ofContainers = mode === 'container' ? cluster.tasksOf(id).flatMap((task) => verdicts.get(task.id) ?? []) : [];
  const listed = ofContainers.find((verdict) => needsAttention(verdict.State)) ?? ofContainers[0] ?? verdicts.get(id);
  const isMissing = !listed && mode !== 'container' && !isViewer && status.freshness.value !== 'checking';
  useEffect(() => {
    if (!isMissing) return undefined;
    return poll((timeout) => cluster.engine.get<Verdict>(`/panal/services/${encodeURIComponent(id)}/verdict`, timeout), (freshness, verdict) => { own.value = [freshness, verdict]; });
  }, [id, isMissing]);
  return isMissing ? own.value : [status.freshness.value, listed];
}

export function VerdictLine({ service }: { service: ServiceRow }) {
  const [freshness, verdict] = useVerdict(service);
  if (freshness === 'checking' || freshness === 'outdated') return <p class="verdict muted">{msg(freshness)}</p>;
  return verdict ? <p class={`verdict ${needsAttention(verdict.State) ? 'bad' : 'muted'}`}>{describeVerdict(verdict)}</p> : null;
}
