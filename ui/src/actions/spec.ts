// The parts of Docker's service and node specs that the UI reads or writes. Other fields are sent back unchanged.

export interface UpdateConfig {
  Parallelism?: number;
  Delay?: number;
  Monitor?: number;
  MaxFailureRatio?: number;
  FailureAction?: string;
  Order?: string;
}

export interface RestartPolicy {
  Condition?: string;
  Delay?: number;
  MaxAttempts?: number;
  Window?: number;
}

export interface Resources {
  NanoCPUs?: number;
  MemoryBytes?: number;
}

export interface PortSpec {
  Protocol?: string;
  TargetPort?: number;
  PublishedPort?: number;
  PublishMode?: string;
}

export interface MountSpec {
  Type?: string;
  Source?: string;
  Target?: string;
  ReadOnly?: boolean;
  Consistency?: string;
  BindOptions?: { Propagation?: string; NonRecursive?: boolean; ReadOnlyNonRecursive?: boolean; ReadOnlyForceRecursive?: boolean };
  VolumeOptions?: { NoCopy?: boolean; Subpath?: string; Labels?: Record<string, string>; DriverConfig?: { Name?: string; Options?: Record<string, string> } };
  TmpfsOptions?: { SizeBytes?: number; Mode?: number };
  ImageOptions?: { Subpath?: string };
}

/** The file that a secret or config is mounted as. */
export interface FileSpec {
  Name?: string;
  UID?: string;
  GID?: string;
  Mode?: number;
}

export interface SecretSpec {
  SecretID?: string;
  SecretName?: string;
  File?: FileSpec;
}

export interface ConfigSpec {
  ConfigID?: string;
  ConfigName?: string;
  File?: FileSpec;
}

export interface NetworkSpec {
  Target: string;
  Aliases?: string[];
}

export interface TaskTemplate {
  ContainerSpec: {
    Image: string;
    Command?: string[];
    Args?: string[];
    Env?: string[];
    Mounts?: MountSpec[];
    Secrets?: SecretSpec[];
    Configs?: ConfigSpec[];
    Healthcheck?: { Test?: string[] };
  };
  Resources?: { Limits?: Resources; Reservations?: Resources };
  RestartPolicy?: RestartPolicy;
  Placement?: { Constraints?: string[]; Platforms?: { Architecture: string; OS: string }[] };
  Networks?: NetworkSpec[];
  ForceUpdate?: number;
}

export interface ServiceSpec {
  Name: string;
  Labels?: Record<string, string>;
  Mode: { Replicated?: { Replicas?: number }; Global?: object; ReplicatedJob?: { MaxConcurrent?: number; TotalCompletions?: number }; GlobalJob?: object };
  TaskTemplate: TaskTemplate;
  EndpointSpec?: { Mode?: string; Ports?: PortSpec[] };
  UpdateConfig?: UpdateConfig;
  RollbackConfig?: UpdateConfig;
}

export interface Service {
  ID: string;
  Version: { Index: number };
  Spec: ServiceSpec;
  PreviousSpec?: ServiceSpec;
}

export interface NodeSpec {
  Role?: string;
  Availability?: string;
  Labels?: Record<string, string>;
}

export interface Node {
  Version: { Index: number };
  Spec: NodeSpec;
}

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null && !Array.isArray(value);
const sortKeys = (_: string, value: unknown): unknown =>
  (isObject(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value);

/** Compares two values structurally, ignoring the order of keys. */
export const isEqual = (a: unknown, b: unknown): boolean => JSON.stringify(a, sortKeys) === JSON.stringify(b, sortKeys);

/** The parts of a spec that define a task. For ingress ports, only their presence matters. */
function taskFingerprint({ TaskTemplate, EndpointSpec }: ServiceSpec): unknown {
  const { Placement: _, ...template } = TaskTemplate;
  const ports = EndpointSpec?.Ports ?? [];
  return [template, ports.filter((port) => port.PublishMode === 'host'), ports.some((port) => port.PublishMode !== 'host')];
}

/**
 * Whether tasks survive an update from one spec to the other. Placement is ignored, because it only moves tasks that
 * violate it.
 */
export const hasSameTasks = (a: ServiceSpec, b: ServiceSpec): boolean => isEqual(taskFingerprint(a), taskFingerprint(b));
