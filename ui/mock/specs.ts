// Converts between service specs and rows, and validates specs with the daemon's error messages.
import type { ServiceSpec } from '../src/actions/spec';
import type { ServiceRow } from '../src/state/rows';
import { resourcesUsedBy } from './resources';
import type { World } from './world';

/** Derives a spec for a fixture service that has only a row. */
export function specOfRow({ name, mode, wanted = 0, image = '', ports, networks, labels }: Omit<ServiceRow, 'id'>): ServiceSpec {
  return {
    Name: name, Labels: labels ?? {}, Mode: mode === 'global' ? { Global: {} } : { Replicated: { Replicas: wanted } },
    TaskTemplate: {
      ContainerSpec: { Image: image, Env: ['SALUDO=<b>hola</b>'], ...resourcesUsedBy(name) }, Resources: {}, RestartPolicy: { Condition: 'any', Delay: 5e9, MaxAttempts: 0 }, Placement: {}, ForceUpdate: 0,
      ...(networks && { Networks: networks.map((Target) => ({ Target })) }),
    },
    EndpointSpec: { Mode: 'vip', Ports: (ports ?? []).map((port) => ({ Protocol: port.protocol ?? 'tcp', TargetPort: port.target, ...(port.published && { PublishedPort: port.published }), PublishMode: port.mode ?? 'ingress' })) },
  };
}

let nextPort = 30_000;

const modeOf = ({ Mode }: ServiceSpec): ServiceRow['mode'] => (Mode.GlobalJob ? 'global-job' : Mode.ReplicatedJob ? 'replicated-job' : Mode.Global ? 'global' : 'replicated');

/** Derives a row from a spec, and allocates the published ports that the spec leaves open. */
export function rowOfSpec(spec: ServiceSpec): Omit<ServiceRow, 'id'> {
  const ports = (spec.EndpointSpec?.Ports ?? []).map((port) => ({
    target: port.TargetPort ?? 0, published: port.PublishedPort ?? (port.PublishMode === 'host' ? 0 : nextPort++), protocol: port.Protocol ?? 'tcp', mode: port.PublishMode ?? 'ingress',
  }));
  return {
    name: spec.Name, mode: modeOf(spec), image: spec.TaskTemplate.ContainerSpec.Image.replace(/@.*/, ''), ports,
    networks: (spec.TaskTemplate.Networks ?? []).map((item) => item.Target), labels: spec.Labels ?? {},
  };
}

const minMemory = 4 * 2 ** 20;

function validateTask(world: World, { TaskTemplate }: ServiceSpec): string | undefined {
  const { ContainerSpec, Placement, Resources } = TaskTemplate;
  const { secrets = [], configs = [], networks = [] } = world.resources.rows();
  for (const constraint of Placement?.Constraints ?? []) {
    if (!/==|!=/.test(constraint)) return 'constraint expected one operator from ==, !=';
    const key = constraint.split(/[=!]=/)[0]?.trim() ?? '';
    if (!/^(node\.(id|hostname|role|ip|platform\.(os|arch)|labels\..+)|engine\.labels\..+)$/.test(key)) return `key '${key}' is invalid`;
  }
  for (const { NanoCPUs = 0, MemoryBytes = 0 } of [Resources?.Limits ?? {}, Resources?.Reservations ?? {}]) {
    if (NanoCPUs && NanoCPUs < 1e6) return `invalid cpu value ${NanoCPUs / 1e9}: Must be at least 0.001`;
    if (MemoryBytes && MemoryBytes < minMemory) return `invalid memory value ${MemoryBytes}: Must be at least 4MiB`;
  }
  for (const { Type, Source = '', Target = '' } of ContainerSpec.Mounts ?? []) {
    if (!Target) return 'invalid mount target, must be an absolute path: ';
    if (Type === 'bind' && !Source.startsWith('/')) return `invalid bind mount source, must be an absolute path: ${Source}`;
  }
  const secret = ContainerSpec.Secrets?.find((item) => !secrets.some((row) => row.id === item.SecretID));
  if (secret) return `secret ${secret.SecretName} not found`;
  const config = ContainerSpec.Configs?.find((item) => !configs.some((row) => row.id === item.ConfigID));
  if (config) return `config ${config.ConfigName} not found`;
  const network = TaskTemplate.Networks?.find((item) => !networks.some((row) => row.id === item.Target));
  return network && `network ${network.Target} not found`;
}

function validatePorts(world: World, spec: ServiceSpec, serviceId: string): string | undefined {
  const seen = new Set<string>();
  for (const { PublishedPort: published, Protocol = 'tcp', TargetPort = 0 } of spec.EndpointSpec?.Ports ?? []) {
    if (TargetPort < 1 || TargetPort > 65_535) return 'invalid port number';
    if (!published) continue;
    const key = `${published}/${Protocol}`;
    if (seen.has(key)) return 'EndpointSpec: duplicate published ports provided';
    seen.add(key);
    const other = [...world.services.values()].find((item) => item.id !== serviceId && item.ports?.some((port) => `${port.published}/${port.protocol}` === key));
    if (other) return `port '${published}' is already in use by service '${other.name}' (${other.id}) as an ingress port`;
  }
  return undefined;
}

/** Returns the error that the daemon would report for a spec. `serviceId` is set for an update. */
export function validateSpec(world: World, spec: ServiceSpec, serviceId = ''): string | undefined {
  const reason = (/^[a-z\d]([\w-]*[a-z\d])?$/i.test(spec.Name) || serviceId ? undefined : 'name must be valid as a DNS name component')
    ?? validateTask(world, spec) ?? validatePorts(world, spec, serviceId);
  return reason && `rpc error: code = InvalidArgument desc = ${reason}`;
}
