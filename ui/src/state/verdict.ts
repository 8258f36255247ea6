// The daemon's verdicts and its status report (see docs/reference/api.md), and how containers appear among the rows of
// the change feed.
import type { ServiceRow, Shape, TaskRow } from './rows';

export type WorkloadState = 'unknown' | 'working' | 'starting' | 'waiting' | 'failing' | 'stopped';

export interface Verdict {
  Type: 'service' | 'job' | 'container' | 'unknown';
  ID: string;
  Name: string;
  Image?: string;
  /** The stack or the Compose project. */
  Group?: string;
  State: WorkloadState;
  Reason?: string;
  /** The reason as an English phrase. */
  Message: string;
  Working: number;
  Desired: number;
  /** A container's node. For a service, the node of the task that shows the reason. */
  NodeID?: string;
  Node?: string;
  ExitCode?: number;
}

/** Of the whole host. */
export interface HostUsage {
  CPUPercent: number;
  MemoryBytes: number;
  UsedMemoryBytes: number;
  DiskBytes: number;
  UsedDiskBytes: number;
}

/** The rows that need attention come first, and are the last to be omitted. */
export interface StatusReport {
  Nodes: { ID: string; Role: string; Usage?: HostUsage }[];
  Workloads: Verdict[];
  OmittedWorkloads: number;
  Sites: { Route: string; Workload: string; State: WorkloadState; Message: string }[];
  OmittedSites: number;
  Protection: { Name: string; State: WorkloadState; Message: string }[];
  Problems: unknown[];
  /** What could not be checked, and where the volumes and routes are. A viewer gets none. */
  Notes?: string[];
}

const shapes: Record<string, Shape> = { working: 'run', starting: 'start', waiting: 'wait', failing: 'fail', stopped: 'done' };

/** A state of a later release counts as unknown. */
export const shapeOfState = (state: WorkloadState): Shape => shapes[state] ?? 'lost';
export const isUnknown = (state: WorkloadState): boolean => shapeOfState(state) === 'lost';
export const needsAttention = (state: WorkloadState): boolean => state === 'failing' || state === 'waiting';

/** A manager's feed has no containers, so each verdict on one becomes a service with a single task. */
export function rowsOfContainer({ ID: id, Name: name, Image: image = '', Group: project = '', NodeID: node = '', State }: Verdict): [ServiceRow, TaskRow] {
  const count = State === 'stopped' ? 0 : 1;
  const state = State === 'stopped' ? 'shutdown' : State === 'starting' ? 'starting' : 'running';
  return [
    { id, name, mode: 'container', image, project, node, wanted: count, running: count },
    { id, container: id, service: id, node, image, state, wanted: count ? 'running' : 'shutdown' },
  ];
}
