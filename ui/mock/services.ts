// The mock's /services routes.
import { type ServiceSpec, isEqual } from '../src/actions/spec';
import type { ServiceRow } from '../src/state/rows';
import type { MockResponse } from './routes';
import { validateSpec, rowOfSpec } from './specs';
import type { World } from './world';

const badRequest = (message: string): MockResponse => ({ status: 400, body: { message } });

export const serviceBody = (world: World, service: ServiceRow): unknown => ({
  ID: service.id, Version: { Index: service.index }, Spec: world.specOf(service), PreviousSpec: world.previousOf(service),
});

export function createService(world: World, spec: ServiceSpec): MockResponse {
  const reason = validateSpec(world, spec);
  if (reason) return badRequest(reason);
  if ([...world.services.values()].some((item) => item.name === spec.Name)) return { status: 409, body: { message: `rpc error: code = AlreadyExists desc = name conflicts with an existing object: service ${spec.Name} already exists` } };
  const { Replicated, ReplicatedJob: job, GlobalJob } = spec.Mode;
  const nodeCount = world.nodes.size;
  const total = job?.TotalCompletions ?? (GlobalJob && nodeCount);
  const { id } = world.create({ ...rowOfSpec(spec), wanted: Replicated?.Replicas ?? job?.MaxConcurrent ?? nodeCount, ...(total && { total }) }, spec);
  return { status: 201, body: { ID: id, Warnings: null } };
}

function updateService(world: World, service: ServiceRow, query: URLSearchParams, spec: ServiceSpec): MockResponse {
  if (query.get('version') !== String(service.index)) return { status: 500, body: { message: 'rpc error: code = Unknown desc = update out of sequence' } };
  if (query.get('rollback') === 'previous') {
    world.rollback(service);
    return { status: 200, body: { Warnings: null } };
  }
  const reason = spec.Name === service.name ? validateSpec(world, spec, service.id) : 'rpc error: code = InvalidArgument desc = renaming services is not supported';
  if (reason) return badRequest(reason);
  if (!isEqual(spec, world.specOf(service))) world.change(service, spec);
  return { status: 200, body: { Warnings: null } };
}

export function handleService(world: World, method: string, rest: string, query: URLSearchParams, body: unknown, id: string): MockResponse {
  const service = world.services.get(id);
  if (!service) return { status: 404, body: { message: `service ${id} not found` } };
  if (method === 'GET' && !rest) return { status: 200, body: serviceBody(world, service) };
  if (method === 'POST' && rest === '/update') return updateService(world, service, query, body as ServiceSpec);
  if (method !== 'DELETE') return { status: 404, body: { message: 'page not found' } };
  world.remove(id);
  return { status: 200 };
}
