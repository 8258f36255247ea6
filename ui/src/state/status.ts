// Polls GET /panal/status, which `panal status` also shows.
import { batch, computed, effect, signal } from '@preact/signals';
import { type ApiClient, ApiError } from '../api/client';
import { visible } from './clock';
import type { ServiceRow } from './rows';
import type { HostUsage, StatusReport, Verdict } from './verdict';

const pollMs = 3000;
/** A request that takes longer makes the previous response outdated. */
const slowMs = 7000;
const timeoutMs = 30_000;

/** 'checking' lasts until the first response, also after the document was hidden. 'unsupported' is a missing route or right. */
export type Freshness = 'checking' | 'current' | 'outdated' | 'unsupported';

/** Calls `read` every few seconds while the document is visible. Returns a function that stops it. */
export function poll<T>(read: (timeout: AbortSignal) => Promise<T>, onChange: (freshness: Freshness, body?: T) => void): () => void {
  const run = async (stopped: AbortSignal) => {
    const report = (freshness: Freshness, body?: T) => { if (!stopped.aborted) onChange(freshness, body); };
    while (!stopped.aborted) {
      const slowTimer = setTimeout(() => report('outdated'), slowMs);
      try {
        report('current', await read(AbortSignal.timeout(timeoutMs)));
      } catch (error) {
        if (error instanceof ApiError && (error.status === 403 || error.status === 404)) return report('unsupported');
        report('outdated');
      } finally {
        clearTimeout(slowTimer);
      }
      await new Promise((resolve) => setTimeout(resolve, pollMs));
    }
    return undefined;
  };
  return effect(() => {
    if (!visible.value) return undefined;
    const controller = new AbortController();
    void run(controller.signal);
    return () => {
      controller.abort();
      onChange('checking');
    };
  });
}

/** A user with stacks may not read the status, and gets one made of the verdicts on that user's services. */
export async function readVerdicts(engine: ApiClient, services: readonly ServiceRow[], timeout: AbortSignal): Promise<StatusReport> {
  const unlessRemoved = (error: unknown) => (error instanceof ApiError && error.status === 404 ? [] : Promise.reject(error));
  const verdicts = await Promise.all(services.map(({ id }) => engine.get<Verdict>(`/panal/services/${id}/verdict`, timeout).catch(unlessRemoved)));
  return { Nodes: [], Workloads: verdicts.flat(), OmittedWorkloads: 0, Sites: [], OmittedSites: 0, Protection: [], Problems: [] };
}

export class Status {
  readonly freshness = signal<Freshness>('checking');
  /** The latest response, which may be outdated. */
  readonly report = signal<StatusReport | null>(null);
  /** By the ID of the service or container. */
  readonly verdicts = computed<ReadonlyMap<string, Verdict>>(() => new Map(this.report.value?.Workloads.map((verdict) => [verdict.ID, verdict])));
  private readonly usages = computed(() => new Map(this.report.value?.Nodes.map((node) => [node.ID, node.Usage])));

  set(freshness: Freshness, report?: StatusReport): void {
    batch(() => {
      this.freshness.value = freshness;
      if (report || freshness === 'unsupported') this.report.value = report ?? null;
    });
  }

  usageOf(node: string): HostUsage | undefined {
    const [first] = this.report.value?.Nodes ?? [];
    return first?.Role === 'standalone' ? first.Usage : this.usages.value.get(node);
  }
}
