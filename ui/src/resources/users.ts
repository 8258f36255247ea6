// Finds the users of a volume, network, secret or config among the services and the connected node's containers.
import { useViewState } from '../state/view_state';
import type { ServiceRow } from '../state/rows';
import { useResourceList } from './use_resource_list';

export type ResourceKind = 'volume' | 'network' | 'secret' | 'config';

interface Spec {
  ID: string;
  Spec: {
    TaskTemplate: {
      ContainerSpec?: { Secrets?: { SecretID?: string }[] | null; Configs?: { ConfigID?: string }[] | null; Mounts?: { Type?: string; Source?: string }[] | null };
    };
  };
}

export interface Container {
  Names: string[];
  ImageID?: string;
  Labels?: Record<string, string> | null;
  Mounts?: { Type?: string; Name?: string }[];
  NetworkSettings?: { Networks?: Record<string, { NetworkID?: string }> };
}

/** Returns a container's name, or its service's name if it belongs to a task. */
export const nameOf = ({ Names, Labels }: Container): string => Labels?.['com.docker.swarm.service.name'] ?? Names[0]?.replace('/', '') ?? '';

export function useResourceUsers(): (kind: ResourceKind, id: string, name: string, node?: string) => string[] {
  const { cluster } = useViewState();
  const about = cluster.info.value;
  const { rows: specs } = useResourceList<Spec>('/services', about?.swarm === 'manager');
  const { rows: containers } = useResourceList<Container>('/containers/json?all=1');
  const uses = (service: ServiceRow, kind: ResourceKind, id: string, node?: string): boolean => {
    if (kind === 'network') return service.networks?.includes(id) ?? false;
    const { ContainerSpec = {} } = specs.find((spec) => spec.ID === service.id)?.Spec.TaskTemplate ?? {};
    if (kind === 'secret') return ContainerSpec.Secrets?.some((item) => item.SecretID === id) ?? false;
    if (kind === 'config') return ContainerSpec.Configs?.some((item) => item.ConfigID === id) ?? false;
    return (ContainerSpec.Mounts?.some((item) => item.Type === 'volume' && item.Source === id) ?? false) && cluster.tasksOf(service.id).some((task) => task.node === node && task.state === 'running');
  };
  return (kind, id, name, node) => {
    const out = cluster.services.value.filter((service) => uses(service, kind, id, node)).map((service) => service.name);
    if (kind === 'volume' && (!node || node === about?.me)) out.push(...containers.filter((item) => item.Mounts?.some((mount) => mount.Type === 'volume' && mount.Name === name)).map(nameOf));
    if (kind === 'network') out.push(...containers.filter((item) => Object.values(item.NetworkSettings?.Networks ?? {}).some((network) => network.NetworkID === id)).map(nameOf));
    return [...new Set(out)];
  };
}
