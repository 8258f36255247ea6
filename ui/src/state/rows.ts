// The rows that GET /panal/changes sends (docs/reference/api.md). What is empty, false or 0 is left out. Times: seconds since 1970.

export interface NodeRow {
  id: string;
  name: string;
  /** Left out where there is no swarm. */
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
  /** Of a job: how many tasks have ended well, and how many must. Those wanted at a time are `wanted`. */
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
}

export const isJob = (mode: string | undefined): boolean => mode?.endsWith('-job') ?? false;

/** "3/4": of the tasks that should, so many run, or have ended well. */
export const tallyOf = ({ mode, running = 0, wanted = 0, completed = 0, total = 0 }: ServiceRow): string => (isJob(mode) ? `${completed}/${total}` : `${running}/${wanted}`);

/** Why one node does not take a task: a code with what is needed to say it in words. */
export interface NodeReason {
  node: string;
  reason: string;
  what?: string;
  free?: number;
  needed?: number;
  text?: string;
}

/**
 * Codes: 'no-node' with the nodes that come nearest to taking it, and how many more there are; 'task-before', which still
 * runs on `node`; 'pause' after a failure; 'text' in the engine's own words.
 */
export interface Why {
  code: string;
  text?: string;
  nodes?: NodeReason[];
  more?: number;
  node?: string;
  until?: number;
  help?: { command: string }[];
}

/** Of an engine without a swarm: one of its containers. */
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
  exit?: number;
  why?: Why;
}

export interface NetworkRow {
  id: string;
  name: string;
  driver?: string;
  scope?: string;
  subnet?: string;
  /** The one that leads published ports to the tasks: no service joins it. */
  ingress?: boolean;
}

/** Whether its tasks are on a network, or, of the ingress one, reached by it. */
export const isOn = ({ networks = [], ports = [] }: ServiceRow, { id, ingress }: NetworkRow): boolean =>
  (ingress ? ports.some(({ published, mode }) => published && mode !== 'host') : networks.includes(id));

export interface VolumeRow {
  name: string;
  driver?: string;
  node?: string;
}

/** Of a secret or a config; never what is in it. */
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

/** One line: the whole (`all`), or what changed since the line before. */
export type Change = { [name in keyof Tables]?: Tables[name][] } & {
  all?: boolean;
  now?: number;
  me?: string;
  cluster?: { id: string; name: string };
  swarm?: 'none' | 'worker';
  managers?: string[];
  gone?: { [name in keyof Tables]?: string[] };
};
