// The rows that GET /panal/changes sends (see docs/reference/api.md). Empty, false and zero values are omitted. Times
// are seconds since the epoch.

/** A card's shape shows its state, and its color shows its service. */
export type Shape = 'run' | 'start' | 'prep' | 'wait' | 'fail' | 'gone' | 'lost' | 'done';

export interface NodeRow {
  id: string;
  name: string;
  /** Omitted outside a swarm. */
  role?: 'manager' | 'worker';
  leader?: boolean;
  reachable?: boolean;
  state: 'ready' | 'down' | 'unknown' | 'disconnected';
  availability?: 'active' | 'pause' | 'drain';
  address?: string;
  cpus?: number;
  memory?: number;
  os?: string;
  arch?: string;
  engine?: string;
  labels?: Record<string, string>;
  since?: number;
  message?: string;
}

/** The address of a swarm that no other host can reach. It equals kPrivateSwarmAddress in src/model/private_swarm.h. */
export const privateSwarmAddress = '127.0.23.77';

export interface PortRow {
  published?: number;
  target: number;
  protocol?: string;
  mode?: string;
}

export interface UpdateRow {
  state?: string;
  started?: number;
  completed?: number;
  message?: string;
  done?: number;
  failed?: number;
  total?: number;
  image_before?: string;
}

export interface ServiceRow {
  id: string;
  name: string;
  index?: number;
  stack?: string;
  mode: 'replicated' | 'global' | 'replicated-job' | 'global-job' | 'container';
  wanted?: number;
  running?: number;
  /** For a job: the completed and required numbers of tasks. `wanted` is then its concurrency. */
  completed?: number;
  total?: number;
  image?: string;
  created?: number;
  updated?: number;
  ports?: PortRow[];
  networks?: string[];
  labels?: Record<string, string>;
  previous?: boolean;
  update?: UpdateRow;
  asks?: Record<string, string>;
  /** For a container that a manager knows from its status: its node's ID and its Compose project. */
  node?: string;
  project?: string;
}

export const isJob = (mode: string | undefined): boolean => mode?.endsWith('-job') ?? false;

/** Returns running and desired tasks, or a job's completed and required tasks, as in "3/4". */
export const formatTaskCount = ({ mode, running = 0, wanted = 0, completed = 0, total = 0 }: ServiceRow): string => (isJob(mode) ? `${completed}/${total}` : `${running}/${wanted}`);

/** The reason that one node cannot run a task, as a code and its parameters. */
export interface NodeReason {
  node: string;
  reason: string;
  what?: string;
  free?: number;
  needed?: number;
  text?: string;
}

/**
 * The reason that a task is pending. `code` is one of:
 * - 'no-node': `nodes` lists the closest candidates, and `more` counts the rest;
 * - 'task-before': the previous task is still running on `node`;
 * - 'pause': the restart delay after a failure has not passed;
 * - 'text': `text` holds the daemon's message.
 */
export interface PendingReason {
  code: string;
  text?: string;
  nodes?: NodeReason[];
  more?: number;
  node?: string;
  until?: number;
  help?: { command: string }[];
}

/** Whether the row is a standalone container rather than a swarm task. */
export const isContainer = (task: TaskRow): boolean => task.container === task.id;

export interface TaskRow {
  id: string;
  service: string;
  slot?: number;
  node?: string;
  state: string;
  wanted?: string;
  since?: number;
  created?: number;
  image?: string;
  container?: string;
  health?: string;
  message?: string;
  error?: string;
  /** Set if the task runs without the data of its local volumes. */
  warning?: string;
  exit?: number;
  why?: PendingReason;
}

export interface NetworkRow {
  id: string;
  name: string;
  driver?: string;
  scope?: string;
  subnet?: string;
  /** The ingress network, which carries published ports. Services do not attach to it explicitly. */
  ingress?: boolean;
}

/** Whether a service is attached to a network, or publishes ports through it. */
export const usesNetwork = ({ networks = [], ports = [] }: ServiceRow, { id, ingress }: NetworkRow): boolean =>
  (ingress ? ports.some(({ published, mode }) => published && mode !== 'host') : networks.includes(id));

export interface VolumeRow {
  name: string;
  driver?: string;
  node?: string;
}

/** A secret or config, without its content. */
export interface SecretRow {
  id: string;
  name: string;
  created?: number;
  updated?: number;
}

export interface Tables {
  nodes: NodeRow;
  services: ServiceRow;
  tasks: TaskRow;
  networks: NetworkRow;
  volumes: VolumeRow;
  secrets: SecretRow;
  configs: SecretRow;
}

/** The receiver gets no packets from the sender on this UDP port. Both are node IDs. */
export interface PathProblem {
  receiver: string;
  sender: string;
  port: number;
}

/** The last attempt at an off-site backup. It is empty if there has been none. */
export interface BackupState {
  time?: number;
  result?: 'complete' | 'partial' | 'failed';
}

export interface PathState {
  problems?: PathProblem[];
  /** About public addresses and NAT, in English. */
  warnings?: string[];
}

/** An entry of the list that `panal doctor` prints. A read-only view gets no object, text or commands. */
export interface Problem {
  check: string;
  kind: string;
  object?: string;
  since: number;
  /** Names, not IDs. */
  node?: string;
  service?: string;
  run_on?: string;
  message?: string;
  fix?: string;
  remedy?: string;
  commands?: string[];
  hint?: boolean;
}

/** One line of the feed: a full snapshot if `all` is set, and otherwise the changes since the previous line. */
export type Change = { [name in keyof Tables]?: Tables[name][] } & {
  all?: boolean;
  now?: number;
  me?: string;
  cluster?: { id: string; name: string };
  swarm?: 'none' | 'worker';
  managers?: string[];
  paths?: PathState;
  problems?: Problem[];
  backup?: BackupState;
  gone?: { [name in keyof Tables]?: string[] };
};
