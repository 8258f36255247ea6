// The mock's /nodes routes.
import type { NodeRow } from '../src/state/rows';
import type { MockResponse } from './routes';
import type { World } from './world';

interface Spec {
  Role: 'manager' | 'worker';
  Availability: 'active' | 'pause' | 'drain';
  Labels: Record<string, string>;
}

const versions = new WeakMap<NodeRow, number>();
const failedPrecondition = (reason: string): MockResponse => ({ status: 400, body: { message: `rpc error: code = FailedPrecondition desc = ${reason}` } });

function updateNode(world: World, node: NodeRow, { Role, Availability, Labels }: Spec): MockResponse {
  const managers = [...world.nodes.values()].filter((item) => item.role === 'manager');
  if (node.role === 'manager' && Role === 'worker') {
    if (managers.length === 1) return failedPrecondition('attempting to demote the last manager of the swarm');
    const others = managers.filter((item) => item !== node && item.state === 'ready').length;
    if (others < Math.floor((managers.length - 1) / 2) + 1) return failedPrecondition('can\'t remove member from the raft: this would result in a loss of quorum');
  }
  Object.assign(node, { role: Role, reachable: Role === 'manager', labels: Labels });
  if (Role === 'worker' && node.leader) {
    node.leader = false;
    const next = managers.find((item) => item !== node && item.state === 'ready');
    if (next) {
      next.leader = true;
      world.touch('nodes', next.id);
    }
  }
  world.availability(node, Availability);
  world.reconcile();
  return { status: 200 };
}

export function handleNode(world: World, method: string, query: URLSearchParams, body: unknown, node: NodeRow): MockResponse {
  const version = versions.get(node) ?? 7;
  const spec = { Role: node.role, Availability: node.availability ?? 'active', Labels: node.labels ?? {} };
  if (method === 'GET') return { status: 200, body: { ID: node.id, Version: { Index: version }, Spec: spec } };
  if (method === 'DELETE') {
    if (node.role === 'manager') return failedPrecondition(`node ${node.id} is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal`);
    world.removeNode(node);
    return { status: 200 };
  }
  if (query.get('version') !== String(version)) return { status: 500, body: { message: 'rpc error: code = Unknown desc = update out of sequence' } };
  versions.set(node, version + 1);
  return updateNode(world, node, body as Spec);
}
