// /nodes of the mock's engine.
import type { NodeRow } from '../src/state/rows';
import type { Answer } from './routes';
import type { World } from './world';

interface Spec {
  Role: 'manager' | 'worker';
  Availability: 'active' | 'pause' | 'drain';
  Labels: Record<string, string>;
}

const versions = new WeakMap<NodeRow, number>();
const refused = (why: string): Answer => ({ status: 400, body: { message: `rpc error: code = FailedPrecondition desc = ${why}` } });

function updateNode(world: World, node: NodeRow, { Role, Availability, Labels }: Spec): Answer {
  const managers = [...world.nodes.values()].filter((one) => one.role === 'manager');
  if (node.role === 'manager' && Role === 'worker') {
    if (managers.length === 1) return refused('attempting to demote the last manager of the swarm');
    const others = managers.filter((one) => one !== node && one.state === 'ready').length;
    if (others < Math.floor((managers.length - 1) / 2) + 1) return refused('can\'t remove member from the raft: this would result in a loss of quorum');
  }
  Object.assign(node, { role: Role, reachable: Role === 'manager', labels: Labels });
  if (Role === 'worker' && node.leader) {
    node.leader = false;
    const next = managers.find((one) => one !== node && one.state === 'ready');
    if (next) {
      next.leader = true;
      world.touch('nodes', next.id);
    }
  }
  world.availability(node, Availability);
  world.settle();
  return { status: 200 };
}

export function ofNode(world: World, method: string, query: URLSearchParams, body: unknown, node: NodeRow): Answer {
  const version = versions.get(node) ?? 7;
  const spec = { Role: node.role, Availability: node.availability ?? 'active', Labels: node.labels ?? {} };
  if (method === 'GET') return { status: 200, body: { ID: node.id, Version: { Index: version }, Spec: spec } };
  if (method === 'DELETE') {
    if (node.role === 'manager') return refused(`node ${node.id} is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal`);
    world.forgetNode(node);
    return { status: 200 };
  }
  if (query.get('version') !== String(version)) return { status: 500, body: { message: 'rpc error: code = Unknown desc = update out of sequence' } };
  versions.set(node, version + 1);
  return updateNode(world, node, body as Spec);
}
