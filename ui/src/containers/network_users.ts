// Finds the containers that use the network of others, and lose it when those stop or are replaced.
import { isPending, useResource } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { type Container, containerName } from './container_list';

/** The network mode names the other container by its name, its ID or a prefix of that. */
function sharesNetwork({ HostConfig }: Container, owner: Container): boolean {
  const [kind, reference] = HostConfig?.NetworkMode?.split(':') ?? [];
  return kind === 'container' && Boolean(reference) && (reference === containerName(owner) || owner.Id.startsWith(reference ?? ''));
}

/** `names` lists the running containers on the node that use the network of the container `ownerId`. */
export function useNetworkUsers(node: string | false, ownerId: string) {
  const { cluster } = useViewState();
  const running = useResource<Container[]>(node !== false && cluster.pathOn(node, '/containers/json'), { isOnce: true });
  const all = running.value ?? [];
  const users = all.filter((user) => all.some((owner) => owner.Id === ownerId && sharesNetwork(user, owner)));
  return { names: users.map(containerName).sort().join(', '), error: running.error, isReady: node === false || !isPending(running) };
}
