// Who uses a volume, network, secret or config: services by their specs, and on the page's own engine each container.
import { useDesk } from '../state/view_state';
import type { ServiceRow } from '../state/rows';
import { useAsked } from './use_resource_list';

export type Kind = 'volume' | 'network' | 'secret' | 'config';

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

/** Of a task: its service. */
export const nameOf = ({ Names, Labels }: Container): string => Labels?.['com.docker.swarm.service.name'] ?? Names[0]?.replace('/', '') ?? '';

export function useUses(): (kind: Kind, id: string, name: string, node?: string) => string[] {
  const { cluster } = useDesk();
  const about = cluster.about.value;
  const { rows: specs } = useAsked<Spec>('/services', about?.swarm === 'manager');
  const { rows: containers } = useAsked<Container>('/containers/json?all=1');
  const uses = (service: ServiceRow, kind: Kind, id: string, node?: string): boolean => {
    if (kind === 'network') return service.networks?.includes(id) ?? false;
    const { ContainerSpec = {} } = specs.find((spec) => spec.ID === service.id)?.Spec.TaskTemplate ?? {};
    if (kind === 'secret') return ContainerSpec.Secrets?.some((one) => one.SecretID === id) ?? false;
    if (kind === 'config') return ContainerSpec.Configs?.some((one) => one.ConfigID === id) ?? false;
    return (ContainerSpec.Mounts?.some((one) => one.Type === 'volume' && one.Source === id) ?? false) && cluster.tasksOf(service.id).some((task) => task.node === node && task.state === 'running');
  };
  return (kind, id, name, node) => {
    const out = cluster.services.value.filter((service) => uses(service, kind, id, node)).map((service) => service.name);
    if (kind === 'volume' && (!node || node === about?.me)) out.push(...containers.filter((one) => one.Mounts?.some((mount) => mount.Type === 'volume' && mount.Name === name)).map(nameOf));
    if (kind === 'network') out.push(...containers.filter((one) => Object.values(one.NetworkSettings?.Networks ?? {}).some((network) => network.NetworkID === id)).map(nameOf));
    return [...new Set(out)];
  };
}
