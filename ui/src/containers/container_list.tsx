// The containers of the nodes, as Docker's API lists them.
import { AddressLink } from '../cluster/ports';
import type { NodeRow } from '../state/rows';
import { useEachNode } from '../state/use_resource';
import { useViewState } from '../state/view_state';

export interface Container {
  Id: string;
  Names: string[];
  Image: string;
  ImageID?: string;
  Created: number;
  State: string;
  /** In English, such as "Up 3 hours (healthy)". */
  Status: string;
  Ports?: { IP?: string; PublicPort?: number; PrivatePort: number; Type: string }[] | null;
  Labels?: Record<string, string> | null;
  Mounts?: { Type?: string; Name?: string }[];
  HostConfig?: { NetworkMode?: string };
  NetworkSettings?: { Networks?: Record<string, { NetworkID?: string }> };
  node: NodeRow;
}

export const labels = {
  project: 'com.docker.compose.project', composeService: 'com.docker.compose.service', stack: 'com.docker.stack.namespace',
  service: 'com.docker.swarm.service.name', serviceId: 'com.docker.swarm.service.id',
} as const;

export const containerName = ({ Names }: Container): string => Names[0]?.replace('/', '') ?? '';

/** Returns a container's name, or its service's name if it belongs to a task. */
export const userName = (container: Container): string => container.Labels?.[labels.service] ?? containerName(container);

const maxIdsInFilter = 40;

/** Lists all containers, or only those on `nodes`. `ids` are the ones that the caller needs. */
export function useContainers(nodes?: readonly string[], ids?: readonly string[]) {
  const { rights } = useViewState().cluster;
  const filter = ids && ids.length <= maxIdsInFilter ? `&filters=${encodeURIComponent(JSON.stringify({ id: ids.map((id) => id.slice(0, 12)).sort() }))}` : '';
  const lists = useEachNode<Omit<Container, 'node'>[]>(rights.has('overview') && `/containers/json?all=1${filter}`, { pollMs: 30_000 }, nodes);
  return { lists, containers: lists.flatMap(({ node, value = [] }) => value.map((container): Container => ({ ...container, node }))) };
}

/** A port that is published for both IPv4 and IPv6 appears once. */
export function ContainerPorts({ container: { Ports, node } }: { container: Pick<Container, 'Ports' | 'node'> }) {
  const published = new Map((Ports ?? []).filter(({ PublicPort }) => PublicPort).map((port) => [`${port.PublicPort}/${port.Type}`, port]));
  return (
    <>
      {[...published].map(([key, { IP = '', PublicPort = 0, PrivatePort, Type }]) => {
        const text = `${PublicPort}:${PrivatePort}`;
        if (Type !== 'tcp') return <span key={key}>{text}/{Type}</span>;
        if (!['', '0.0.0.0', '::'].includes(IP)) return <span key={key}>{IP}:{text}</span>;
        return <AddressLink key={key} node={node.id} port={{ published: PublicPort, target: PrivatePort }} text={text} />;
      })}
    </>
  );
}
