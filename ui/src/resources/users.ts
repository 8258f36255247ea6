// Finds the users of a volume, network, secret or config among the services and the containers of all nodes.
import { useContainers, userName } from '../containers/container_list';
import type { ServiceRow } from '../state/rows';
import { useResource } from '../state/use_resource';
import { useViewState } from '../state/view_state';

export type ResourceKind = 'volume' | 'network' | 'secret' | 'config';

interface Spec {
  ID: string;
  Spec: {
    TaskTemplate: {
      ContainerSpec?: { Secrets?: { SecretID?: string }[] | null; Configs?: { ConfigID?: string }[] | null; Mounts?: { Type?: string; Source?: string }[] | null };
    };
  };
}

export function useResourceUsers(kind: ResourceKind) {
  const { cluster } = useViewState();
  const specs = useResource<Spec[]>(kind !== 'network' && cluster.info.value?.swarm === 'manager' && '/services').value ?? [];
  const { lists, containers } = useContainers(kind === 'secret' || kind === 'config' ? [] : undefined);
  const uses = (service: ServiceRow, id: string, node?: string): boolean => {
    if (kind === 'network') return service.networks?.includes(id) ?? false;
    const { ContainerSpec = {} } = specs.find((spec) => spec.ID === service.id)?.Spec.TaskTemplate ?? {};
    if (kind === 'secret') return ContainerSpec.Secrets?.some((item) => item.SecretID === id) ?? false;
    if (kind === 'config') return ContainerSpec.Configs?.some((item) => item.ConfigID === id) ?? false;
    if (!ContainerSpec.Mounts?.some((item) => item.Type === 'volume' && item.Source === id)) return false;
    // A service without a running task may return to any copy of its volume.
    const running = cluster.tasksOf(service.id).filter((task) => task.state === 'running');
    return !running.length || running.some((task) => task.node === node);
  };
  const usersOf = (id: string, node?: string): string[] => {
    const attached = containers.filter((item) => (kind === 'volume'
      ? item.node.id === node && item.Mounts?.some((mount) => mount.Type === 'volume' && mount.Name === id)
      : Object.values(item.NetworkSettings?.Networks ?? {}).some((network) => network.NetworkID === id)));
    return [...new Set([...cluster.services.value.filter((service) => uses(service, id, node)).map((service) => service.name), ...attached.map(userName)])];
  };
  return { usersOf, lists };
}
