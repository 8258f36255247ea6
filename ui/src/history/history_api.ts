// The daemon's history of events, usage and logs (see docs/reference/api.md).
import { signal } from '@preact/signals';
import { now } from '../state/clock';
import { type Refresh, type Resource, useLoad } from '../state/use_resource';
import { useViewState } from '../state/view_state';

/** Selects whose history is read. Without any field, it is that of everything. */
export interface Scope {
  name?: string;
  kind?: 'stack' | 'project' | 'service' | 'container';
  /** The short name of a service within a stack or project. */
  service?: string;
  node?: string;
}

export interface Workload {
  Kind: string;
  Owner: string;
  Service: string;
}

/** The nodes whose part of a response is missing. */
export interface Gaps {
  Unreachable?: { Node: string; Error: string }[];
}

export interface HistoryEvent extends Workload {
  Node: string;
  Time: string;
  Count: number;
  Type: string;
  Container: string;
  ExitCode?: number;
  Detail: string;
}

export interface Events extends Gaps {
  Events: HistoryEvent[];
  Truncated: boolean;
}

export type Metric = 'CPU' | 'Memory' | 'NetworkIn' | 'NetworkOut' | 'DiskRead' | 'DiskWrite' | 'DiskUsed';
export type Series = Workload & { Node?: string } & { [metric in Metric]?: { Mean: (number | null)[] } };

export interface Usage extends Gaps {
  Start: number;
  Step: number;
  Series: Series[];
}

export interface Logs extends Gaps {
  Lines: (Workload & { Container: string; Time: string; Text: string })[];
  Truncated: boolean;
}

export const hourSeconds = 3600;
/** How far back the pages look. It stays the same from one page to the next. */
export const periodSeconds = signal(24 * hourSeconds);

export const isFailure = ({ Type, ExitCode }: HistoryEvent): boolean =>
  ['oom-killed', 'unhealthy', 'deployment-failed', 'node-down', 'backup-failed', 'alert'].includes(Type) || (Type === 'exited' && Boolean(ExitCode));

type Query = Scope & Record<string, string | undefined>;

export const historyPath = (route: 'events' | 'usage' | 'logs', query: Query): string =>
  `/panal/history/${route}?${new URLSearchParams(Object.entries(query).filter((pair): pair is [string, string] => Boolean(pair[1])))}`;

/** Reads the last `seconds` of a history, and moves that window with each refresh. */
export function useHistory<T>(route: 'events' | 'usage', query: Query, seconds: number, refresh: Refresh): Resource<T> {
  const { engine } = useViewState().cluster;
  const load = (stopped: AbortSignal) => engine.get<T>(historyPath(route, { ...query, since: String(Math.floor(now.peek() - seconds)) }), stopped);
  return useLoad(`${historyPath(route, query)} ${seconds}`, load, refresh);
}
