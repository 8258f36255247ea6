// The mock's /panal/paths route.
import type { SwarmPath } from '../src/cluster/node_paths';
import type { MockResponse } from './routes';
import type { World } from './world';

const maxPaths = 32;

export function handlePaths(world: World, from: string): MockResponse {
  const others = [...world.nodes.values()].filter((node) => node.id !== from && node.state === 'ready').slice(0, maxPaths);
  const paths = others.map((node): SwarmPath => {
    const isBlocked = world.paths.problems?.some(({ receiver, sender }) => [receiver, sender].includes(from) && [receiver, sender].includes(node.id));
    const measured = isBlocked ? { Kind: 'none' as const, RTT: 0, MTU: 0 } : { Kind: 'direct' as const, RTT: 420_000, MTU: 1500 };
    return { FromID: from, To: node.name, Relay: '', Address: node.address ?? '', Message: '', ...measured };
  });
  return { status: 200, body: { Paths: paths } };
}
